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
const hours = n => format.number(n, Math.abs(n) >= 100 ? 3 : 2);

// Today tells what floors were worth. Where nothing is in Auto, it tells what
// they would have been worth.
function Today({days}) {
  const newest = days?.at(-1);
  const real = newest?.auto.components > 0;
  const sums = real ? newest.auto : newest?.shadow.components > 0 ? newest.shadow : null;
  const title = sums && !newest.until ? 'Yesterday' : 'Today';
  if (!sums) {
    return html`<section><h2>${title}</h2><p class="big">Not known yet</p>
      <p>What floors are worth is known once a component has been measured and decided for a while.</p></section>`;
  }
  const saved = sums.savedHours - sums.spentHours;
  return html`<section><h2>${title}${real ? '' : ', if floors were written'}</h2>
    <p class="big"><b class="num">${minutes(sums.avoidedMinutes, sums.avoidedMinutes < 0 ? 'more' : 'fewer')}</b></p>
    <p>${saved < 0 ? `At a cost of ${hours(-saved)} replica-hours` : `And ${hours(saved)} replica-hours saved`}${real ? '' : '. All components are in Shadow: switch one to Auto to make it real'}. <a href="#/savings">The last 30 days</a></p></section>`;
}

function Next({rises}) {
  const {zone} = useSettings();
  const now = useNow(60_000);
  return html`<section><h2>What comes next</h2>
    ${rises.length === 0 ? html`<p class="big">No rise ahead</p><p>The forecasts for the next day ask for no more pods than now.</p>`
      : html`<ul>${rises.slice(0, 3).map(r => html`<li key=${format.componentName(r.component)}>
          <span class="num">${format.near(format.instant(r.at), now, zone)}</span> <a href=${model.hash(r.component)}>${r.component.service}/${r.component.component}</a>${' '}<b class="num">at least ${r.to} pods</b>${r.mode !== 'Auto' && html` <${Badge} title="Nothing is written in this mode">${r.mode}<//>`}</li>`)}</ul>`}
  </section>`;
}

// Trust tells how much of the time without enough pods the floors have avoided, and what wants
// attention. Where nothing was in Auto, it tells what they would have avoided.
function Trust({days = [], overview}) {
  const real = days.some(d => d.auto.components > 0);
  const sums = days.map(d => (real ? d.auto : d.shadow)).filter(s => s.components > 0);
  const total = name => sums.reduce((n, s) => n + s[name], 0);
  const [alone, short] = ['shortMinutesAlone', 'shortMinutes'].map(total);
  const span = sums.length === 1 ? 'on the last day' : `in the last ${sums.length} days`;
  return html`<section><h2>Can it be trusted?</h2>
    ${sums.length === 0 ? html`<p class="big">Nothing to judge yet</p>`
      : alone + short === 0 ? html`<p class="big">No bad minute</p><p>The autoscalers alone had enough at any time ${span}.</p>`
        : html`<p class="big">${short <= alone ? html`<b class="num">${format.percent(1 - short / alone)}</b> fewer bad minutes`
          : html`<b class="num">${minutes(short - alone, 'more')}</b> than without floors`}</p>
          <p>${short.toLocaleString('en')} instead of ${alone.toLocaleString('en')} ${span}${real ? '' : ', if floors were written'}. A short peak is let through if pods for it cost more.</p>`}
    <p>${overview.attention > 0
      ? html`<a class="warn-text" href=${address.write('components', {show: 'attention'})}>${format.count(overview.attention, 'component')} ${overview.attention === 1 ? 'needs' : 'need'} attention</a>`
      : 'No component needs attention.'} <a href="#/accuracy">How close the forecasts are</a></p></section>`;
}
