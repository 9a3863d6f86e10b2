// The settings of one component, to be changed: bounds, protection, the target of
// its autoscaler, the floors that people announce, and the periods that are ignored.

import {html, useState} from '../lib.js';
import * as client from '../client.js';
import * as format from '../format.js';
import * as model from '../model.js';
import * as words from '../words.js';
import {settings as docs} from '../policy.js';
import {useQuery, useWrite} from '../data.js';
import {Dialog, Loading, toast} from '../ui.js';

// numbers are the settings that are a number, with what is shown where none is set.
const numbers = [
  {name: 'minReplicas', label: 'Lowest floor', unit: 'replicas', usual: c => c.policy.minReplicas},
  {name: 'maxReplicas', label: 'Highest floor', unit: 'replicas', usual: c => c.policy.maxReplicas},
  {name: 'cpuUtilization', label: 'CPU target', unit: '% of the request', usual: c => format.number(c.policy.cpuUtilization * 100)},
  {name: 'budget', label: 'Budget', unit: '%', usual: c => words.budget(c.policy)},
];

// inWords says what the server refuses in the words of the form.
function inWords({message, errors}) {
  const said = errors?.length ? errors.map(e => `${e.location.replace('body.', '')} ${e.message}`).join('; ') : message.replace(/^ScalingPolicy \S+: component \S+: /, '');
  return numbers.reduce((text, n) => text.replaceAll(n.name, `“${n.label}”`), said.replace(/^announced announced/, 'The scheduled floor').replace(/^ignored ignored/, 'The ignored'));
}

const days = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'];
const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;

// Edit is the dialog. With tune, it opens with the choice that follows the recommendation, which still has to be saved.
export function Edit({c, tune, changed, close}) {
  const path = `policies/${model.path(c.id)}`;
  const query = useQuery(`edit ${path}`, signal => client.get(path, {signal}), {every: 0});
  if (!query.data) return html`<${Dialog} title=${`Settings of ${c.key}`} confirm="Save" busy=${!query.error} error=${query.error} onConfirm=${query.refresh} onCancel=${close}><${Loading} rows=${3} /><//>`;
  return html`<${Form} key=${query.data.etag} c=${c} tune=${tune} path=${path} known=${query.data} changed=${changed} close=${close} />`;
}

