// All components: their modes, replicas and newest decisions. The server searches,
// sorts and counts; the page holds the rows that are seen, and those around them.

import {html, useEffect, useLayoutEffect, useMemo, useRef, useState} from '../lib.js';
import * as address from '../address.js';
import * as client from '../client.js';
import * as format from '../format.js';
import * as model from '../model.js';
import * as words from '../words.js';
import {Spark} from '../chart.js';
import {now, useGet, useNow, useQuery} from '../data.js';
import {ReasonBadge} from '../explain.js';
import {ModeSwitch} from '../modes.js';
import {useSettings} from '../settings.js';
import {Badge, Choice, Empty, Heading, Loading, Outdated, Failure} from '../ui.js';
import {Story} from './story.js';

const shows = [
  {value: 'all', label: 'All'},
  {value: 'Auto', label: 'Auto'},
  {value: 'Shadow', label: 'Shadow'},
  {value: 'Off', label: 'Off'},
  {value: 'raised', label: 'With a floor', title: 'Workloads whose floor is above your own minReplicas now'},
  {value: 'promotion', label: 'Ready for Auto?', title: 'Which workloads in mode Shadow are ready for Auto, and why the others are not'},
  {value: 'attention', label: 'Needs attention', title: 'Workloads that get no floor, or a limited one, because of something that you can fix'},
];

const sorts = [['name', 'Name'], ['rise', 'Largest increase ahead'], ['error', 'Largest forecast error'], ['saved', 'Most replica-hours saved']];

const usual = {search: '', show: 'all', sort: 'name', service: '', namespace: ''};

// pause is how long the reader must stop typing before the server is asked, in
// milliseconds.
const pause = 120;

