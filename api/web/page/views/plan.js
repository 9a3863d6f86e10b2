// Planning a ScalingEvent: the form, and the check that comes before the event is created.

import {html, useLayoutEffect, useRef, useState} from '../lib.js';
import * as client from '../client.js';
import * as format from '../format.js';
import {Dialog, Time, toast} from '../ui.js';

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

// Verdict is the result of the check, with the warnings and with what was not checked.
export function Verdict({status}) {
  const t = status.total;
  return html`
    ${status.verdict && status.phase !== 'Ended' && html`<p class=${`note verdict ${t.blocked > 0 || t.workloads === 0 ? 'warn' : ''}`}><b>${status.verdict}</b>
      ${status.unchecked && html`<span>Not checked: ${status.unchecked.join('; ')}.</span>`}</p>`}
    ${status.warnings?.map(text => html`<p class="note warn verdict" key=${text}>Warning: ${text}</p>`)}`;
}

const nameOf = w => [w.namespace, w.service, w.component].filter(Boolean).join('/');
const Command = ({text}) => text && html`<code class="command" tabindex="0">${text}</code>`;

// Causes has the obstacles by their reason. The workloads of each one are a click away.
export function Causes({status, includeShadow}) {
  return html`<ul class="causes">${status.causes.map(c => html`<li key=${c.reason}>
    <p><b>${c.reason} blocks ${format.count(c.workloads, 'workload')}.</b> ${c.remedy}</p>
    <p class="sub">${c.workloads > 1 && 'For example, '}${c.example}: ${c.message}</p>
    <${Command} text=${c.command} />
    ${c.reason === 'Mode' && includeShadow && html`<button type="button" onClick=${includeShadow}>Include Shadow, and check again</button>`}
    ${(c.workloads > 1 || (c.commands > 0 && !c.command)) && html`<${Obstacles} cause=${c} workloads=${status.workloads} />`}</li>`)}</ul>`;
}

function Obstacles({cause, workloads}) {
  const [open, setOpen] = useState(false);
  const item = w => (o, i) => html`<li key=${`${nameOf(w)}/${i}`}><b>${nameOf(w)}:</b> ${o.message}<${Command} text=${cause.command ? '' : o.command} /></li>`;
  return html`<details onToggle=${e => setOpen(e.currentTarget.open)}>
    <summary>Show ${format.count(cause.workloads, 'workload')}${cause.commands > 0 && !cause.command && ' with commands'}</summary>
    ${open && html`<ul class="obstacles">${workloads.flatMap(w => (w.obstacles ?? []).filter(o => o.reason === cause.reason).map(item(w)))}</ul>`}
  </details>`;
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
    ...(form.includeShadow && {includeShadow: true}),
    ...(form.namespace.trim() && {namespaces: [form.namespace.trim()]}), // in that of the installation, it would select in all
  };
}

// Plan is the dialog that checks an event, and then creates it. The result of the check takes the place of the form.
export function Plan({namespace, close}) {
  const [form, setForm] = useState({name: '', namespace, labels: '', start: '', duration: '1h', rampUp: '', amount: 'times', number: '2', includeShadow: false});
  const [{checked, busy, error}, setState] = useState({});
  const change = (name, value) => { setForm(f => ({...f, [name]: value})); setState({}); };
  const submit = async (values, create) => {
    setForm(values);
    setState({checked, busy: true});
    try {
      const path = `scalingevents/${client.segments(values.namespace.trim() || '-')}`;
      const {body} = await client.change('POST', create ? path : `${path}/check`, {name: values.name.trim(), spec: specOf(values)});
      if (!create) return setState({checked: body.status});
      toast(`Created the event ${body.name}.`);
      location.hash = `#/events/${client.segments(body.namespace, body.name)}`;
    } catch (failure) {
      setState({error: failure});
    }
  };
  const includeShadow = !form.includeShadow && (() => busy || submit({...form, includeShadow: true}, false));
  return html`<${Dialog} wide title=${checked ? `Check of ${form.name}` : 'Plan an event'} confirm=${checked ? 'Create' : 'Check'} busy=${busy} error=${error}
      disabled=${!form.name.trim() || checked?.total.workloads === 0} onConfirm=${() => submit(form, Boolean(checked))} onCancel=${close}
      onBack=${checked && (() => setState({}))}>
    <div role="status">${checked && html`<${Verdict} status=${checked} />`}</div>
    ${checked ? html`<${Checked} status=${checked} includeShadow=${includeShadow} />` : html`<${Form} form=${form} busy=${busy} change=${change} />`}
  <//>`;
}

function Checked({status, includeShadow}) {
  const first = useRef();
  useLayoutEffect(() => first.current.closest('dialog').scrollTo(0, 0), [status]);
  return html`<p ref=${first}>${format.capital(status.amount)} for ${format.count(status.total.workloads, 'workload')}, from <${Time} at=${status.start} /> to <${Time} at=${status.end} />. Nothing has been created yet.</p>
    <${Totals} status=${status} />
    ${status.causes && html`<${Causes} status=${status} includeShadow=${includeShadow} />`}`;
}

function Form({form, busy, change}) {
  const field = name => ({value: form[name], disabled: busy, onInput: e => change(name, e.currentTarget.value)});
  return html`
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
    <label class="option"><input type="checkbox" checked=${form.includeShadow} disabled=${busy} onChange=${e => change('includeShadow', e.currentTarget.checked)} />
      Include workloads in mode Shadow, for this event only</label>
    <p class="sub">The start is in the time zone ${zone}. Floors rise before it, spread over the ramp-up time, so that the pods are Ready by then. “Check” creates nothing.</p>`;
}
