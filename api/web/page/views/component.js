// One component: its usage and forecast, its floor and replicas, and why the
// floor is what it is.

import {html, useState} from '../lib.js';
import * as address from '../address.js';
import * as client from '../client.js';
import * as format from '../format.js';
import * as model from '../model.js';
import * as words from '../words.js';
import {useNow, useQuery, useStill} from '../data.js';
import {Explanation, ReasonBadge} from '../explain.js';
import {ModeSwitch} from '../modes.js';
import {Pause} from '../pause.js';
import {settings} from '../policy.js';
import {useSettings} from '../settings.js';
import {Ago, Empty, Fact, Heading, Loaded, Missing} from '../ui.js';
import {Charts, ranges} from './course.js';
import {DecisionTable} from './decisions.js';
import {Edit} from './edit.js';

export function Component({id}) {
  const path = model.path(id);
  const {zone} = useSettings();
  const [chosen, choose] = address.useChosen({range: '24', resource: '', why: '', edit: ''});
  const range = ranges.some(r => String(r.value) === chosen.range) ? Number(chosen.range) : 24;
  const query = useQuery(`component ${path}`, async signal => model.component((await client.get(`components/${path}`, {signal})).body));
  const limit = 96;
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
      ${c.withheld && html`<p class="note">Here, ${c.withheld}.</p>`}
      ${(c.notForecast ?? []).map(why => html`<p class="note" key=${why}>${why}.</p>`)}
      ${words.shortage(c, zone) && html`<p class="note warn">${words.shortage(c, zone)}</p>`}
      ${words.overBudget(c) && html`<p class="note warn">${words.overBudget(c)} <button type="button" class="bare" onClick=${() => choose({edit: 'yes'})}>Change the budget</button></p>`}
      <${Floor} c=${c} />
      ${c.decision?.advice && html`<p class="note">${c.decision.advice}
        ${words.acceptable(c) && html` <button type="button" class="bare" onClick=${() => choose({edit: 'yes'})}>Set this target</button>`}</p>`}
      ${chosen.edit && html`<${Edit} c=${c} changed=${refresh} close=${() => choose({edit: ''})} />`}`}<//>
    <${Charts} id=${id} c=${c} range=${range} setRange=${r => choose({range: String(r)})} resource=${chosen.resource || (c?.decision?.demands?.some(x => x.resource === 'custom') ? 'custom' : 'cpu')} setResource=${r => choose({resource: r})} />
    <div class="columns">
      <section class="card" aria-labelledby="about">
        <h2 id="about">This component</h2>
        <${Loaded} query=${query} what="The component" rows=${5}>${() => html`<${Facts} c=${c} />
          ${c.decision?.replay && html`<p class="note">${c.decision.replay}</p>`}`}<//>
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

// Floor is the one number that counts, and why. The steps behind it open on request.
function Floor({c}) {
  const floor = words.floor(c, useSettings().zone);
  return html`<section class="card floor" aria-labelledby="floor">
    <div><h2 id="floor">${floor.title}</h2><b class="num">${floor.replicas}</b></div>
    <div><p>${floor.text} ${c.decision && c.mode !== 'Off' && words.reason(c.decision.reason).look !== 'good' && html`<${ReasonBadge} code=${c.decision.reason} />`}</p>
      <p class="sub">${words.holder(c)}</p>
      ${c.decision && html`<details class="as-table"><summary>Show the steps</summary><${Explanation} decision=${c.decision} c=${c} /></details>`}</div>
  </section>`;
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
  return html`<dl class="facts">
    <${Fact} name="Replicas now"><b class="num">${c.currentReplicas ?? format.unknown}</b><//>
    ${c.plan && html`<${Fact} name="Rise ahead">${c.nextRise ? html`to <span class="num">${c.nextRise.to}</span> at ${format.near(format.instant(c.nextRise.at), now, zone)}` : 'none above the floor'}<//>`}
    <${Fact} name="Your bounds"><span class="num">${p.minReplicas}–${p.maxReplicas}</span><//>
    ${c.nextFloor && html`<${Fact} name="Next announced floor">${words.nextFloor(c.nextFloor, zone)} <span class="sub">${c.nextFloor.name}</span><//>`}
    <${Fact} name="Protection" title=${settings.protection}>${words.protection(p.protection)}<//>
    <${Fact} name="Budget" title=${settings.budget}>at most <span class="num">${words.budget(p)} %</span> more replica-hours<//>
    <${Fact} name="Scaled by">${format.autoscaler(c.autoscaler) || 'nothing'}${c.owned && html` <span class="sub">made by self-scaling</span>`}${c.target?.name && html` <span class="sub">${c.target.kind}/${c.target.name}</span>`}<//>
    <${Fact} name="A pod should use" title=${[settings.cpuUtilization, settings.memoryUtilization, settings.peakUtilization].join('\n')}>${format.percent(p.cpuUtilization)} of its CPU request${wanted(p) && html` <span class="sub">${wanted(p)}</span>`}<//>
    ${p.capacity && html`<${Fact} name="A pod serves" title=${settings.peakUtilization}>${p.capacity}<//>`}
    <${Fact} name="A new pod is ready after" title=${settings.leadTime}>${format.span((format.seconds(p.leadTime) ?? NaN) * 1000)}<//>
    <${Fact} name="Measured until"><${Ago} at=${c.samplesUntil} /><//>
  </dl>`;
}