function Form({c, tune, path, known, changed, close}) {
  const own = known.body.settings;
  const write = useWrite(c.id.namespace);
  const [form, setForm] = useState(() => ({
    ...Object.fromEntries(numbers.map(n => [n.name, own[n.name] ?? ''])),
    protection: own.protection ?? '', tuning: tune ? 'apply' : own.tuning ?? '', announced: own.announced ?? null, ignored: own.ignored ?? null,
  }));
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState(null);
  const change = more => setForm({...form, ...more});
  const save = async () => {
    const unfinished = document.querySelector('dialog :invalid:not(fieldset)');
    if (unfinished) {
      unfinished.reportValidity();
      return;
    }
    // What is empty is known only if it was before.
    const [least, most] = ['minReplicas', 'maxReplicas'].map(name => (form[name] !== '' ? Number(form[name]) : own[name] == null ? c.policy[name] : NaN));
    if (least > most) {
      setError({message: `“Lowest floor” is ${least}, which is more than “Highest floor” (${most}).`});
      return;
    }
    const patch = {};
    for (const {name} of numbers) {
      const value = form[name] === '' ? null : Number(form[name]);
      if (value !== (own[name] ?? null)) patch[name] = value;
    }
    for (const name of ['protection', 'tuning']) if (form[name] !== (own[name] ?? '')) patch[name] = form[name] || null;
    for (const name of ['announced', 'ignored']) if (JSON.stringify(form[name]) !== JSON.stringify(own[name] ?? null)) patch[name] = form[name];
    setBusy(true);
    setError(null);
    try {
      if (Object.keys(patch).length) await client.change('PATCH', path, patch, {etag: known.etag});
      toast(Object.keys(patch).length ? `The settings of ${c.key} were saved. They apply from the next run on.` : 'Nothing has changed.');
      changed();
      close();
    } catch (e) {
      e.message = e.status === 412 ? `Somebody else has changed the settings of ${c.key} in the meantime. Close this dialog and open it again.` : inWords(e);
      setError(e);
      setBusy(false);
    }
  };
  const announced = form.announced ?? c.policy.announced ?? [];
  const edit = (i, more) => change({announced: announced.map((a, j) => (i === j ? {...a, ...more} : a))});
  const ignored = form.ignored ?? c.policy.ignored ?? [];
  const {advice, adviceCommand: command} = c.decision ?? {};
  return html`<${Dialog} wide title=${`Settings of ${c.key}`} confirm="Save" busy=${busy} error=${error} onConfirm=${save} onCancel=${close} disabled=${!write || c.fixed}>
    ${(!write || c.fixed) && html`<p class="note">${write ? 'These settings cannot be changed here.' : 'Your RBAC permissions let you read these settings, but not change them.'}</p>`}
    <p class="sub">An empty field inherits its value, which is shown in grey, from the group, the installation's defaults or your autoscaler.</p>
    <fieldset disabled=${!write || c.fixed}>
      <legend>Tuning of your HPA</legend>
      ${advice && html`<div class="note"><p>${advice}</p>
        ${command?.startsWith('kubectl') && html`<details><summary>Or change the HPA yourself</summary><code class="command" tabindex="0">${command}</code></details>`}</div>`}
      <label>Who sets its CPU target and scale-down stabilization window
        <select name="tuning" value=${form.tuning} onChange=${e => change({tuning: e.currentTarget.value})} title=${docs.tuning}>
          <option value="">Inherit${own.tuning ? '' : ` (${c.policy.tuning === 'apply' ? 'self-scaling does' : 'you do'})`}</option>
          <option value="advise">You do (tuning: advise)</option>
          <option value="apply">self-scaling does (tuning: apply)</option>
        </select></label>
    </fieldset>
    <fieldset disabled=${!write || c.fixed}>
      <legend>Cost</legend>
      <div class="fields"><label>Protection against bad minutes
        <select name="protection" value=${form.protection} onChange=${e => change({protection: e.currentTarget.value})} title=${docs.protection}>
          <option value="">Inherit${own.protection ? '' : ` (${words.protection(c.policy.protection).toLowerCase()})`}</option>
          ${Object.entries(words.protections).map(([value, text]) => html`<option key=${value} value=${value}>${text}</option>`)}
          ${form.protection && !words.protections[form.protection] && html`<option value=${form.protection}>${form.protection}</option>`}
        </select></label>
        <${Amount} n=${numbers[3]} c=${c} value=${form.budget} change=${change} /></div>
      <p class="sub">The budget is the most that floors may add to the replica-hours of your autoscaler alone, over a week.</p>
    </fieldset>
    <fieldset disabled=${!write || c.fixed}>
      <legend>How floors are computed</legend>
      <div class="fields">${numbers.slice(0, 3).map(n => html`<${Amount} key=${n.name} n=${n} c=${c} value=${form[n.name]} change=${change} />`)}</div>
      <p class="sub">These values apply only to floors. Your own autoscaler keeps its maxReplicas and its CPU target, so “Highest floor” does not limit the number of pods.</p>
    </fieldset>
    <fieldset disabled=${!write || c.fixed}>
      <legend>Scheduled floors</legend>
      <p class="sub">Schedule a floor when you expect more load than the history shows, such as for a sale. The ScalingPolicy lists these under <code>announced</code>.</p>
      ${announced.map((a, i) => html`<${Announced} key=${i} a=${a} edit=${more => edit(i, more)} remove=${() => change({announced: announced.filter((_, j) => j !== i)})} />`)}
      <button type="button" onClick=${() => change({announced: [...announced, {name: `Event ${announced.length + 1}`, date: '', start: '', end: '', timeZone: zone, minReplicas: ''}]})}>Schedule a floor</button>
    </fieldset>
    <fieldset disabled=${!write || c.fixed}>
      <legend>Ignored periods</legend>
      <p class="sub">Mark an incident or a load test, so that self-scaling does not learn from its usage.</p>
      ${ignored.map((p, i) => html`<${Ignored} key=${i} p=${p} edit=${more => change({ignored: ignored.with(i, {...p, ...more})})} remove=${() => change({ignored: ignored.toSpliced(i, 1)})} />`)}
      <button type="button" onClick=${() => change({ignored: [...ignored, {name: `Incident ${ignored.length + 1}`, from: '', to: ''}]})}>Ignore a period</button>
    </fieldset>
  <//>`;
}

