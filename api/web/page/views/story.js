// What self-scaling did today, what comes next, and how far to trust it.

import {html} from '../lib.js';
import * as address from '../address.js';
import * as format from '../format.js';
import * as model from '../model.js';
import {useGet, useNow} from '../data.js';
import {useSettings} from '../settings.js';
import {Badge} from '../ui.js';

export function Story({overview}) {
  const balance = useGet('balance?limit=1').data;
  if (!overview) return html`<div class="story waiting" />`;
  return html`<div class="story">
    <${Today} days=${balance?.days} />
    <${Next} rises=${overview.rises} />
    <${Trust} days=${balance?.days} overview=${overview} />
  </div>`;
}

const minutes = (n, word) => format.count(Math.abs(n), `${word} bad minute`);
const hours = n => n.toLocaleString('en', {maximumFractionDigits: n >= 10 ? 0 : 1});
const insteadOf = (n, alone) => `${n.toLocaleString('en')} instead of ${alone.toLocaleString('en')} with the autoscalers alone`;

// Today tells what floors were worth. Where nothing is in Auto, it tells what
// they would have been worth.
function Today({days}) {
  const newest = days?.at(-1);
  const real = newest?.auto.components > 0;
  const sums = real ? newest.auto : newest?.shadow.components > 0 ? newest.shadow : null;
  const title = sums && !newest.until ? 'Yesterday' : 'Today';
  if (!sums) {
    return html`<section><h2>${title}</h2><p class="big">No results yet</p>
      <p>Results appear once a workload has had floors in mode Shadow or Auto, which takes a day of history.</p></section>`;
  }
  return html`<section><h2>${title}${real ? '' : ', if the mode had been Auto'}</h2>
    <p class="big"><b class="num">${minutes(sums.avoidedMinutes, sums.avoidedMinutes < 0 ? 'more' : 'fewer')}</b></p>
    <p>${insteadOf(sums.shortMinutes, sums.shortMinutesAlone)}, for ${hours(sums.replicaHours)} replica-hours instead of ${hours(sums.replicaHoursAlone)}. <a href="#/savings">See the savings</a></p></section>`;
}

function Next({rises}) {
  const {zone} = useSettings();
  const now = useNow(60_000);
  return html`<section><h2>Largest floor increases ahead, in replicas</h2>
    ${rises.length === 0 ? html`<p class="big">No increase planned</p><p>The forecasts for the next day raise no floor.</p>`
      : html`<ul>${rises.slice(0, 3).map(r => html`<li key=${format.componentName(r.component)}>
          <span class="num">${format.near(format.instant(r.at), now, zone)}</span> <a href=${model.hash(r.component)}>${r.component.service}/${r.component.component}</a>${' '}<b class="num">${r.from} → ${r.to}</b>${r.mode !== 'Auto' && html` <${Badge} title="In this mode, the floor is not written to the autoscaler.">${r.mode}<//>`}</li>`)}</ul>`}
  </section>`;
}

// Trust tells how much of the time without enough pods the floors have avoided, and what wants
// attention. Where nothing was in Auto, it tells what they would have avoided.
function Trust({days = [], overview}) {
  const real = days.some(d => d.auto.components > 0);
  const sums = days.map(d => (real ? d.auto : d.shadow)).filter(s => s.components > 0);
  const total = name => sums.reduce((n, s) => n + s[name], 0);
  const [alone, short] = ['shortMinutesAlone', 'shortMinutes'].map(total);
  const title = sums.length === 0 ? 'Recent days' : sums.length === 1 ? 'The last day with results' : `The last ${sums.length} days`;
  return html`<section><h2>${title}${real || sums.length === 0 ? '' : ', if the mode had been Auto'}</h2>
    ${sums.length === 0 ? html`<p class="big">No results yet</p>`
      : alone + short === 0 ? html`<p class="big">No bad minutes</p><p>The autoscalers alone always had enough pods, too.</p>`
        : html`<p class="big">${short <= alone ? html`<b class="num">${format.percent(1 - short / alone)}</b> fewer bad minutes`
          : html`<b class="num">${minutes(short - alone, 'more')}</b>`}</p>
          <p>${insteadOf(short, alone)}.</p>`}
    <p>${overview.attention > 0
      ? html`<a class="warn-text" href=${address.write('components', {show: 'attention'})}>${format.count(overview.attention, 'workload')} ${overview.attention === 1 ? 'needs' : 'need'} attention</a>`
      : 'No workload needs attention.'}</p>
    <p><a href="#/accuracy">See the accuracy of the forecasts</a></p></section>`;
}
