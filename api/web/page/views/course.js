// The charts of a component: usage and forecast, and below them its floor, its
// pods and its bad minutes.

import {html, useMemo} from '../lib.js';
import * as client from '../client.js';
import * as format from '../format.js';
import * as model from '../model.js';
import {Chart, Table, valueAt} from '../chart.js';
import {now as serverNow, useGet, useNow, useQuery} from '../data.js';
import {useSettings} from '../settings.js';
import {Choice, Empty, Loaded} from '../ui.js';

const hour = 3600;
export const ranges = [
  {value: 6, label: '6 h', ahead: 3},
  {value: 24, label: '1 day', ahead: 24},
  {value: 72, label: '3 days', ahead: 24},
  {value: 168, label: '7 days', ahead: 24},
];
const resources = [{value: 'cpu', label: 'CPU'}, {value: 'memory', label: 'Memory'}];

// useHistory fetches the usage, the floors and the pods of the last hours.
export function useHistory(path, hours) {
  const answer = useQuery(`history ${path} ${hours}`, (signal, previous) =>
    client.get(client.query(`history/${path}`, {from: model.since(serverNow(), hours), alone: true}), {signal, previous}), {hold: true});
  return {...answer, data: answer.data?.body};
}

export function Charts({id, history, c, range, setRange, resource, setResource}) {
  const path = model.path(id);
  const {zone} = useSettings();
  const now = useNow(5000) / 1000;
  const ahead = ranges.find(r => r.value === range).ahead;
  const forecast = useGet(client.query(`forecasts/${path}`, {resource}));
  const drawn = useMemo(() => draw({resource, history: history.data, forecast: forecast.data, c, now}), [resource, history.data, forecast.data, c, now]);
  const from = now - range * hour;
  const to = now + ahead * hour;
  const write = writer(resource);
  // The metric that the autoscaler scales on now.
  const metric = history.data?.buckets.at(-1)?.metric;
  const name = resource === 'custom' ? metric ?? 'the metric' : format.resourceName(resource);
  const title = resource === 'custom' ? name : `${format.capital(name)} usage of all pods together${resource === 'memory' ? '' : ', in cores'}`;
  return html`<section class="card charts" aria-labelledby="usage">
    <div class="toolbar">
      <h2 id="usage">Usage and forecast</h2>
      <${Choice} label="Resource" options=${metric ? [...resources, {value: 'custom', label: metric}] : resources} value=${resource} onChoose=${setResource} small />
      <${Choice} label="Time shown" options=${ranges} value=${range} onChoose=${setRange} small />
    </div>
    <${Loaded} query=${history} what="The history" rows=${6}>${() => drawn.usage.times.length === 0
      ? html`<${Empty} title="No usage data yet">By default, usage is collected every 15 minutes. If none appears, run selfscale doctor.<//>`
      : html`
        ${forecast.error && forecast.error.status !== 0 && html`<p class="note">${forecast.error.status === 404 ? `There is no forecast of ${name} yet.` : `The forecast could not be loaded: ${forecast.error.message}`}</p>`}
        <h3 class="chart-title">${title}</h3>
        <${Chart} label=${`${name} usage, measured and forecast. The table below has the same numbers.`} ...${drawn.usage}
          from=${from} to=${to} now=${now} height=${210} write=${write} sync=${path} />
        <h3 class="chart-title after">Floor and replicas</h3>
        <${Chart} label="Replicas and floor. The table below has the same numbers." ...${drawn.replicas} marks=${drawn.marks}
          from=${from} to=${to} now=${now} height=${210} write=${v => format.number(v)} sync=${path} whole />
        <${Table} caption=${`${name} usage, forecast, replicas and floor`}
          columns=${['Time', 'Mean', 'Peak', 'Forecast', 'Likely range (80 %)', 'Replicas', 'Floor', 'Forecast-based floor', ...drawn.marks.map(m => m.label)]}
          rows=${() => rows(drawn, from, to, write, zone)} />`}<//>
  </section>`;
}

// writer returns what writes usage of a resource on an axis and in a table.
function writer(resource) {
  return {cpu: format.cores, memory: format.bytes}[resource] ?? (v => format.number(v));
}

const seconds = t => format.instant(t) / 1000;

// The functions below return lines whose values are pairs of an instant and a number.
const pairs = (times, values) => times.map((t, i) => [t, values[i]]);

function usageLines(past, forecast, resource, decision) {
  const lines = [
    {label: 'Peak', pairs: pairs(past.times, past.peak), colour: 'line-peak', width: 1},
    {label: 'Mean', pairs: pairs(past.times, past.mean), colour: 'line-usage', width: 2},
  ];
  if (forecast) {
    const quantile = level => model.quantile(forecast, forecast.values, level).map((v, i) => [seconds(forecast.origin) + i * forecast.stepSeconds, v]);
    lines.push(
      {label: 'Low', pairs: quantile(0.1), colour: 'line-forecast', width: 0, hidden: true},
      {label: 'Likely range (80 %)', pairs: quantile(0.9), colour: 'line-forecast', width: 0, below: 2},
      {label: 'Forecast', pairs: quantile(0.5), colour: 'line-forecast', width: 2},
    );
  }
  if (forecast?.peaks && decision?.policy?.quantile > 0) {
    const peaks = model.quantile(forecast, forecast.peaks, decision.policy.quantile / 100).map((v, i) => [seconds(forecast.origin) + i * forecast.stepSeconds, v]);
    lines.push({label: 'Forecast peak', pairs: peaks.filter(([t]) => t >= seconds(decision.to)), colour: 'line-peak', width: 1, dash: [4, 3]});
  }
  const [used] = (decision?.demands ?? []).filter(x => x.resource === resource).sort((a, b) => b.replicas - a.replicas);
  if (used) lines.push({label: 'Covered by the last run', pairs: [[seconds(used.bucket), used.usage]], colour: 'line-floor', points: true, dot: true});
  return lines;
}

function replicaLines(past, history, c, now) {
  const m = history?.minutes;
  const at = i => seconds(m.from) + 60 * i;
  const steps = values => values.flatMap((n, i) => (n === values[i - 1] && i < values.length - 1 ? [] : [[at(i), n < 0 ? null : n]]));
  const shadow = c?.mode === 'Shadow';
  // The minutes since the last run are not recorded yet.
  const floor = m ? [...steps(m.floor), [at(m.floor.length), null]] : [];
  const lines = [];
  if (!shadow && m?.compared > 0) {
    lines.push({label: 'Replicas, autoscaler alone', pairs: steps(m.replicasAlone), colour: 'line-peak', width: 1});
  }
  lines.push(
    {label: 'Replicas', pairs: m ? steps(m.replicas) : pairs(past.times, past.replicas), colour: 'line-replicas', width: 1.25},
    {label: shadow ? 'Floor would be' : 'Floor', floor: true, pairs: c ? [...floor.filter(([t]) => t < now), [now, c.floor]] : floor, colour: 'line-floor', width: 1.75, last: Boolean(c)},
  );
  const plan = c ? model.plan(c, now) : [];
  if (plan.length) lines.push({label: 'Forecast-based floor', pairs: plan, colour: 'line-forecast', width: 2, dash: [4, 3]});
  const marks = m?.compared > 0 ? [
    {label: shadow ? 'Bad minutes, with floors' : 'Bad minutes', times: (m.bad ?? []).map(at), colour: 'bad'},
    {label: 'Bad minutes, autoscaler alone', times: (m.badAlone ?? []).map(at), colour: 'line-peak'},
  ] : [];
  return {lines: lines.map(l => ({...l, stepped: true})), marks};
}

// lay lays lines over one row of instants.
function lay(lines, more = []) {
  const times = [...new Set([...more, ...lines.flatMap(l => l.pairs.map(([t]) => t))])].sort((a, b) => a - b);
  return {times, lines: lines.map(l => {
    const own = new Map(l.pairs);
    return {...l, values: times.map(t => own.get(t))};
  })};
}

function draw({resource, history, forecast, c, now}) {
  const past = model.history(history, resource);
  const usage = lay(usageLines(past, forecast, resource, c?.decision));
  const {lines, marks} = replicaLines(past, history, c, now);
  const [, , low, high] = usage.lines;
  const write = writer(resource);
  if (forecast) high.tell = i => (low.values[i] == null ? format.unknown : `${write(low.values[i])} – ${write(high.values[i])}`);
  return {usage, replicas: lay(lines, usage.times), marks, past};
}

// rows returns the same as a table, the newest bucket first. Replicas are those
// at the end of a bucket.
function rows({usage, replicas, marks, past}, from, to, write, zone) {
  const text = (line, i, w) => (line ? line.tell?.(i) ?? valueAt(line, i, w) : format.unknown);
  const floors = [replicas.lines.find(l => l.floor), replicas.lines.find(l => l.dash)];
  const pods = new Map(pairs(past.times, past.replicas));
  return usage.times.flatMap((t, i) => (t < from || t > to ? [] : [[
    format.dayAndClock(new Date(t * 1000), zone),
    ...['Mean', 'Peak', 'Forecast', 'Likely range (80 %)'].map(label => text(usage.lines.find(l => l.label === label), i, write)),
    String(pods.get(t) ?? format.unknown), ...floors.map(l => text(l, replicas.times.indexOf(t), String)),
    ...marks.map(m => (pods.get(t) == null ? format.unknown : String(m.times.filter(x => x >= t && x < (usage.times[i + 1] ?? Infinity)).length))),
  ]])).reverse();
}
