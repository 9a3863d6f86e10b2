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
  backtest: 'These errors are from a test of each training on the newest day, which it was not trained on.',
  realised: 'These errors compare the last forecast before each hour with the usage that was then measured.',
};

// worst is how many series are listed, those with the largest errors first.
const worst = 100;

export function Accuracy() {
  const query = useGet(client.query('accuracy', {sort: 'error', limit: worst}));
  const {limited} = useServer(); // the models are those of all namespaces
  const models = useGet(limited ? null : 'models');
  return html`
    <${Heading}>Forecast accuracy<//>
    <p class="lead">${bases[query.data?.basis] ?? ''} The <b>baseline</b> is a forecast that repeats yesterday's usage. A relative error of 0.5 is half of the baseline's error. A <b>series</b> is one metric of one workload, such as its CPU usage.</p>
    <${Loaded} query=${query} what="The accuracy" rows=${6}>${data => data.points.length === 0
      ? html`<div class="card"><${Empty} title="Nothing to compare yet">The first errors appear after a nightly training, or after a whole day with forecasts.<//></div>`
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
    <div><dt>Latest relative error</dt><dd><b class="num">${format.number(newest.ratio, 2)}</b><span>${format.percent(Math.abs(better))} ${better >= 0 ? 'less' : 'more'} error than the baseline</span></dd></div>
    <div><dt>Better than the baseline</dt><dd><b class="num">${data.closer}</b><span>of ${format.count(data.judged, 'series', 'series')}</span></dd></div>
    <div><dt>Compared</dt><dd><b class="num">${newest.series}</b><span>series, ${data.basis === 'realised' ? format.day(format.instant(newest.time), 'utc') : html`<${Time} at=${newest.time} />`}</span></dd></div>
  </dl>`;
}

function Over({data}) {
  const {zone} = useSettings();
  const {times, lines} = useMemo(() => {
    const at = data.points.map(p => format.instant(p.time) / 1000);
    const around = Math.max(43_200, (at.at(-1) - at[0]) / 40); // so that no point lies on the edge
    const all = [at[0] - around, ...at, at.at(-1) + around];
    return {times: all, lines: [
      {label: 'Baseline: repeat yesterday', values: all.map(() => 1), colour: 'line-bound', width: 1.5, dash: [5, 4]},
      {label: 'Forecasts', values: [undefined, ...data.points.map(p => p.ratio ?? null), undefined], colour: 'line-forecast', width: 2, points: at.length < 60},
    ]};
  }, [data]);
  // What was realised is told by whole days, which are those of UTC.
  const when = p => (data.basis === 'realised' ? format.day(format.instant(p.time), 'utc') : format.dayAndClock(format.instant(p.time), zone));
  const rows = () => data.points.map(p => [when(p), format.number(p.ratio, 3), String(p.series)]).reverse();
  return html`<section class="card charts" aria-labelledby="over">
    <h2 id="over">Relative error over time</h2>
    <${Chart} label="Error of the forecasts relative to the baseline, over time. The table below has the same numbers." times=${times} lines=${lines}
      from=${times[0]} to=${times.at(-1)} height=${220} write=${v => format.number(v, 2)} />
    <${Table} caption="Relative error over time" columns=${['Time', 'Relative error', 'Series']} rows=${rows} />
  </section>`;
}

// rolledBack says that somebody went back to earlier models, and what that means.
const rolledBack = data => [
  data.rolledBackFrom && `The models of run ${data.rolledBackFrom} were rolled back${data.reason ? `: ${data.reason}` : ''}.`,
  data.hold && 'New trainings do not replace the current models until you run selfscale models rollback without --hold.',
].filter(Boolean).join(' ');

// inUse says whose weights make the real-time floors, and what training has gained.
function inUse(learned) {
  if (!learned) return 'All workloads use the pretrained model.';
  const {components, trained, gain} = learned;
  if (trained === 0) return 'All workloads use the pretrained model. No training has done better so far. Training needs about a day of usage, measured each minute.';
  const others = trained < components ? ' The others use the pretrained model.' : '';
  return `${trained.toLocaleString('en')} of ${format.count(components, 'workload')} ${trained === 1 ? 'has a model that was trained on its' : 'have a model that was trained on their'} own usage. It is used whenever the workload gets real-time floors.${others} `
    + `On hours that no training has seen, the median trained model has a ${format.percent(gain)} lower forecast error than the pretrained one.`;
}

function Models({data}) {
  if (data.items.length === 0) return html`<div class="card"><${Empty} title="No training yet">Until the first training, all workloads use the pretrained models that ship with self-scaling.<//></div>`;
  const trained = data.items.filter(m => m.trained).length;
  return html`<section class="card models" aria-labelledby="models">
    <h2 id="models">Models in use</h2>
    ${(data.rolledBackFrom || data.hold) && html`<p class="note warn">${rolledBack(data)}</p>`}
    <h3>For real-time floors, which follow the latest usage</h3>
    <p>${inUse(data.learned)}</p>
    <h3>For forecast-based floors, which follow daily and weekly patterns</h3>
    <p>${trained === 0 ? 'All workloads use the pretrained model.' : `A trained model is in use in ${trained} of ${format.count(data.items.length, 'shard')} (batches of workloads).`} This model is trained only for workloads whose usage is not measured each minute.</p>
    <dl class="facts">
      <${Fact} name=${data.rolledBackFrom ? 'Rollback' : 'Latest training'}>number <span class="num">${data.number}</span>${data.accepted && html` <a class="sub" href=${`#/runs/${encodeURIComponent(data.accepted)}`}>${data.accepted}</a>`}<//>
      <${Fact} name="Training data until"><${Time} at=${data.until} /><//>
      ${data.learned && html`<${Fact} name="Models that it improved"><span class="num">${data.learned.accepted} of ${data.learned.components}</span><//>`}
    </dl>
    <details class="as-table"><summary>Show the result for each shard</summary>
      <div class="scroll" tabindex="0" role="region" aria-label="Models by shard"><table>
        <thead><tr><th scope="col">Shard</th><th scope="col">Model for forecast-based floors</th><th scope="col">Result of the training</th><th scope="col" class="right">Series</th></tr></thead>
        <tbody>${data.items.map(m => html`<tr key=${m.shard}><th scope="row" class="mono">${m.shard}</th><td>${m.trained ? html`<${Badge} look="good">trained<//>` : html`<${Badge}>pretrained<//>`}</td><td class="wrap">${m.verdict}</td><td class="right num">${m.series}</td></tr>`)}</tbody>
      </table></div>
    </details>
  </section>`;
}

function PerComponent({items}) {
  return html`<section class="card flush" aria-labelledby="each"><h2 id="each" class="table-title">Series with the largest relative error</h2><table class="list accuracy">
    <thead><tr><th scope="col">Workload</th><th scope="col">Resource</th><th scope="col">Forecast by</th><th scope="col" class="right">Mean error</th><th scope="col" class="right">Baseline's error</th><th scope="col" class="right">Relative error</th><th scope="col">Against the baseline</th></tr></thead>
    <tbody>${items.map(i => {
      const r = ratio(i);
      return html`<tr key=${`${format.componentName(i.component)} ${i.resource}`}>
        <th scope="row"><a href=${model.hash(i.component)}>${i.component.component}</a><span class="sub">${i.component.namespace ? `${i.component.namespace} / ` : ''}${i.component.service}</span></th>
        <td data-label="Resource">${format.capital(format.resourceName(i.resource))}</td>
        <td data-label="Forecast by">${words.forecaster(i.forecaster)}</td>
        <td data-label="Mean error" class="right num">${format.quantity(i.resource, i.mae)}${i.accuracy !== undefined && html`<span class="sub" title="100 % minus the mean error in percent of the mean usage">accuracy ${i.accuracy} %</span>`}</td>
        <td data-label="Baseline's error" class="right num">${format.quantity(i.resource, i.naive)}</td>
        <td data-label="Relative error" class="right num">${format.number(r, 3)}</td>
        <td data-label="Against the baseline">${r === null ? html`<${Badge}>not comparable<//>` : html`<${Badge} look=${r < 1 ? 'good' : r > 1 ? 'warn' : 'quiet'}>${r < 1 ? 'better' : r > 1 ? 'worse' : 'the same'}<//>`}</td>
      </tr>`;
    })}</tbody>
  </table></section>`;
}
