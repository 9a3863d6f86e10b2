// The newest decisions of all components, with their reasons.

import {html, Fragment} from '../lib.js';
import * as address from '../address.js';
import * as client from '../client.js';
import * as format from '../format.js';
import * as model from '../model.js';
import * as words from '../words.js';
import {useQuery, useNow, useStill} from '../data.js';
import {ReasonBadge, Why} from '../explain.js';
import {Badge, Empty, Heading, Loaded, Time} from '../ui.js';

const limit = 100;

export function Decisions() {
  const [{reason, pages, why}, choose] = address.useChosen({reason: '', pages: '1', why: ''});
  const count = Math.min(50, Math.max(1, Number(pages) || 1));
  const key = `decisions ${reason} ${count}`;
  const query = useQuery(key, (signal, previous) => client.list('decisions', {reason, summary: true, limit, pages: count}, {signal, previous}), {hold: true});
  const data = useStill(query.data, why !== '', key);
  const open = k => choose({why: k});
  return html`
    <${Heading}>Decisions<//>
    <p class="lead">A decision records the forecast-based floor that one run planned for one workload. A real-time floor can be higher.</p>
    <div class="toolbar"><label>Reason <select value=${reason} onChange=${e => choose({reason: e.currentTarget.value, pages: '1', why: ''})}>
      <option value="">All</option>${words.reasonCodes.map(c => html`<option key=${c} value=${c}>${words.reason(c).title}</option>`)}
    </select></label>${why && html`<span class="sub" role="status">The list is not refreshed while a decision is open.</span>`}</div>
    <${Loaded} query=${{...query, data}} what="The decisions" rows=${8}>${({items, more}) => html`
      ${why && !items.some(d => nameOf(d) === why) && html`<${Opened} name=${why} close=${() => open('')} />`}
      ${items.length === 0
        ? html`<${Empty} title="No decisions">${reason ? 'No stored decision has this reason.' : 'By default, a run computes the floors every 15 minutes. Its decisions appear here.'}<//>`
        : html`<div class="card flush"><${DecisionTable} items=${items} named open=${why} setOpen=${open} /></div>
          ${more && html`<p class="more"><button type="button" onClick=${() => choose({pages: String(count + 1)})}>Show more</button></p>`}`}`}
    <//>`;
}

// nameOf names a decision in the address.
const nameOf = d => `${model.path(d.component)}@${d.time}`;

// Opened is a decision from a link that the list does not have.
function Opened({name, close}) {
  const [path, time] = name.split('@');
  const id = model.parse(path.split('/').map(decodeURIComponent));
  if (!id.component || !format.instant(time)) return null;
  return html`<section class="card" aria-labelledby="opened">
    <div class="toolbar"><h2 id="opened"><a href=${model.hash(id)}>${format.componentName(id)}</a>, <${Time} at=${time} /></h2><button type="button" class="bare" onClick=${close}>Close</button></div>
    <${Why} id=${id} time=${time} />
  </section>`;
}

// DecisionTable lists decisions, each of which opens to its explanation.
export function DecisionTable({items, named, open, setOpen}) {
  const now = useNow(30_000);
  const columns = named ? 6 : 5;
  return html`<table class="list decisions">
    <thead><tr>
      <th scope="col">Time</th>${named && html`<th scope="col">Workload</th>`}
      <th scope="col">Reason</th><th scope="col" class="right" title="In replicas. A range means that the floor changes before the next run.">Forecast-based floor</th><th scope="col" title="Whether the decision reached the autoscaler, where another floor may have been higher. In mode Shadow, it does not.">Written</th><th scope="col"><span class="hidden">Why</span></th>
    </tr></thead>
    <tbody>${items.map(d => {
      const k = nameOf(d);
      const shown = open === k;
      return html`<${Fragment} key=${k}>
        <tr class=${shown ? 'opened' : ''}>
          <td class="num" data-label="Time"><${Time} at=${d.time} near=${now} /></td>
          ${named && html`<th scope="row"><a href=${model.hash(d.component)}>${d.component.component}</a><span class="sub">${d.component.namespace ? `${d.component.namespace} / ` : ''}${d.component.service}</span></th>`}
          <td data-label="Reason"><${ReasonBadge} code=${d.reason} /></td>
          <td class="right num" data-label="Forecast-based floor">${words.planned(d)}</td>
          <td data-label="Written">${d.applied ? html`<${Badge} look="good">yes<//>` : html`<span class="unknown">no</span>`}</td>
          <td class="right"><button type="button" class="bare" aria-expanded=${shown ? 'true' : 'false'} aria-label=${`${shown ? 'Close' : 'Why'}: ${format.componentName(d.component)}`} onClick=${() => setOpen(shown ? '' : k)}>${shown ? 'Close' : 'Why?'}</button></td>
        </tr>
        ${shown && html`<tr class="detail"><td colspan=${columns}><${Why} id=${d.component} time=${d.time} /></td></tr>`}
      <//>`;
    })}</tbody>
  </table>`;
}
