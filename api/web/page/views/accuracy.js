// How far off the forecasts were, against simply repeating the day before, and
// the models that make them.

import {html, useMemo} from '../lib.js';
import * as client from '../client.js';
import * as format from '../format.js';
import * as model from '../model.js';
import * as words from '../words.js';
import {Chart, Table} from '../chart.js';
import {useGet, useServer} from '../data.js';
import {useSettings} from '../settings.js';
import {Badge, Empty, Fact, Heading, Loaded, Time} from '../ui.js';

const bases = {
  backtest: 'Before each training is accepted, its forecasters are tried on the newest day, which none of them has seen.',
  realised: 'The newest forecast from before each hour of a day is held against what then really happened.',
};

// worst is how many series are listed, those with the largest errors first.
const worst = 100;

export function Accuracy() {
  const query = useGet(client.query('accuracy', {sort: 'error', limit: worst}));
  const {limited} = useServer(); // the models are those of all namespaces
  const models = useGet(limited ? null : 'models');
  return html`
    <${Heading}>Accuracy<//>
    <p class="lead">${bases[query.data?.basis] ?? ''} The yardstick is to repeat what was a day ago. Below 1, the forecasts were closer.</p>
    <${Loaded} query=${query} what="The accuracy" rows=${6}>${data => data.points.length === 0
      ? html`<div class="card"><${Empty} title="Nothing to compare yet">A forecast can be judged once what it forecast has happened.<//></div>`
      : html`<${Summary} data=${data} /><${Over} data=${data} />`}<//>
    ${!limited && html`<${Loaded} query=${models} what="The models" rows=${3}>${data => html`<${Models} data=${data} />`}<//>`}
    ${query.data?.components.length > 0 && html`<${PerComponent} items=${query.data.components} />`}`;
}

// ratio is a series' error in units of that of repeating yesterday; null where that made
// none, because nothing can be said then.
const ratio = i => (i.naive > 0 ? i.mae / i.naive : null);

function Summary({data}) {
  const newest = data.points.at(-1);
  const better = 1 - newest.ratio;
  return html`<dl class="tiles">
    <div><dt>Newest</dt><dd><b class="num">${format.number(newest.ratio, 2)}</b><span>of the error of repeating yesterday: ${better >= 0 ? `${format.percent(better)} closer` : `${format.percent(-better)} further off`}</span></dd></div>
    <div><dt>Closer than repeating yesterday</dt><dd><b class="num">${data.closer}</b><span>of ${format.count(data.judged, 'series', 'series')}</span></dd></div>
    <div><dt>Judged</dt><dd><b class="num">${newest.series}</b><span>series, ${data.basis === 'realised' ? format.day(format.instant(newest.time), 'utc') : html`<${Time} at=${newest.time} />`}</span></dd></div>
  </dl>`;
}

function Over({data}) {
  const {zone} = useSettings();
  const {times, lines} = useMemo(() => {
    const at = data.points.map(p => format.instant(p.time) / 1000);
    const around = Math.max(43_200, (at.at(-1) - at[0]) / 40); // so that no point lies on the edge
    const all = [at[0] - around, ...at, at.at(-1) + around];
    return {times: all, lines: [
      {label: 'Repeating yesterday', values: all.map(() => 1), colour: 'line-bound', width: 1.5, dash: [5, 4]},
      {label: 'Forecasts', values: [undefined, ...data.points.map(p => p.ratio ?? null), undefined], colour: 'line-forecast', width: 2, points: at.length < 60},
    ]};
  }, [data]);
  // What was realised is told by whole days, which are those of UTC.
  const when = p => (data.basis === 'realised' ? format.day(format.instant(p.time), 'utc') : format.dayAndClock(format.instant(p.time), zone));
  const rows = () => data.points.map(p => [when(p), format.number(p.ratio, 3), String(p.series)]).reverse();
  return html`<section class="card charts" aria-labelledby="over">
    <h2 id="over">Error, relative to repeating yesterday</h2>
    <${Chart} label="Error of the forecasts relative to repeating yesterday, over time. The table below has the same numbers." times=${times} lines=${lines}
      from=${times[0]} to=${times.at(-1)} height=${220} write=${v => format.number(v, 2)} />
    <${Table} caption="Error, relative to repeating yesterday" columns=${['Time', 'Relative error', 'Series']} rows=${rows} />
  </section>`;
}

// rolledBack says that somebody went back to earlier models, and what that means.
const rolledBack = data => [
  data.rolledBackFrom && `The models of ${data.rolledBackFrom} were taken out of service${data.reason ? `: ${data.reason}` : ''}.`,
  data.hold && 'New trainings do not replace these models until somebody lets them.',
].filter(Boolean).join(' ');

// inUse says whose weights make the real-time floors, and what training has gained.
function inUse(learned) {
  if (!learned) return 'All workloads use the pretrained model.';
  const {components, trained, gain} = learned;
  if (trained === 0) return 'All workloads use the pretrained model. No training has improved on it yet. Training needs about a day of usage by the minute.';
  const others = trained < components ? ' The others use the pretrained model.' : '';
  return `${trained.toLocaleString('en')} of ${format.count(components, 'workload')} ${trained === 1 ? 'has a model that was trained on its' : 'have a model that was trained on their'} own usage. Real-time floors use it from the first decision after the training on.${others} `
    + `On hours that no training has seen, the median trained model has a ${format.percent(gain)} lower forecast error than the pretrained one.`;
}

function Models({data}) {
  if (data.items.length === 0) return html`<div class="card"><${Empty} title="No training yet">Until the first training, all workloads use the pretrained models that ship with self-scaling.<//></div>`;
  const trained = data.items.filter(m => m.trained).length;
  return html`<section class="card models" aria-labelledby="models">
    <h2 id="models">Models in use</h2>
    ${(data.rolledBackFrom || data.hold) && html`<p class="note warn">${rolledBack(data)}</p>`}
    <h3>Real-time floors</h3>
    <p>${inUse(data.learned)}</p>
    <h3>Forecast-based floors</h3>
    <p>${trained === 0 ? 'All workloads use the pretrained model.' : `A trained model is in use in ${trained} of ${format.count(data.items.length, 'shard')}.`} This model is trained only where usage is not measured by the minute.</p>
    <dl class="facts">
      <${Fact} name="Training">number <span class="num">${data.number}</span>${data.accepted && html`, from run <a href=${`#/runs/${encodeURIComponent(data.accepted)}`}>${data.accepted}</a>`}<//>
      <${Fact} name="With usage until"><${Time} at=${data.until} /><//>
      ${data.learned && html`<${Fact} name="Improved by it"><span class="num">${data.learned.accepted}</span> of ${format.count(data.learned.components, 'workload')}<//>`}
    </dl>
    <details class="as-table"><summary>Show each part</summary>
      <div class="scroll" tabindex="0" role="region" aria-label="Models by part"><table>
        <thead><tr><th scope="col">Shard</th><th scope="col">Model for forecast-based floors</th><th scope="col">Result of the training</th><th scope="col" class="right">Series</th></tr></thead>
        <tbody>${data.items.map(m => html`<tr key=${m.shard}><th scope="row" class="mono">${m.shard}</th><td>${m.trained ? html`<${Badge} look="good">trained<//>` : html`<${Badge}>pretrained<//>`}</td><td class="wrap">${m.verdict}</td><td class="right num">${m.series}</td></tr>`)}</tbody>
      </table></div>
    </details>
  </section>`;
}

function PerComponent({items}) {
  return html`<section class="card flush" aria-labelledby="each"><h2 id="each" class="table-title">The forecasts that were furthest off</h2><table class="list accuracy">
    <thead><tr><th scope="col">Component</th><th scope="col">Resource</th><th scope="col">Forecast by</th><th scope="col" class="right">Mean error</th><th scope="col" class="right">Repeating yesterday</th><th scope="col" class="right">Relative</th><th scope="col">Verdict</th></tr></thead>
    <tbody>${items.map(i => {
      const r = ratio(i);
      return html`<tr key=${`${format.componentName(i.component)} ${i.resource}`}>
        <th scope="row"><a href=${model.hash(i.component)}>${i.component.component}</a><span class="sub">${i.component.namespace ? `${i.component.namespace} / ` : ''}${i.component.service}</span></th>
        <td data-label="Resource">${format.capital(format.resourceName(i.resource))}</td>
        <td data-label="Forecast by">${words.forecaster(i.forecaster)}</td>
        <td data-label="Mean error" class="right num">${format.quantity(i.resource, i.mae)}${i.accuracy !== undefined && html`<span class="sub">accuracy ${i.accuracy} %</span>`}</td>
        <td data-label="Repeating yesterday" class="right num">${format.quantity(i.resource, i.naive)}</td>
        <td data-label="Relative" class="right num">${format.number(r, 3)}</td>
        <td data-label="Verdict">${r === null ? html`<${Badge}>cannot tell<//>` : html`<${Badge} look=${r < 1 ? 'good' : r > 1 ? 'warn' : 'quiet'}>${r < 1 ? 'closer' : r > 1 ? 'further off' : 'the same'}<//>`}</td>
      </tr>`;
    })}</tbody>
  </table></section>`;
}
