// One component: its usage and forecast, its floor and replicas, and why the
// floor is what it is.

import {html, useState} from '../lib.js';
import * as address from '../address.js';
import * as client from '../client.js';
import * as format from '../format.js';
import * as model from '../model.js';
import * as words from '../words.js';
import {useNow, useQuery, useStill} from '../data.js';
import {ModeSwitch} from '../modes.js';
import {Pause} from '../pause.js';
import {settings} from '../policy.js';
import {useSettings} from '../settings.js';
import {Ago, Empty, Fact, Heading, Loaded, Missing} from '../ui.js';
import {Charts, ranges, useHistory} from './course.js';
import {DecisionTable} from './decisions.js';
import {Edit} from './edit.js';
import {Evidence} from './evidence.js';
import {EarlierFloors, Floor} from './floors.js';

export function Component({id}) {
  const path = model.path(id);
  const {zone} = useSettings();
  const [chosen, choose] = address.useChosen({range: '24', resource: '', why: '', edit: ''});
  const range = ranges.some(r => String(r.value) === chosen.range) ? Number(chosen.range) : 24;
  const query = useQuery(`component ${path}`, async signal => model.component((await client.get(`components/${path}`, {signal})).body));
  const history = useHistory(path, range);
  const limit = 96;
  const gone = query.error?.status === 404;
  const decisions = useQuery(gone ? null : `decisions ${path} ${limit}`, (signal, previous) => client.list('decisions', {...id, namespace: id.namespace || '-', summary: true, limit, pages: 1}, {signal, previous}), {hold: true});
  if (gone) return html`<${Missing} title=${`There is no workload ${format.componentName(id)}`}>It may have been deleted, or its labels have changed.<//>`;
  const c = query.data;
  const refresh = () => {
    query.refresh();
    decisions.refresh();
  };
  const service = `${id.namespace || '-'}/${id.service}`;
  return html`
    <nav class="crumbs" aria-label="Breadcrumb"><a href="#/components">Workloads</a> <span aria-hidden="true">/</span> <a href=${address.write('components', {service})}>${id.namespace ? `${id.namespace} / ` : ''}${id.service}</a></nav>
    <${Heading} name=${id.component} actions=${c && html`<${ModeSwitch} components=${[c]} name=${c.key} changed=${refresh} />
      <${Pause} id=${c.id} paused=${c.paused} changed=${refresh} />
      <button type="button" onClick=${() => choose({edit: 'yes'})}>Settings</button>`}>${id.component}<//>
    <${Loaded} query=${query} what="The workload" rows=${3}>${() => html`
      ${c.hindrance && html`<p class="note warn">${c.hindrance}</p>`}
      ${c.policyError && html`<p class="note bad">The ScalingPolicy is not valid: ${c.policyError}</p>`}
      ${c.withheld && html`<p class="note">${format.capital(c.withheld)}.</p>`}
      ${(c.notForecast ?? []).map(why => html`<p class="note" key=${why}>${why}.</p>`)}
      ${words.shortage(c, zone) && html`<p class="note warn">${words.shortage(c, zone)}</p>`}
      ${words.overBudget(c) && html`<p class="note warn">${words.overBudget(c)} <button type="button" class="bare" onClick=${() => choose({edit: 'yes'})}>Change the budget</button></p>`}
      <${Floor} c=${c} />
      ${c.mode === 'Shadow' && c.promotion && html`<p class="note"><b>${c.promotion.ready ? 'Ready' : 'Not ready'} for mode Auto.</b> ${c.promotion.message}</p>`}
      ${c.decision?.advice && html`<p class="note">${c.decision.advice}
        ${words.acceptable(c) && html` <button type="button" class="bare" onClick=${() => choose({edit: 'tuning'})}>Let self-scaling tune this HPA</button>`}</p>`}
      ${chosen.edit && html`<${Edit} c=${c} tune=${chosen.edit === 'tuning' && words.acceptable(c)} changed=${refresh} close=${() => choose({edit: ''})} />`}`}<//>
    <${Charts} id=${id} history=${history} c=${c} range=${range} setRange=${r => choose({range: String(r)})} resource=${chosen.resource || (c?.decision?.demands?.some(x => x.resource === 'custom') ? 'custom' : 'cpu')} setResource=${r => choose({resource: r})} />
    ${c && html`<${Evidence} c=${c} />`}
    <div class="columns">
      <section class="card" aria-labelledby="about">
        <h2 id="about">About this workload</h2>
        <${Loaded} query=${query} what="The workload" rows=${5}>${() => html`<${Facts} c=${c} />
          ${c.decision?.replay && html`<p class="note">${c.decision.replay}</p>`}`}<//>
      </section>
      <section class="card" aria-labelledby="earlier">
        <h2 id="earlier">Earlier floors</h2>
        <${Loaded} query=${history} what="The history" rows=${5}>${h => html`<${EarlierFloors} history=${h} shadow=${c?.mode === 'Shadow'} />`}<//>
        <details class="as-table" open=${chosen.why !== '' || undefined}><summary>Show the decisions behind the forecast-based floors</summary>
        <${Loaded} query=${decisions} what="The decisions" rows=${5}>${({items}) => {
          const before = items.filter(d => d.time !== c?.decision?.time);
          return before.length > 0
            ? html`<${Earlier} items=${before} open=${chosen.why} setOpen=${k => choose({why: k})} />`
            : html`<${Empty} title="No earlier decisions" />`;
        }}<//></details>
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

// targetSource says where the CPU target that floors are computed for comes from.
function targetSource({cpuUtilizationFrom: from}) {
  if (from?.includes('/')) return `from ${format.autoscaler(from)}`;
  return from === 'policy' ? 'from the ScalingPolicy' : '';
}

function Facts({c}) {
  const {zone} = useSettings();
  const now = useNow(60_000);
  const p = c.policy;
  return html`<dl class="facts">
    <${Fact} name="Replicas now"><b class="num">${c.currentReplicas ?? format.unknown}</b><//>
    ${c.plan && html`<${Fact} name="Largest increase ahead">${c.nextRise ? html`<span class="num">from ${c.nextRise.from} to ${format.count(c.nextRise.to, 'replica')}</span> <span class="sub">at ${format.near(format.instant(c.nextRise.at), now, zone)}</span>` : 'none planned'}<//>`}
    <${Fact} name="Range of the floor"><span class="num">${p.minReplicas} to ${format.count(p.maxReplicas, 'replica')}</span>${p.offPeakMinReplicas < p.minReplicas && html` <span class="sub">down to ${p.offPeakMinReplicas} in quiet hours</span>`}<//>
    ${c.nextFloor && html`<${Fact} name="Next scheduled floor">${words.nextFloor(c.nextFloor, zone)} <span class="sub">${c.nextFloor.name}</span><//>`}
    <${Fact} name="Protection" title=${settings.protection}>${words.protection(p.protection)}<//>
    <${Fact} name="Budget" title=${settings.budget}>at most <span class="num">${words.budget(p)} %</span> more replica-hours <span class="sub">than the autoscaler alone</span><//>
    <${Fact} name="Autoscaler">${format.autoscaler(c.autoscaler) || 'none'}${c.owned && html` <span class="sub">created by self-scaling</span>`}${c.target?.name && html` <span class="sub">scales ${c.target.kind}/${c.target.name}</span>`}<//>
    <${Fact} name="CPU target" title=${settings.cpuUtilization}>${format.percent(p.cpuUtilization)} of a pod's request <span class="sub">${targetSource(p)}</span><//>
    ${p.capacity && html`<${Fact} name="Capacity of a pod" title=${settings.peakUtilization}>${c.decision?.slo ? c.decision.policy.capacity : p.capacity}<//>`}
    <${Fact} name="Lead time" title=${settings.leadTime}>${format.span((format.seconds(p.leadTime) ?? NaN) * 1000)} <span class="sub">until a new pod is Ready</span><//>
    <${Fact} name="Newest usage data"><${Ago} at=${c.samplesUntil} /><//>
  </dl>`;
}
