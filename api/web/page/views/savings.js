// What self-scaling has saved and cost over the last days, beside the autoscalers alone.

import {html, useMemo} from '../lib.js';
import * as address from '../address.js';
import * as client from '../client.js';
import * as format from '../format.js';
import * as model from '../model.js';
import {Chart, Table} from '../chart.js';
import {useQuery} from '../data.js';
import {Choice, Empty, Heading, Loaded, toast} from '../ui.js';

const periods = ['7', '30', '90'].map(value => ({value, label: `${value} days`}));
const groups = [{value: 'namespace', label: 'Namespaces'}, {value: 'service', label: 'Groups'}];
const modes = ['Auto', 'Shadow'].map(value => ({value, label: value}));

const whole = new Intl.NumberFormat('en', {maximumFractionDigits: 0}).format;
const cents = new Intl.NumberFormat('en', {minimumFractionDigits: 2, maximumFractionDigits: 2}).format;

// measures are what is compared, with the words for a gain and for a loss.
export const measures = prices => [
  {value: 'badMinutes', label: 'Bad minutes', write: whole, less: 'fewer', more: 'more'},
  {value: 'replicaHours', label: 'Replica-hours', write: whole, less: 'fewer', more: 'more'},
  {value: 'podStarts', label: 'Pod starts', write: whole, less: 'fewer', more: 'more'},
  ...(prices ? [{value: 'cost', label: prices.currency ? `Cost (${prices.currency})` : 'Cost', write: cents, less: 'less', more: 'more'}] : []),
];

// sums are the measures of several days.
const sums = prices => [
  ...measures(prices),
  ...(prices ? [{value: 'costPerMonth', label: `${prices.currency || 'Cost'} a month`, write: cents, less: 'less', more: 'more'}] : []),
];

