// Planning a ScalingEvent: the form, and the check that comes before the event is created.

import {html, useState} from '../lib.js';
import * as client from '../client.js';
import * as format from '../format.js';
import {Dialog, toast} from '../ui.js';

const cents = new Intl.NumberFormat('en', {minimumFractionDigits: 2, maximumFractionDigits: 2}).format;

// added says what the added pods of a workload or of a whole event request.
export const added = p => `${format.number(p.addedCores)} cores, ${format.number(p.addedMemoryGiB)} GiB`;

export function Totals({status, ready}) {
  const t = status.total;
  const tiles = [
    ['Pods planned', t.planned, `instead of ${t.before}`],
    ready && ['Pods Ready', t.ready, `of ${t.planned}`],
    ['Added requests', format.number(t.addedCores), `cores and ${format.number(t.addedMemoryGiB)} GiB`],
    t.cost && ['Added cost of the event', cents(t.cost), t.currency],
  ].filter(Boolean);
  return html`<dl class="tiles totals">${tiles.map(([name, value, more]) => html`<div key=${name}><dt>${name}</dt><dd><b class="num">${value}</b> ${more}</dd></div>`)}</dl>`;
}

export function Obstacles({status}) {
  return html`<ul class="obstacles">${status.workloads.flatMap(w => (w.obstacles ?? []).map(o => html`<li key=${`${w.namespace}/${w.service}/${w.component}/${o.reason}`}>
    <b>${w.namespace}/${w.service}/${w.component}:</b> ${o.message}${o.command && html`<code class="command" tabindex="0">${o.command}</code>`}</li>`))}</ul>`;
}

const amounts = [['times', 'A multiple of the forecast'], ['timesCurrent', 'A multiple of current pods'], ['replicas', 'A fixed number'], ['keep', 'Keep the current pods']];
const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;

// specOf returns the spec of a form, or throws what is wrong with it. The server checks the rest.
function specOf(form) {
  const pairs = form.labels.split(',').map(pair => pair.trim()).filter(Boolean).map(pair => pair.split('=').map(part => part.trim()));
  if (pairs.some(pair => pair.length !== 2)) throw new Error('Write the labels as name=value, with commas between them.');
  return {
    selector: {matchLabels: Object.fromEntries(pairs)}, duration: form.duration.trim(), [form.amount]: form.amount === 'keep' || Number(form.number),
    ...(form.start && {start: form.start, timeZone: zone}), ...(form.rampUp.trim() && {rampUp: form.rampUp.trim()}),
  };
}

// Plan is the dialog that checks an event, and then creates it. Any change asks for a new check.
export function Plan({namespace, close}) {
  const [form, setForm] = useState({name: '', namespace, labels: '', start: '', duration: '1h', rampUp: '', amount: 'times', number: '2'});
  const [{checked, busy, error}, setState] = useState({});
  const field = name => ({value: form[name], disabled: busy, onInput: e => { const {value} = e.currentTarget; setForm(f => ({...f, [name]: value})); setState({}); }});
  const submit = async () => {
    setState({checked, busy: true});
    try {
      const path = `scalingevents/${client.segments(form.namespace.trim() || '-')}`;
      const {body} = await client.change('POST', checked ? path : `${path}/check`, {name: form.name.trim(), spec: specOf(form)});
      if (!checked) return setState({checked: body.status});
      toast(`Created the event ${body.name}.`);
      location.hash = `#/events/${client.segments(body.namespace, body.name)}`;
    } catch (failure) {
      setState({error: failure});
    }
  };
  return html`<${Dialog} wide title="Plan an event" confirm=${checked ? 'Create' : 'Check'} busy=${busy} error=${error}
      disabled=${!form.name.trim() || checked?.total.workloads === 0} onConfirm=${submit} onCancel=${close}>
    <div class="plan">
      <label>Name <input type="text" required maxlength="63" placeholder="black-friday" ...${field('name')} /></label>
      <label>Namespace <input type="text" maxlength="63" placeholder="all namespaces" ...${field('namespace')} /></label>
      <label>Labels (empty selects all) <input type="text" placeholder="tier=web" ...${field('labels')} /></label>
      <label>Start (empty means now) <input type="datetime-local" ...${field('start')} /></label>
      <label>Duration, such as 90m or 3h <input type="text" required ...${field('duration')} /></label>
      <label>Ramp-up time <input type="text" placeholder=${form.start ? '10m' : 'none'} ...${field('rampUp')} /></label>
      <label>Pods for each workload <select ...${field('amount')}>${amounts.map(([value, text]) => html`<option key=${value} value=${value}>${text}</option>`)}</select></label>
      ${form.amount !== 'keep' && html`<label>${form.amount === 'replicas' ? 'Number of pods' : 'Multiple, such as 2.5'} <input type="number" min="1" step="any" ...${field('number')} /></label>`}
    </div>
    <p class="sub">The start is in the time zone ${zone}. Floors rise before it, spread over the ramp-up time, so that the pods are Ready by then. “Check” creates nothing.</p>
    <div role="status">${checked && html`<${Totals} status=${checked} />
      <p>The event selects ${format.count(checked.total.workloads, 'workload')}. ${checked.conditions.find(c => c.type === 'Feasible').message}</p>
      ${checked.total.blocked > 0 && html`<${Obstacles} status=${checked} />`}`}</div>
  <//>`;
}
