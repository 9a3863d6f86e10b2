// A decision, retold: what was looked at, what it asks for, each limit in order
// and what came of it.

import {html} from './lib.js';
import * as client from './client.js';
import * as format from './format.js';
import * as words from './words.js';
import {now, useQuery, useServer} from './data.js';
import {Ago, Badge, Empty, Loaded, Time} from './ui.js';
import {useSettings} from './settings.js';

// ReasonBadge is a decision's reason in two words.
export function ReasonBadge({code}) {
  const r = words.reason(code);
  return html`<${Badge} look=${r.look} title=${`${code}: ${r.text}`}>${r.title}<//>`;
}

// Why explains the decision of a component at an instant, which it asks for.
export function Why({id, time}) {
  const at = format.instant(time);
  const from = new Date(Math.floor(at / 1000) * 1000);
  const query = useQuery(`decision ${format.componentName(id)} ${time}`, async signal => {
    const {body} = await client.get(client.query('decisions', {namespace: id.namespace || '-', service: id.service, component: id.component, from, to: new Date(+from + 1000), limit: 1}), {signal});
    return body.items[0] ?? null;
  }, {every: 0});
  return html`<${Loaded} query=${query} what="The decision" rows=${4}>${d => (d ? html`<${Explanation} decision=${d} />`
    : html`<${Empty} title="This decision is no longer stored">The retention cleanup removes old decisions.<//>`)}<//>`;
}

// Explanation ends in the present floor if it is given the component.
export function Explanation({decision, c}) {
  const {zone} = useSettings();
  const {limited} = useServer();
  const steps = words.explain(decision, zone, c?.mode, c?.liveFloor);
  if (c) steps.push(words.floor(c, zone));
  return html`<div class="explanation">
    <ol>${steps.map((s, i) => html`<li key=${i} class=${`step ${s.kind} ${s.decisive ? 'decisive' : ''}`}>
      <div class="step-text"><p class="step-title">${s.title}</p><p>${s.text}</p>${s.sum && html`<p class="sum num">${s.sum}</p>`}</div>
      <div class="step-number num">${number(s)}</div>
    </li>`)}</ol>
    <dl class="facts small">
      <div class="fact"><dt>Decided</dt><dd><${Time} at=${decision.time} /></dd></div>
      <div class="fact"><dt>${format.instant(decision.expires) < now() ? 'Expired' : 'Expires'}</dt><dd><${Ago} at=${decision.expires} /></dd></div>
      ${decision.forecasters && html`<div class="fact"><dt>Forecast by</dt><dd>${Object.entries(decision.forecasters).map(([r, f]) => `${words.forecaster(f)} (${format.resourceName(r)})`).join(', ')}</dd></div>`}
      ${decision.model && html`<div class="fact"><dt>Model</dt><dd><code title=${decision.model}>${decision.model.slice(0, 12)}</code></dd></div>`}
      ${decision.run && !limited && html`<div class="fact"><dt>Run</dt><dd><a href=${`#/runs/${encodeURIComponent(decision.run)}`}>${decision.run}</a></dd></div>`}
    </dl>
    ${decision.message && html`<details class="as-table"><summary>Show the recorded message</summary><p>${decision.message}</p></details>`}
  </div>`;
}

function number(s) {
  if (s.replicas === undefined) return null;
  const unit = html`<span class="sub">${s.replicas === 1 ? 'replica' : 'replicas'}</span>`;
  if (s.kind === 'clamp') return html`<span class="was">${s.before}</span><span class="hidden"> becomes </span><span aria-hidden="true"> → </span><b>${s.replicas}</b>${unit}`;
  return html`<b>${s.replicas}</b>${unit}`;
}