export function Savings() {
  const [chosen, choose] = address.useChosen({days: '30', by: 'service', namespace: '', mode: '', measure: 'badMinutes', pages: '1'});
  const asked = {days: chosen.days, by: chosen.by, namespace: chosen.namespace};
  const pages = Math.min(200, Number(chosen.pages) || 1);
  const query = useQuery(client.query('savings', {...asked, mode: chosen.mode, pages}), async signal => {
    const read = async mode => {
      const {parts, items, more} = await client.list('savings', {...asked, mode, limit: 100, pages}, {signal});
      return {...parts[0].body, items, more, mode, sumOf: x => x[mode.toLowerCase()]};
    };
    const data = await read(chosen.mode || 'Auto');
    return !chosen.mode && !data.auto.knownDays && data.shadow.knownDays ? read('Shadow') : data;
  }, {hold: true, rarely: 3});
  const save = () => client.download(client.query('savings.csv', asked), `savings-${chosen.days}-days.csv`).catch(e => toast(e.message, 'bad'));
  return html`
    <${Heading} name="Savings" actions=${html`<${Choice} label="Mode" options=${modes} value=${query.data?.mode} onChoose=${mode => choose({mode})} />
      <${Choice} label="Period" options=${periods} value=${chosen.days} onChoose=${days => choose({days})} />
      <button type="button" onClick=${save}>Download CSV</button>`}>Savings and costs<//>
    ${chosen.namespace && html`<p class="note">These figures are only for the namespace <b>${chosen.namespace}</b>. <button type="button" class="bare" onClick=${() => choose({namespace: ''})}>Show all namespaces</button></p>`}
    <${Loaded} query=${query} what="The savings" rows=${8}>${data => (data.sumOf(data).knownDays === 0
      ? html`<div class="card"><${Empty} title=${`No results for mode ${data.mode} in this period`}>Results appear once a workload has had floors in this mode, which takes a day of history.<//></div>`
      : html`<${Totals} data=${data} /><${Days} data=${data} chosen=${chosen} choose=${choose} /><${Items} data=${data} chosen=${chosen} choose=${choose} />
        ${data.more && html`<p class="more"><button type="button" onClick=${() => choose({pages: String(pages + 1)})}>Show more of ${whole(data.total)}</button></p>`}`)}<//>
    ${query.data?.offPeak && html`<${OffPeak} data=${query.data} />`}`;
}

export function Change({of, measure: m}) {
  const c = of[m.value];
  if (!c) return html`<span class="unknown">unknown</span>`;
  const amount = m.write(Math.abs(c.saved));
  return html`<div>${amount === m.write(0) ? html`<b>the same</b>` : html`<b class=${`num ${c.saved < 0 ? 'loss' : ''}`}>${amount} ${c.saved < 0 ? m.more : m.less}</b>`}
    <span class="sub num">${m.write(c.with)} instead of ${m.write(c.alone)}</span>
    ${m.value === 'badMinutes' && of.slo && html`<span class="sub num">SLO missed in ${whole(of.slo.missed)} of ${whole(of.slo.known)} minutes</span>`}</div>`;
}

function Totals({data}) {
  const sum = data.sumOf(data);
  return html`<p class="lead">${[
    data.mode === 'Auto' ? 'This compares what happened in mode Auto with a simulation of your autoscalers alone,' : 'This compares a simulation of mode Auto with what your autoscalers did alone in mode Shadow,',
    `on ${format.count(sum.knownDays, 'day')} with data. In a bad minute, the load is more than the Ready pods can serve. A replica-hour is one pod for one hour.`,
    data.prices ? 'A month is 30 days at the rate of those with data.' : 'To see costs in money, set the Helm value prices.'].join(' ')}</p>
    ${data.loading && html`<p class="note warn" role="status">The oldest days are still loading, so the totals are incomplete.</p>`}
    ${sum.incomplete && html`<p class="note">Pod starts and costs leave out the days that an earlier version of self-scaling recorded.</p>`}
    <dl class="tiles savings">${sums(data.prices).map(m => html`<div key=${m.value}><dt>${m.label}</dt><dd><${Change} of=${sum} measure=${m} /></dd></div>`)}</dl>`;
}

const aDay = 86_400;

function Days({data, chosen, choose}) {
  const all = measures(data.prices);
  const m = all.find(x => x.value === chosen.measure) ?? all[0];
  const {times, lines} = useMemo(() => {
    const known = new Map(data.days.map(d => [format.instant(d.day) / 1000, data.sumOf(d)[m.value]]));
    const from = format.instant(data.from) / 1000;
    const days = Array.from({length: (Math.max(...known.keys()) - from) / aDay + 1}, (_, i) => from + i * aDay);
    const line = way => ({values: days.map(t => known.get(t)?.[way] ?? null), width: 2, points: known.size <= 30});
    return {times: days, lines: [{...line('alone'), label: 'Autoscalers alone', colour: 'line-peak'}, {...line('with'), label: 'With self-scaling', colour: 'line-floor'}]};
  }, [data, m.value]);
  const rows = () => times.map((t, i) => [format.day(new Date(t * 1000), 'utc'), ...lines.map(l => (l.values[i] === null ? format.unknown : m.write(l.values[i])))]).reverse();
  return html`<section class="card charts" aria-labelledby="days">
    <div class="toolbar"><h2 id="days">${m.label} by day <span class="sub">Days are in UTC, and today is incomplete.</span></h2>
      <${Choice} small label="Measure" options=${all} value=${m.value} onChoose=${measure => choose({measure})} /></div>
    <${Chart} label=${`${m.label} by day. The table below has the same numbers.`} times=${times} lines=${lines} from=${times[0] - aDay / 2} to=${times.at(-1) + aDay / 2} height=${200} write=${format.number} utc />
    <${Table} caption=${`${m.label} by day`} columns=${['Day', ...lines.map(l => l.label)]} rows=${rows} />
  </section>`;
}

function Items({data, chosen, choose}) {
  const all = sums(data.prices);
  const name = x => (x.service
    ? html`<a href=${address.write('components', {service: `${x.namespace || '-'}/${x.service}`})}>${x.service}</a><span class="sub">${x.namespace}</span>`
    : html`<a href=${address.write('savings', {days: chosen.days, mode: chosen.mode, namespace: x.namespace || '-'})}>${x.namespace || 'No namespace'}</a>`);
  return html`<div class="toolbar"><${Choice} label="List" options=${groups} value=${chosen.by} onChoose=${by => choose({by, pages: '1'})} /></div>
    <div class="card flush"><table class="list savings">
      <thead><tr><th scope="col">${chosen.by === 'namespace' ? 'Namespace' : 'Group of workloads'}</th>${all.map(m => html`<th scope="col" class="right" key=${m.value}>${m.label}</th>`)}<th scope="col" class="right">Days with data</th></tr></thead>
      <tbody>${data.items.map(x => html`<tr key=${`${x.namespace}/${x.service}`}><th scope="row">${name(x)}</th>
        ${all.map(m => html`<td class="right" data-label=${m.label} key=${m.value}><${Change} of=${x} measure=${m} /></td>`)}
        <td class="right num" data-label="Days with data">${x.knownDays}</td></tr>`)}</tbody>
    </table></div>`;
}

// OffPeak lists the workloads that would save most with a lower minimum in quiet hours.
function OffPeak({data}) {
  const all = sums(data.prices).filter(m => ['badMinutes', 'replicaHours', 'costPerMonth'].includes(m.value));
  const compared = (x, m) => ({[m.value]: x[m.value] && {...x[m.value], alone: x[m.value].without}});
  return html`<section aria-labelledby="off-peak"><div class="toolbar"><h2 id="off-peak">What a lower minimum in quiet hours would save</h2></div>
    <p class="sub">${`This is a simulation of the last ${format.count(data.offPeak[0].days, 'day')} in mode Auto, with and without the setting offPeakMinReplicas.`
      + ' If every part of self-scaling stops at night, the autoscaler scales from the lowered minimum until your next deployment or selfscale release.'}</p>
    <div class="card flush"><table class="list savings">
      <thead><tr><th scope="col">Workload</th><th scope="col" class="right">Minimum</th>${all.map(m => html`<th scope="col" class="right" key=${m.value}>${m.label}</th>`)}</tr></thead>
      <tbody>${data.offPeak.map(x => html`<tr key=${model.hash(x.component)}>
        <th scope="row"><a href=${model.hash(x.component)}>${x.component.component}</a><span class="sub">${[x.component.namespace, x.component.service].filter(Boolean).join(' / ')}</span></th>
        <td class="right num" data-label="Minimum">${x.offPeakMinReplicas} instead of ${x.minReplicas}</td>
        ${all.map(m => html`<td class="right" data-label=${m.label} key=${m.value}><${Change} of=${compared(x, m)} measure=${m} /></td>`)}</tr>`)}</tbody>
    </table></div></section>`;
}
