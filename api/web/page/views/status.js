// The first page: whether the installation is healthy, what needs attention, what it has cost and
// saved, which events are running or coming, and what else could be saved.

import {html, useState} from '../lib.js';
import * as address from '../address.js';
import * as format from '../format.js';
import * as model from '../model.js';
import {useGet} from '../data.js';
import {Ago, Badge, Heading, Loaded, Time} from '../ui.js';
import {Phase} from './events.js';
import {Change, measures} from './savings.js';

// The rows that fit one screen.
const fewItems = 3;
const fewNamespaces = 5;

export function Status({hasEvents}) {
  const query = useGet('summary', {rarely: 2});
  return html`<${Heading}>Status<//>
    <${Loaded} query=${query} what="The status" rows=${8}>${s => html`
      <${Health} s=${s} />
      ${s.total.workloads > 0 && html`<div class="story status-tiles">
        <${Attention} s=${s} />
        ${hasEvents && html`<${Events} />`}
        <${Opportunities} s=${s} />
      </div>
      <${Namespaces} s=${s} />`}`}<//>`;
}

function Health({s}) {
  const {samples, forecast} = s.freshness;
  return html`<section class="card health" aria-labelledby="health">
    <h2 id="health"><${Badge} look=${s.healthy ? 'good' : 'bad'}>${s.healthy ? 'No problem was found' : 'Not healthy'}<//></h2>
    <div>${s.problems.map(text => html`<p class="problem" key=${text}>${text}</p>`)}
      ${s.healthy && samples && forecast && html`<p>Usage was measured <${Ago} at=${samples} />, and floors were computed <${Ago} at=${forecast} />. A floor is the minReplicas that self-scaling sets on an autoscaler.</p>`}
      ${s.notes.map(text => html`<p key=${text}>${text}</p>`)}
      <p class="sub">Permissions, admission and CRDs were not checked: <code>selfscale doctor</code> does that.</p></div>
  </section>`;
}

const more = (items, thing) => items.length > fewItems && html`<li>and ${format.count(items.length - fewItems, `more ${thing}`)}</li>`;

function Attention({s}) {
  const n = s.total.attention;
  return html`<section><h2>Needs attention</h2>
    <p class="big">${n === 0 ? 'No workload' : html`<a class="warn-text" href=${address.write('components', {show: 'attention'})}><b class="num">${format.count(n, 'workload')}</b></a>`}</p>
    <ul>${s.attention.slice(0, fewItems).map(x => html`<li key=${x.reason}>${x.message}: <a href=${model.hash(x.example)}>${x.example.component}</a>${x.workloads > 1 && ` and ${x.workloads - 1} more`}</li>`)}
      ${more(s.attention, 'cause')}</ul></section>`;
}

function Events() {
  const query = useGet('scalingevents', {rarely: 2});
  const open = query.data?.items.filter(e => e.status.phase !== 'Ended').toSorted((a, b) => (a.status.start ?? '').localeCompare(b.status.start ?? ''));
  return html`<section><h2>Events</h2>
    ${query.error && html`<p>The events are unknown: ${query.error.message}</p>`}
    ${open && html`<p class="big">${open.length === 0 ? 'None is running or scheduled' : html`<a href="#/events"><b class="num">${open.length}</b> running or scheduled</a>`}</p>
      <ul>${open.slice(0, fewItems).map(({namespace, name, status}) => html`<li key=${`${namespace}/${name}`}>
        <a href=${`#/events/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`}>${name}</a> <${Phase} status=${status} />${' '}
        ${status.phase === 'Scheduled' ? html`from <${Time} at=${status.start} />` : status.end && html`until <${Time} at=${status.end} />`}${' '}
        ${status.total?.blocked > 0 && html`<${Badge} look="warn">${status.total.blocked} blocked<//>`}</li>`)}
        ${more(open, 'event')}</ul>`}</section>`;
}

// targets say where each kind of opportunity leads.
const targets = {
  ReadyForAuto: () => [address.write('components', {show: 'promotion'}), 'See which'],
  Tuning: o => [model.hash(o.example), `See ${o.example.component}`],
  OffPeak: () => ['#/savings', 'See which'],
};

function Opportunities({s}) {
  return html`<section><h2>What else could be saved</h2>
    ${s.opportunities.length === 0 ? html`<p class="big">Nothing is known</p><p>The nightly tuning looks for savings once a workload has a week of usage.</p>`
      : html`<ul>${s.opportunities.map(o => {
        const [href, label] = targets[o.kind](o);
        return html`<li key=${o.kind}>${o.message} <a href=${href}>${label}</a></li>`;
      })}</ul>`}</section>`;
}

function Namespaces({s}) {
  const [all, showAll] = useState(false);
  const shown = all ? s.namespaces : s.namespaces.slice(0, fewNamespaces);
  const columns = measures(s.prices).filter(m => m.value !== 'podStarts');
  const list = (x, show) => address.write('components', {namespace: x === s.total ? '' : x.namespace || '-', show});
  const row = (x, name) => html`<tr key=${name} class=${x === s.total ? 'total' : ''}>
    <th scope="row"><a href=${list(x)}>${name}</a></th>
    <td class="right num" data-label="Workloads">${x.workloads.toLocaleString('en')} <span class="sub">${x.auto.toLocaleString('en')} in Auto</span></td>
    <td class="right num" data-label="Need attention">${x.attention > 0 ? html`<a class="warn-text" href=${list(x, 'attention')}>${x.attention}</a>` : 0}</td>
    ${columns.map(m => html`<td class="right" data-label=${m.label} key=${m.value}><${Change} of=${x.savings} measure=${m} /></td>`)}</tr>`;
  const days = s.total.savings.knownDays;
  return html`<p class="lead after">${days === 0 ? 'Savings appear once a workload has had floors, which takes a day of usage.'
    : `The table compares ${format.count(days, 'day')} ${s.mode === 'Auto' ? 'in mode Auto' : 'of simulated floors in mode Shadow'} with your autoscalers alone. In a bad minute, the load is more than the Ready pods can serve.`}</p>
    <div class="card flush"><table class="list savings namespaces">
      <thead><tr><th scope="col">Namespace</th><th scope="col" class="right">Workloads</th><th scope="col" class="right">Need attention</th>
        ${columns.map(m => html`<th scope="col" class="right" key=${m.value}>${m.label}</th>`)}</tr></thead>
      <tbody>${s.namespaces.length > 1 && row(s.total, 'All namespaces')}${shown.map(x => row(x, x.namespace || 'No namespace'))}</tbody>
    </table></div>
    ${shown.length < s.namespaces.length && html`<p class="more"><button type="button" onClick=${() => showAll(true)}>Show all ${s.namespaces.length} namespaces</button></p>`}`;
}