export function Components() {
  const [chosen, choose] = address.useChosen(usual);
  const [search, setSearch] = useState(chosen.search);
  const overview = useGet('overview').data;
  useEffect(() => {
    const timer = setTimeout(() => setSearch(chosen.search), pause);
    return () => clearTimeout(timer);
  }, [chosen.search]);
  const {show} = chosen;
  const [namespace, service] = chosen.service ? chosen.service.split('/') : [chosen.namespace];
  const rows = useRows({
    search: search.trim(), sort: chosen.sort, namespace, service,
    mode: ['Auto', 'Shadow', 'Off'].includes(show) ? show : show === 'promotion' ? 'Shadow' : '', state: ['raised', 'attention'].includes(show) ? show : '',
  });
  const narrowed = search.trim() !== '' || show !== 'all' || namespace !== '';
  const none = rows.total === 0 && !narrowed;
  return html`
    <${Heading} actions=${!none && html`<${Counts} total=${rows.total} by=${overview?.components} narrowed=${narrowed} />`}>Workloads<//>
    <p class="lead">self-scaling raises an autoscaler's minReplicas, the <b>floor</b>, before the load arrives. In a <b>bad minute</b>, the load is more than the Ready pods can serve.</p>
    ${!none && html`<${Story} overview=${overview} />`}
    ${!none && html`<div class="toolbar">
      <input type="search" placeholder="Search by name" aria-label="Search workloads" value=${chosen.search} onInput=${e => choose({search: e.currentTarget.value})} />
      <${Choice} label="Show" options=${shows} value=${show} onChoose=${v => choose({show: v})} small />
      <label class="sort">Sort by <select value=${chosen.sort} onChange=${e => choose({sort: e.currentTarget.value})}>${sorts.map(([value, name]) => html`<option key=${value} value=${value}>${name}</option>`)}</select></label>
    </div>`}
    ${chosen.namespace && html`<p class="note">These are the workloads of the namespace <b>${chosen.namespace}</b>. <button type="button" class="bare" onClick=${() => choose({namespace: ''})}>Show all namespaces</button></p>`}
    ${chosen.service && html`<${Service} name=${chosen.service} id=${{namespace: namespace === '-' ? '' : namespace, service}} rows=${rows} leave=${() => choose({service: ''})} />`}
    <${Outdated} error=${rows.total === undefined ? null : rows.error} />
    ${rows.total === undefined ? (rows.error ? html`<${Failure} error=${rows.error} retry=${rows.refresh} what="The workloads" />` : html`<${Loading} rows=${8} label="Loading the workloads" />`)
      : none ? html`<${Empty} title="No workloads yet">A workload appears here once it has an HPA or a KEDA ScaledObject, or its pods have the labels in the Helm value discovery.labels.
          By default, it starts in mode Shadow, which shows floors but does not change your autoscaler.<//>`
        : rows.total === 0 ? html`<${Empty} title="Nothing matches">No workload matches ${search.trim() ? `“${search.trim()}”` : 'this filter'}. <a href="#/components">Show all workloads</a><//>`
          : html`<${List} rows=${rows} sort=${chosen.sort} remark=${Object.hasOwn(remarks, show) ? remarks[show] : undefined} />`}`;
}

// Counts says how many components there are and how many of them are listed.
function Counts({total, by, narrowed}) {
  if (total === undefined || !by) return null;
  const all = Object.values(by).reduce((a, b) => a + b, 0);
  return html`<span class="counts num" role="status">${narrowed ? `${total.toLocaleString('en')} of ${format.count(all, 'workload')}` : format.count(all, 'workload')}${' '}
    <span class="sub">${['Auto', 'Shadow', 'Off'].map(m => `${(by[m] ?? 0).toLocaleString('en')} ${m}`).join(' · ')}</span></span>`;
}

// Service is shown above the components of one service, whose modes can be
// changed together.
function Service({name, id, rows, leave}) {
  const members = rows.known();
  return html`<div class="service-line card">
    <h2>Group ${name.replace(/^-\//, '')}</h2>
    ${members.length > 0 && html`<span class="sub">Mode of all its workloads</span><${ModeSwitch} components=${members} service=${id} name=${`group ${name.replace(/^-\//, '')}`} changed=${rows.refresh} small />`}
    <button type="button" class="bare" onClick=${leave}>Show all groups</button>
  </div>`;
}

// chunk is how many components are asked for at a time, and near how many chunks
// around the screen are kept.
const chunk = 50;
const near = 6;

// useRows returns the components that the server chooses: their total, those that
// are known by their place, and what asks for others.
function useRows(parameters) {
  const base = client.query('components', parameters);
  // The chunks that are wanted, first and last. Another choice begins at the top.
  const [wanted, want] = useState({base, span: '0 0'});
  const span = wanted.base === base ? wanted.span : '0 0';
  const held = useRef({base: null, chunks: new Map(), data: null});
  const query = useQuery(`${base} ${span}`, async signal => {
    const [first, last] = span.split(' ').map(Number);
    const numbers = Array.from({length: last - first + 1}, (_, i) => first + i);
    const parts = await Promise.all(numbers.map(i => client.get(client.query('components', {...parameters, offset: i * chunk, limit: chunk}), {signal})));
    return {base, total: parts[0].body.total, chunks: numbers.map((n, i) => [n, parts[i].body.items.map(model.component)])};
  }, {hold: true});
  const h = held.current;
  if (query.data && query.data !== h.data) {
    if (query.data.base !== h.base) h.chunks = new Map();
    h.base = query.data.base;
    h.data = query.data;
    const [middle] = query.data.chunks[0];
    for (const n of h.chunks.keys()) if (Math.abs(n - middle) > near) h.chunks.delete(n);
    for (const [n, items] of query.data.chunks) h.chunks.set(n, items);
  }
  return {
    total: query.data?.total, error: query.error, refresh: query.refresh, base: h.base,
    at: i => h.chunks.get(Math.floor(i / chunk))?.[i % chunk],
    known: () => (h.base === base ? [...h.chunks.values()].flat() : []),
    show: (from, to) => want({base: h.base, span: `${Math.floor(from / chunk)} ${Math.floor(Math.max(from, to - 1) / chunk)}`}),
  };
}

// few is up to how many rows all of them are drawn, so that the browser's own
// search finds them. beyond is how many are drawn above and below the screen.
const few = 100;
const beyond = 8;

// remarks are what some lists say about each component in place of its numbers.
const remarks = {
  attention: {title: 'What is wrong', of: words.fault},
  promotion: {title: 'Ready for Auto?', of: ({promotion: p}) => (p ? `${p.ready ? 'Yes' : 'No'}. ${p.message}` : 'Unknown. The controller has not evaluated this workload yet.')},
};

function List({rows, sort, remark}) {
  const body = useRef();
  const [[from, to, height], see] = useState([0, Math.min(rows.total, 40), 0]);
  const {total} = rows;
  useEffect(() => { performance.mark('usable'); }, []);
  // Drawing does not measure again, because rows may differ in height, and then it would never end.
  useLayoutEffect(() => {
    const look = () => {
      const top = body.current.getBoundingClientRect().top;
      const one = body.current.querySelector('tr.row')?.offsetHeight || 50;
      const first = total <= few ? 0 : Math.max(0, Math.min(total, Math.floor(-top / one)) - beyond);
      const last = total <= few ? total : Math.min(total, Math.max(0, Math.ceil((innerHeight - top) / one)) + beyond);
      // Whole steps, so that not every pixel draws the list anew.
      const next = [first - first % 4, Math.min(total, last + 4 - last % 4), one];
      see(old => (old.every((value, i) => value === next[i]) ? old : next));
    };
    look();
    addEventListener('scroll', look, {passive: true});
    addEventListener('resize', look);
    return () => {
      removeEventListener('scroll', look);
      removeEventListener('resize', look);
    };
  }, [total, remark, rows.base]);
  useEffect(() => rows.show(from, Math.min(to, total)), [from, to, total, rows.base]);
  // A row that has not changed is not drawn anew.
  const drawn = useMemo(() => new WeakMap(), [sort, remark]);
  const row = i => {
    const c = rows.at(i);
    if (!c) return html`<tr class="row" key=${`place ${i}`} aria-rowindex=${i + 2}><td colspan="6"><span class="bone" /></td></tr>`;
    if (!drawn.has(c)) drawn.set(c, html`<${Row} key=${c.key} c=${c} place=${i} sort=${sort} remark=${remark} changed=${rows.refresh} />`);
    return drawn.get(c);
  };
  const shown = [];
  for (let i = from; i < Math.min(to, total); i++) shown.push(row(i));
  return html`<div class="card flush"><table class=${`list components ${remark ? 'faults' : ''}`} aria-rowcount=${total + 1}>
    <thead><tr>
      <th scope="col">Workload</th><th scope="col">Mode</th>${remark ? html`<th scope="col" colspan="4">${remark.title}</th>` : html`<th scope="col" title="The CPU usage of the last 24 hours, and the forecast for the next 6">CPU and forecast</th><th scope="col">Replicas now</th>
      <th scope="col">${extras[sort].title}</th><th scope="col">Reason</th>`}
    </tr></thead>
    <tbody ref=${body}>
      ${from > 0 && html`<tr class="space" key="above" aria-hidden="true" style=${{height: `${from * height}px`}}><td colspan="6" /></tr>`}
      ${shown}
      ${to < total && html`<tr class="space" key="below" aria-hidden="true" style=${{height: `${(total - to) * height}px`}}><td colspan="6" /></tr>`}
    </tbody>
  </table></div>`;
}

// extras are what the list tells beside the rest, by what it is sorted by.
const rise = {title: 'Increase ahead', of: c => html`<${Rise} rise=${c.nextRise} />`};
const extras = {
  name: rise,
  rise,
  error: {title: 'Forecast error', of: c => (c.error === undefined ? html`<span class="unknown">unknown</span>` : html`<span class="num">${format.percent(c.error)}</span> <span class="sub" title="The baseline is a forecast that repeats yesterday's usage">of the baseline's error</span>`)},
  saved: {title: 'Replica-hours today', of: c => (c.savedHours === undefined ? html`<span class="unknown">unknown</span>` : html`<span class="num">${format.number(Math.abs(c.savedHours), 2)} ${c.savedHours < 0 ? 'more' : 'fewer'}</span> <span class="sub">than autoscaler alone</span>`)},
};

function Rise({rise: r}) {
  const {zone} = useSettings();
  const at = useNow(60_000);
  if (!r) return html`<span class="unknown">none planned</span>`;
  return html`<span class="num">floor ${r.from} → ${r.to}</span> <span class="sub num">at ${format.near(format.instant(r.at), at, zone)}</span>`;
}

const serviceOf = id => `${id.namespace || '-'}/${id.service}`;

function Row({c, place, sort, remark, changed}) {
  const d = c.decision;
  const text = remark?.of(c);
  return html`<tr class="row" aria-rowindex=${place + 2}>
    <th scope="row"><a href=${model.hash(c.id)} title=${c.key}>${c.id.component}</a><a class="sub" href=${address.write('components', {service: serviceOf(c.id)})} title="Show this group of workloads, which shares one ScalingPolicy">${c.id.namespace ? `${c.id.namespace} / ` : ''}${c.id.service}</a></th>
    <td class="wide"><${ModeSwitch} components=${[c]} name=${c.key} changed=${changed} small /></td>
    ${remark ? html`<td class="wide fault" colspan="4"><span title=${text}>${text}</span></td>` : html`
    <td data-label="CPU and forecast"><${Usage} c=${c} /></td>
    <td data-label="Replicas now"><${Replicas} c=${c} /></td>
    <td data-label=${extras[sort].title}>${extras[sort].of(c)}</td>
    <td data-label="Reason">${c.hindrance ? html`<${Badge} look="warn" title=${c.hindrance}>Cannot be scaled<//>`
      : d || c.attention ? html`<${ReasonBadge} code=${c.attention ?? d.reason} />` : html`<span class="unknown">none yet</span>`}</td>`}
  </tr>`;
}

// still is how long the page must not be scrolled before the usage of the rows is
// asked for, in milliseconds, so that scrolling past a thousand rows asks for nothing.
const still = 150;
let scrolled = -Infinity;
addEventListener('scroll', () => { scrolled = performance.now(); }, {passive: true});

// Usage is a component's CPU over the last day and what is forecast of it for the
// next hours.
function Usage({c}) {
  const place = useRef();
  const [seen, see] = useState(false);
  useEffect(() => {
    let timer;
    const rest = () => {
      const wait = scrolled + still - performance.now();
      if (wait > 0) timer = setTimeout(rest, wait);
      else see(true);
    };
    const observer = new IntersectionObserver(entries => {
      clearTimeout(timer);
      if (entries.at(-1).isIntersecting) rest();
    });
    observer.observe(place.current);
    return () => {
      clearTimeout(timer);
      observer.disconnect();
    };
  }, []);
  const path = model.path(c.id);
  const query = useQuery(seen ? `spark ${path}` : null, async (signal, previous) => {
    const at = now();
    const [past, future] = await Promise.all([
      client.get(client.query(`history/${path}`, {from: model.since(at, 24)}), {signal, previous: previous?.past}),
      c.forecastAt ? client.get(client.query(`forecasts/${path}`, {resource: 'cpu'}), {signal, previous: previous?.future}) : null,
    ]);
    return {past, future, drawn: spark(past.body, future?.body, at / 1000)};
  }, {rarely: 6});
  return html`<div ref=${place} class="spark-place">${query.data && html`<${Spark} ...${query.data.drawn} />`}</div>`;
}

const ahead = 6 * 3600;

// spark returns what was used and what is forecast, as points.
function spark(history, forecast, at) {
  const past = model.history(history, 'cpu');
  const median = forecast ? model.quantile(forecast, forecast.values, 0.5) : [];
  const origin = forecast ? format.instant(forecast.origin) / 1000 : 0;
  const later = median.map((v, i) => [origin + i * forecast.stepSeconds, v]).filter(([t]) => t <= at + ahead);
  return {from: at - 24 * 3600, to: at + ahead, now: at, past: past.times.map((t, i) => [t, past.mean[i]]), later};
}

// Replicas shows how many run, where the floor lies, and the operator's bounds.
export function Replicas({c}) {
  const {floor, policy: {minReplicas: min, maxReplicas: max}} = c;
  const share = n => `${max > min ? Math.max(0, Math.min(100, (100 * (n - min)) / (max - min))) : 0}%`;
  const current = c.currentReplicas;
  return html`<span class="replicas">
    <b class="num">${current ?? format.unknown}</b>
    <span class="scale" aria-hidden="true">
      <span class=${`scale-floor ${c.would ? 'would' : ''}`} style=${{width: share(floor)}} />
      ${current != null && html`<span class="scale-now" style=${{left: share(current)}} />`}
    </span>
    <span class="sub num"><span>${c.would ? `floor would be ${floor}` : `floor ${floor}`}</span> <span>min ${min}, max ${max}</span></span>
  </span>`;
}