function Amount({n, c, value, change}) {
  return html`<label title=${docs[n.name]}>${n.label}, in ${n.unit}
    <input type="number" name=${n.name} inputmode="numeric" min="1" value=${value} placeholder=${n.usual(c)} onInput=${e => change({[n.name]: e.currentTarget.value})} /></label>`;
}

// when says on which days a floor holds: every day, some of them, or one date.
const when = a => (a.date !== undefined ? 'date' : a.days?.length === 1 ? a.days[0] : a.days?.length ? a.days.join(' ') : '');

function Announced({a, edit, remove}) {
  const choice = when(a);
  const options = [['', 'every day'], [days.slice(0, 5).join(' '), 'Monday to Friday'], ...days.map(d => [d, `every ${d}`]), ['date', 'one date']];
  if (!options.some(([value]) => value === choice)) options.push([choice, a.days.join(', ')]);
  const choose = value => edit(value === 'date' ? {days: undefined, date: ''} : {date: undefined, days: value ? value.split(' ') : undefined});
  return html`<div class="announced" role="group" aria-label=${`Scheduled floor ${a.name}`}>
    <label>Name <input type="text" required maxlength="63" value=${a.name} onInput=${e => edit({name: e.currentTarget.value})} /></label>
    <label>When <select value=${choice} onChange=${e => choose(e.currentTarget.value)}>${options.map(([value, text]) => html`<option key=${value} value=${value}>${text}</option>`)}</select></label>
    ${a.date !== undefined && html`<label>Date <input type="date" required value=${a.date} onInput=${e => edit({date: e.currentTarget.value})} /></label>`}
    <label>From <input type="time" required value=${a.start ?? '00:00'} onInput=${e => edit({start: e.currentTarget.value})} /></label>
    <label>To <input type="time" required value=${a.end ?? '00:00'} onInput=${e => edit({end: e.currentTarget.value})} /></label>
    ${a.times
      ? html`<label>Times the forecast <input type="number" required min="2" max="100" value=${a.times} onInput=${e => edit({times: Number(e.currentTarget.value)})} /></label>`
      : html`<label>Replicas <input type="number" required min="1" value=${a.minReplicas} onInput=${e => edit({minReplicas: e.currentTarget.value && Number(e.currentTarget.value)})} /></label>`}
    <button type="button" class="bare" aria-label=${`Remove ${a.name}`} onClick=${remove}>Remove</button>
    <span class="sub">Times are in the time zone ${a.timeZone || 'UTC'}.</span>
  </div>`;
}

// local returns an instant as an input of the type datetime-local has it, and instant is the way back.
const local = time => (time ? new Date(Date.parse(time) - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16) : '');
const instant = value => new Date(value).toISOString().replace('.000Z', 'Z');

function Ignored({p, edit, remove}) {
  const time = (label, name) => html`<label>${label} <input type="datetime-local" required min="2000-01-01T00:00" max="9999-01-01T00:00"
    value=${local(p[name])} onInput=${e => e.currentTarget.validity.valid && edit({[name]: instant(e.currentTarget.value)})} /></label>`;
  return html`<div class="ignored" role="group" aria-label=${`Ignored period ${p.name}`}>
    <label>Name <input type="text" required maxlength="63" value=${p.name} onInput=${e => edit({name: e.currentTarget.value})} /></label>
    ${time('From', 'from')} ${time('To', 'to')}
    <button type="button" class="bare" aria-label=${`Remove ${p.name}`} onClick=${remove}>Remove</button>
    <span class="sub">Times are in the time zone ${zone}.</span>
  </div>`;
}
