// What the SLO of a workload shows about its pods: the missed minutes over the usage per pod.

import {html} from '../lib.js';
import * as format from '../format.js';
import {Table} from '../chart.js';

const whole = new Intl.NumberFormat('en').format;

export function Evidence({c}) {
  const status = c.decision?.slo;
  const bins = c.evidence?.bins ?? [];
  const withdrawals = c.decision?.watch?.withdrawals ?? [];
  const rows = () => bins.map(b => [`${b.from} to ${b.to} %`, whole(b.minutes), whole(b.missed ?? 0), whole(b.unrelated ?? 0)]);
  return html`
    ${withdrawals.map(w => html`<p class="note warn" key=${w.at}>${format.capital(w.message)}.</p>`)}
    ${status && html`<section class="card" aria-labelledby="evidence">
      <h2 id="evidence">Missed minutes of the SLO, by usage per pod</h2>
      ${status.warning && html`<p class="note warn">${status.warning}.</p>`}
      <p>${status.message}</p>
      ${bins.length > 0 && html`<${Bars} bins=${bins} capacity=${c.evidence.capacity} />
        <${Table} caption="Minutes by usage per pod" columns=${['Usage, in % of the CPU request', 'Minutes', 'Missed', 'Of those, for another cause']} rows=${rows} />`}
    </section>`}`;
}

// The lengths are in percent of the width, and in pixels of the height.
const left = 7;
const top = 18;
const bottom = 158;

// Bars has a bar for each bin, as high as the share of its minutes that were missed. Behind it is the number of all its minutes.
function Bars({bins, capacity}) {
  const step = bins[0].to - bins[0].from;
  const width = (100 - left) / bins.length;
  const x = usage => `${left + width * (usage - bins[0].from) / step}%`;
  const most = Math.max(...bins.map(b => b.minutes));
  const bar = (b, share, colour, opacity, part) => html`<rect class=${`c-${colour}`} fill="currentColor" opacity=${opacity}
    x=${x(b.from + step * (1 - part) / 2)} width=${`${width * part}%`} y=${bottom - (bottom - top) * share} height=${(bottom - top) * share} />`;
  const labelled = Math.ceil(bins.length / 8);
  return html`<figure class="evidence">
    <svg role="img" width="100%" height=${bottom + 22} aria-label="The share of missed minutes at each usage per pod. The table below has the same numbers.">
      ${[0, 50, 100].map(share => html`<text key=${share} x="0" y=${bottom - (bottom - top) * share / 100 + 4}>${share} %</text>`)}
      ${bins.map((b, i) => html`<g key=${b.from}><title>${b.from} to ${b.to} %: ${whole(b.missed ?? 0)} of ${format.count(b.minutes, 'minute')} missed</title>
        ${bar(b, b.minutes / most, 'line-peak', 0.28, 0.96)}
        ${bar(b, (b.missed ?? 0) / (b.minutes || 1), 'bad', 1, 0.5)}
        ${bar(b, (b.unrelated ?? 0) / (b.minutes || 1), 'line-usage', 1, 0.5)}
        ${i % labelled === 0 && html`<text x=${x(b.from)} y=${bottom + 16}>${b.from} %</text>`}</g>`)}
      <line x1=${`${left}%`} x2="100%" y1=${bottom} y2=${bottom} stroke="currentColor" />
      ${capacity && html`<line x1=${x(capacity)} x2=${x(capacity)} y1=${top - 4} y2=${bottom} stroke="currentColor" stroke-dasharray="4 3" />
        <text x=${x(capacity)} y="10" text-anchor="middle">capacity: ${capacity} %</text>`}
    </svg>
    <figcaption class="legend">
      <span class="key"><span class="swatch tick c-bad" aria-hidden="true" />Share missed, likely for lack of pods</span>
      <span class="key"><span class="swatch tick c-line-usage" aria-hidden="true" />Share missed for another cause</span>
      <span class="key"><span class="swatch area c-line-peak" aria-hidden="true" />Minutes at this usage</span>
    </figcaption>
  </figure>`;
}
