// One component: its usage and forecast, its floor and replicas, and why the
// floor is what it is.

import {html, useMemo, useState} from '../lib.js';
import * as address from '../address.js';
import * as client from '../client.js';
import * as format from '../format.js';
import * as model from '../model.js';
import * as words from '../words.js';
import {Chart, Table, valueAt} from '../chart.js';
import {now as serverNow, useGet, useNow, useQuery, useStill} from '../data.js';
import {Explanation, ReasonBadge} from '../explain.js';
import {ModeSwitch} from '../modes.js';
import {Pause} from '../pause.js';
import {settings} from '../policy.js';
import {useSettings} from '../settings.js';
import {Ago, Choice, Empty, Fact, Heading, Loaded, Missing} from '../ui.js';
import {DecisionTable} from './decisions.js';
import {Edit} from './edit.js';

const hour = 3600;
const ranges = [
  {value: 6, label: '6 h', ahead: 3},
  {value: 24, label: '1 day', ahead: 24},
  {value: 72, label: '3 days', ahead: 24},
  {value: 168, label: '7 days', ahead: 24},
];
const resources = [{value: 'cpu', label: 'CPU'}, {value: 'memory', label: 'Memory'}];

export function Component({id}) {
  const path = model.path(id);
  const [chosen, choose] = address.useChosen({range: '24', resource: 'cpu', why: '', edit: ''});
  const range = ranges.some(r => String(r.value) === chosen.range) ? Number(chosen.range) : 24;
  const query = useQuery(`component ${path}`, async signal => model.component((await client.get(`components/${path}`, {signal})).body));
  const limit = Math.min(500, Math.max(96, range * 4));
  const gone = query.error?.status === 404;
  const decisions = useQuery(gone ? null : `decisions ${path} ${limit}`, (signal, previous) => client.list('decisions', {...id, namespace: id.namespace || '-', summary: true, limit, pages: 1}, {signal, previous}), {hold: true});
  if (gone) return html`<${Missing} title=${`There is no component ${format.componentName(id)}`}>It may have been deleted, or its labels have changed.<//>`;
  const c = query.data;
  const refresh = () => {
    query.refresh();
    decisions.refresh();
  };
  const service = `${id.namespace || '-'}/${id.service}`;
  return html`
    <nav class="crumbs" aria-label="Breadcrumb"><a href="#/components">Components</a> <span aria-hidden="true">/</span> <a href=${address.write('components', {service})}>${id.namespace ? `${id.namespace} / ` : ''}${id.service}</a></nav>
    <${Heading} name=${id.component} actions=${c && html`<${ModeSwitch} components=${[c]} name=${c.key} changed=${refresh} />
      <${Pause} id=${c.id} paused=${c.paused} changed=${refresh} />
      <button type="button" onClick=${() => choose({edit: 'yes'})}>Settings</button>`}>${id.component}<//>
    <${Loaded} query=${query} what="The component" rows=${3}>${() => html`
      ${c.hindrance && html`<p class="note warn">${c.hindrance}</p>`}
      ${c.policyError && html`<p class="note bad">The settings cannot be used: ${c.policyError}</p>`}
      ${(c.notForecast ?? []).map(why => html`<p class="note" key=${why}>${why}.</p>`)}
      <${Facts} c=${c} />
      ${c.decision?.replay && html`<p class="note">${c.decision.replay}${c.decision.advice && html` <b>${c.decision.advice}</b>`}
        ${words.acceptable(c) && html` <button type="button" class="bare" onClick=${() => choose({edit: 'yes'})}>Set this target</button>`}</p>`}
      ${chosen.edit && html`<${Edit} c=${c} changed=${refresh} close=${() => choose({edit: ''})} />`}`}<//>
    <${Charts} id=${id} c=${c} decisions=${decisions.data?.items} range=${range} setRange=${r => choose({range: String(r)})} resource=${chosen.resource} setResource=${r => choose({resource: r})} />
    <div class="columns">
      <section class="card" aria-labelledby="why">
        <h2 id="why">Why the floor is what it is</h2>
        <${Loaded} query=${query} what="The decision" rows=${5}>${() => c.decision
          ? html`<${Explanation} decision=${c.decision} mode=${c.mode} live=${c.liveFloor} />`
          : html`<${Empty} title="No decision yet">The next run of the pipeline cycle makes one.<//>`}<//>
      </section>
      <section class="card" aria-labelledby="earlier">
        <h2 id="earlier">Earlier decisions</h2>
        <${Loaded} query=${decisions} what="The decisions" rows=${5}>${({items}) => {
          const before = items.filter(d => d.time !== c?.decision?.time);
          return before.length > 0
            ? html`<${Earlier} items=${before} open=${chosen.why} setOpen=${k => choose({why: k})} />`
            : html`<${Empty} title="None yet" />`;
        }}<//>
      </section>
    </div>`;
}

// few is how many earlier decisions are shown before the reader asks for all.
const few = 12;

function Earlier({items: newest, open, setOpen}) {
  const [all, setAll] = useState(false);
  const items = useStill(newest, open !== '', '');
  return html`<${DecisionTable} items=${all ? items : items.slice(0, few)} open=${open} setOpen=${setOpen} />
    ${!all && items.length > few && html`<p class="more after"><button type="button" onClick=${() => setAll(true)}>Show ${items.length - few} more</button></p>`}`;
}

// wanted says which of a policy's shares are those of the component's own
// autoscaler; nothing where none is.
function wanted(p) {
  const names = Object.entries({CPU: p.cpuUtilizationFrom, memory: p.memoryUtilizationFrom, peak: p.peakUtilizationFrom})
    .filter(([, from]) => from?.includes('/')).map(([name]) => name);
  return names.length ? `${names.join(' and ')} as its autoscaler wants` : '';
}

function Facts({c}) {
  const {zone} = useSettings();
  const now = useNow(60_000);
  const p = c.policy;
  const d = c.decision;
  return html`<dl class="facts card">
    <${Fact} name="Replicas now"><b class="num">${c.currentReplicas ?? format.unknown}</b><//>
    <${Fact} name=${c.would ? 'Floor it would set' : 'Floor now'}><b class="num">${c.floor}</b> ${d && html`<${ReasonBadge} code=${d.reason} />`}<//>
    ${c.plan && html`<${Fact} name="Largest rise ahead">${c.nextRise ? html`<b class="num">${c.nextRise.from} → ${c.nextRise.to}</b> at ${format.near(format.instant(c.nextRise.at), now, zone)}` : 'none in the next day'}<//>`}
    <${Fact} name="Your bounds"><span class="num">${p.minReplicas}–${p.maxReplicas}</span><//>
    ${c.nextFloor && html`<${Fact} name="Next announced floor">${words.nextFloor(c.nextFloor, zone)} <span class="sub">${c.nextFloor.name}</span><//>`}
    <${Fact} name="Protection" title=${settings.protection}>${words.protection(p.protection)}<//>
    <${Fact} name="Scaled by">${format.autoscaler(c.autoscaler) || 'nothing'}${c.owned && html` <span class="sub">made by self-scaling</span>`}${c.target?.name && html` <span class="sub">${c.target.kind}/${c.target.name}</span>`}<//>
    <${Fact} name="A pod should use" title=${[settings.cpuUtilization, settings.memoryUtilization, settings.peakUtilization].join('\n')}>${format.percent(p.cpuUtilization)} of its CPU request${wanted(p) && html` <span class="sub">${wanted(p)}</span>`}<//>
    ${p.capacity && html`<${Fact} name="A pod serves" title=${settings.peakUtilization}>${p.capacity}<//>`}
    <${Fact} name="A new pod is ready after" title=${settings.leadTime}>${format.span((format.seconds(p.leadTime) ?? NaN) * 1000)}<//>
    <${Fact} name="Measured until"><${Ago} at=${c.samplesUntil} /><//>
  </dl>`;
}

function Charts({id, c, decisions, range, setRange, resource, setResource}) {
  const path = model.path(id);
  const {zone} = useSettings();
  const now = useNow(5000) / 1000;
  const ahead = ranges.find(r => r.value === range).ahead;
  const answer = useQuery(`history ${path} ${range}`, (signal, previous) =>
    client.get(client.query(`history/${path}`, {from: model.since(serverNow(), range), alone: true}), {signal, previous}), {hold: true});
  const history = {...answer, data: answer.data?.body};
  const forecast = useGet(client.query(`forecasts/${path}`, {resource}));
  const drawn = useMemo(() => draw({resource, history: history.data, forecast: forecast.data, decisions, c}), [resource, history.data, forecast.data, decisions, c]);
  const from = now - range * hour;
  const to = now + ahead * hour;
  const write = writer(resource);
  // The metric that the autoscaler scales on now.
  const metric = history.data?.buckets.at(-1)?.metric;
  const name = resource === 'custom' ? metric ?? 'the metric' : format.resourceName(resource);
  const title = resource === 'custom' ? name : `${format.capital(name)} of all pods, in ${resource === 'memory' ? 'bytes' : 'cores'}`;
  return html`<section class="card charts" aria-labelledby="usage">
    <div class="toolbar">
      <h2 id="usage">Usage and forecast</h2>
      <${Choice} label="Resource" options=${metric ? [...resources, {value: 'custom', label: metric}] : resources} value=${resource} onChoose=${setResource} small />
      <${Choice} label="Time shown" options=${ranges} value=${range} onChoose=${setRange} small />
    </div>
    <${Loaded} query=${history} what="The history" rows=${6}>${() => drawn.times.length === 0
      ? html`<${Empty} title="Nothing measured yet">The next run of the pipeline cycle reads what this component uses.<//>`
      : html`
        ${forecast.error && forecast.error.status !== 0 && html`<p class="note">${forecast.error.status === 404 ? `There is no forecast of ${name} yet.` : `The forecast could not be read: ${forecast.error.message}`}</p>`}
        <h3 class="chart-title">${title}</h3>
        <${Chart} label=${`${name} usage, measured and forecast. The table below has the same numbers.`} times=${drawn.times} lines=${drawn.usage}
          from=${from} to=${to} now=${now} height=${250} write=${write} sync=${path} />
        <h3 class="chart-title after">Replicas</h3>
        <${Chart} label="Replicas and floor. The table below has the same numbers." times=${drawn.times} lines=${drawn.replicas}
          from=${from} to=${to} now=${now} height=${150} write=${v => format.number(v)} sync=${path} whole />
        <${Table} caption=${`${name} usage, forecast, replicas and floor`}
          columns=${['Time', 'Mean', 'Peak', 'Forecast', 'Likely range', 'Replicas', 'Floor']}
          rows=${() => rows(drawn, from, to, write, zone)} />`}<//>
  </section>`;
}

// writer returns what writes usage of a resource on an axis and in a table.
function writer(resource) {
  return {cpu: format.cores, memory: format.bytes}[resource] ?? (v => format.number(v));
}

// draw lays history, forecast and decisions over one line of instants.
function draw({resource, history, forecast, decisions, c}) {
  const past = model.history(history, resource);
  const future = {times: [], median: [], low: [], high: [], peak: []};
  if (forecast) {
    const step = forecast.stepSeconds;
    const origin = format.instant(forecast.origin) / 1000;
    future.times = forecast.values.map((_, i) => origin + i * step);
    future.median = model.quantile(forecast, forecast.values, 0.5);
    future.low = model.quantile(forecast, forecast.values, 0.1);
    future.high = model.quantile(forecast, forecast.values, 0.9);
    future.peak = model.quantile(forecast, forecast.peaks, c?.policy.quantile || 0.8);
  }
  const floors = model.floors(decisions ?? [], c?.plan && format.instant(c.plan.from));
  // The newest floor goes on into what is planned.
  const plan = (c?.plan?.minReplicas ?? []).map((floor, i) => ({at: format.instant(c.plan.from) / 1000 + i * c.plan.stepSeconds, floor}));
  if (floors.length && plan.length) {
    plan.unshift({at: floors.at(-1).at, floor: floors.at(-1).floor});
  } else if (floors.length) {
    const expires = format.instant(decisions[0].expires) / 1000;
    if (expires > floors.at(-1).at) floors.push({at: expires, floor: floors.at(-1).floor});
  }
  const start = past.times[0] ?? -Infinity;
  const times = [...new Set([...past.times, ...future.times, ...[...floors, ...plan].map(f => f.at).filter(t => t >= start)])].sort((a, b) => a - b);
  const index = new Map(times.map((t, i) => [t, i]));
  const column = (at, values, gap = undefined) => {
    const out = new Array(times.length).fill(gap);
    at.forEach((t, i) => { if (index.has(t)) out[index.get(t)] = values[i]; });
    return out;
  };
  const low = column(future.times, future.low);
  const high = column(future.times, future.high);
  const write = writer(resource);
  const usage = [
    {label: 'Peak', values: column(past.times, past.peak), colour: 'line-peak', width: 1},
    {label: 'Mean', values: column(past.times, past.mean), colour: 'line-usage', width: 2},
  ];
  if (forecast) {
    const at = usage.length;
    usage.push(
      {label: 'Low', values: low, colour: 'line-forecast', width: 0, hidden: true},
      {label: 'Likely range', values: high, colour: 'line-forecast', width: 0, below: at, tell: i => (low[i] == null ? format.unknown : `${write(low[i])} – ${write(high[i])}`)},
      {label: 'Forecast', values: column(future.times, future.median), colour: 'line-forecast', width: 2},
    );
    if (future.peak.length) usage.push({label: 'Peak to prepare for', values: column(future.times, future.peak), colour: 'line-peak', width: 1.5, dash: [5, 4]});
  }
  const bound = n => times.map((_, i) => (i === 0 || i === times.length - 1 ? n : undefined));
  const replicas = [
    {label: 'Replicas', values: column(past.times, past.replicas), colour: 'line-replicas', width: 2, stepped: true},
    {label: c?.mode === 'Auto' ? 'Floor' : 'Floor (not written)', values: column(floors.map(f => f.at), floors.map(f => f.floor)), colour: 'line-floor', width: 2, stepped: true, dash: c && c.mode !== 'Auto' ? [5, 4] : undefined},
  ];
  if (past.alone.some(n => n !== null)) replicas.push({label: 'Replicas with the HPA alone', values: column(past.times, past.alone), colour: 'line-peak', width: 1.5, stepped: true});
  if (plan.length) replicas.push({label: 'Planned floor', values: column(plan.map(f => f.at), plan.map(f => f.floor)), colour: 'line-forecast', width: 2, stepped: true, dash: [4, 3]});
  if (c) {
    replicas.push({label: 'Your bounds', values: bound(c.policy.minReplicas), colour: 'line-bound', width: 1, dash: [2, 4], stepped: true, tell: () => `${c.policy.minReplicas}–${c.policy.maxReplicas}`});
    replicas.push({label: 'Your maxReplicas', values: bound(c.policy.maxReplicas), colour: 'line-bound', width: 1, dash: [2, 4], stepped: true, hidden: true});
  }
  return {times, usage, replicas, buckets: new Set([...past.times, ...future.times])};
}

// rows returns the same as a table, the newest bucket first.
function rows({times, usage, replicas, buckets}, from, to, write, zone) {
  const find = label => usage.find(l => l.label === label);
  const text = (line, i, w) => (line ? valueAt(line, i, w) : format.unknown);
  const planned = replicas.find(l => l.label === 'Planned floor');
  if (planned) planned.from = times[planned.values.findIndex(v => v !== undefined)];
  const out = [];
  for (let i = times.length - 1; i >= 0; i--) {
    if (times[i] < from || times[i] > to || !buckets.has(times[i])) continue;
    out.push([
      format.dayAndClock(new Date(times[i] * 1000), zone),
      text(find('Mean'), i, write), text(find('Peak'), i, write), text(find('Forecast'), i, write),
      find('Likely range')?.tell(i) ?? format.unknown,
      text(replicas[0], i, String), text(replicas[1].values[i] === undefined && planned && times[i] > planned.from ? planned : replicas[1], i, String),
    ]);
  }
  return out;
}
