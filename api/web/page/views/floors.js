// A workload's floor: what asks for it now, and what its autoscaler had before.

import {html, useState} from '../lib.js';
import * as format from '../format.js';
import * as words from '../words.js';
import {useNow} from '../data.js';
import {Explanation, ReasonBadge} from '../explain.js';
import {useSettings} from '../settings.js';
import {Badge, Empty, Time} from '../ui.js';

// Floor is the one number that counts, and what asks for it. The steps behind it open on request.
export function Floor({c}) {
  const {zone} = useSettings();
  const floor = words.floor(c, zone);
  return html`<section class="card floor" aria-labelledby="floor">
    <div><h2 id="floor">${floor.title}</h2><b class=${`num ${c.attention === 'FloorNotWritten' ? 'warn-text' : ''}`}>${floor.replicas}</b> <span class="unknown">${floor.replicas === 1 ? 'replica' : 'replicas'}</span>
      ${c.decision && c.mode !== 'Off' && words.reason(c.decision.reason).look !== 'good' && html`<p><${ReasonBadge} code=${c.decision.reason} /></p>`}</div>
    <div><table class="sources"><caption class="hidden">What asks for the minReplicas of the autoscaler, in replicas</caption>
      <tbody>${(c.floors ?? []).map(f => html`<tr key=${f.source} class=${f.wins ? 'wins' : ''}>
        <th scope="row">${f.title}</th><td class="num">${f.replicas ?? format.unknown}</td>
        <td>${f.wins && html`<${Badge} look="good">wins<//>`}</td><td>${words.inZone(f.why ?? '', c, zone)}</td></tr>`)}</tbody></table>
      ${words.remedy(c) && html`<p>${words.remedy(c)}</p>`}
      <p class="sub">${words.holder(c)}</p>
      ${c.decision && html`<details class="as-table"><summary>Show how it was computed</summary><${Explanation} decision=${c.decision} c=${c} /></details>`}</div>
  </section>`;
}

// few is how many quarter hours are shown before the reader asks for all.
const few = 8;

// range writes the lowest and the highest of some numbers, of which the negative ones are unknown.
function range(numbers) {
  const known = numbers.filter(n => n >= 0);
  if (known.length === 0) return format.unknown;
  const [low, high] = [Math.min(...known), Math.max(...known)];
  return low === high ? String(low) : `${low}–${high}`;
}

// EarlierFloors lists the floors that the autoscaler had, by the quarter hour.
export function EarlierFloors({history, shadow}) {
  const [all, showAll] = useState(false);
  const now = useNow(30_000);
  const m = history.minutes;
  if (!m) return html`<${Empty} title="No floors were recorded yet" />`;
  const length = history.stepSeconds / 60;
  const firsts = Array.from({length: Math.ceil(m.floor.length / length)}, (_, i) => i * length).reverse();
  const label = shadow ? 'Floor would have been' : 'minReplicas';
  return html`<table class="list">
    <thead><tr><th scope="col">Quarter hour from</th><th scope="col" class="right">${label}</th><th scope="col" class="right">Pods</th></tr></thead>
    <tbody>${(all ? firsts : firsts.slice(0, few)).map(i => html`<tr key=${i}>
      <th scope="row" class="num"><${Time} at=${new Date(+format.instant(m.from) + i * 60e3).toISOString()} near=${now} /></th>
      <td class="right num" data-label=${label}>${range(m.floor.slice(i, i + length))}</td>
      <td class="right num" data-label="Pods">${range(m.replicas.slice(i, i + length))}</td></tr>`)}</tbody></table>
    ${!all && firsts.length > few && html`<p class="more after"><button type="button" onClick=${() => showAll(true)}>Show ${firsts.length - few} more</button></p>`}`;
}
