// ScalingEvents: the list, and one event with its check, its progress and its result.

import {html, useState} from '../lib.js';
import * as client from '../client.js';
import * as format from '../format.js';
import {hash} from '../model.js';
import {useWrite, useGet, useQuery, useServer} from '../data.js';
import {Badge, Dialog, Empty, Fact, Heading, Loaded, Missing, Progress, Time, toast} from '../ui.js';
import {Causes, Plan, Totals, Verdict, added} from './plan.js';

const phases = {
  Scheduled: ['quiet', 'Scheduled'], RampingUp: ['busy', 'Ramping up'], Active: ['good', 'Active'],
  RampingDown: ['busy', 'Ramping down'], Ended: ['quiet', 'Ended'], Invalid: ['bad', 'Invalid'],
};

const running = status => status.phase === 'RampingUp' || status.phase === 'Active';

// Phase looks good only if nothing is known to be wrong.
export function Phase({status}) {
  const [look, name] = phases[status.phase] ?? ['quiet', 'Not checked yet'];
  const troubled = status.total?.blocked > 0 || !status.total?.workloads || status.warnings;
  return html`<${Badge} look=${running(status) && troubled ? 'warn' : look}>${name}<//>`;
}

// progress says how far an event is, without repeating its verdict.
function progress(status) {
  const t = status.total;
  if (!status.verdict) return format.capital(status.message);
  if (running(status)) return `${t.ready} of ${t.planned} planned pods are Ready. ${t.held ?? 0} of ${format.count(t.workloads, 'workload')} ${t.workloads === 1 ? 'is' : 'are'} held.`;
  return status.phase === 'Scheduled' ? 'The check is repeated until the event is over.' : status.message;
}

function Pods({status, name}) {
  const t = status.total;
  if (!t?.planned) return html`<span class="unknown">${format.unknown}</span>`;
  if (running(status)) return html`<${Progress} done=${t.ready} total=${t.planned} label=${`Ready pods of ${name}`} unit="Ready" />`;
  return html`<span class="num">from ${t.before} to ${t.planned}</span>`;
}

export function Events() {
  const server = useServer();
  const [planning, plan] = useState(false);
  const query = useGet('scalingevents');
  const order = events => events.toSorted((a, b) => (a.status.phase === 'Ended') - (b.status.phase === 'Ended') || (a.status.start ?? '').localeCompare(b.status.start ?? ''));
  return html`
    <${Heading} actions=${(server.write || server.writeNamespaces.length > 0) && html`<button type="button" class="primary" onClick=${() => plan(true)}>Plan an event</button>`}>Scaling events<//>
    <p class="lead">A ScalingEvent raises the floors (minReplicas) of many workloads for a limited time, such as for a sale, a load test or an incident.</p>
    ${planning && html`<${Plan} namespace=${server.write ? '' : server.writeNamespaces[0]} close=${() => plan(false)} />`}
    <${Loaded} query=${query} what="The events" rows=${4}>${({items: events}) => (events.length === 0
      ? html`<div class="card"><${Empty} title="No event is planned">Before you create an event, a check shows the pods that it adds and the workloads that cannot get them.<//></div>`
      : html`<div class="card flush"><table class="list events">
        <thead><tr><th scope="col">Event</th><th scope="col">Phase</th><th scope="col">Start</th><th scope="col">Size</th><th scope="col">Pods</th><th scope="col">Workloads</th></tr></thead>
        <tbody>${order(events).map(({namespace, name, status}) => html`<tr key=${`${namespace}/${name}`}>
          <th scope="row"><a href=${`#/events/${client.segments(namespace, name)}`}>${name}</a><span class="sub">${namespace}</span>
            ${(status.phase === 'Invalid' ? [format.capital(status.message)] : status.warnings)?.map(text => html`<span class="event-warning" key=${text}>Warning: ${text}</span>`)}</th>
          <td data-label="Phase"><${Phase} status=${status} /></td>
          <td data-label="Start"><${Time} at=${status.start} /></td>
          <td data-label="Size">${status.amount ?? format.unknown}</td>
          <td data-label="Pods"><${Pods} status=${status} name=${name} /></td>
          <td data-label="Workloads"><span class="num">${status.total?.workloads ?? format.unknown}</span>${' '}
            ${status.total?.blocked > 0 && html`<${Badge} look="warn">${status.total.blocked} blocked<//>`}</td></tr>`)}</tbody>
      </table></div>`)}<//>`;
}

export function Event({namespace, name}) {
  const path = client.segments(namespace, name);
  // The list has an event of the installation's namespace as far as it concerns the reader's namespaces.
  const query = useQuery(`event ${path}`, async signal => {
    const {body} = await client.get(client.query('scalingevents', {name, workloads: true}), {signal});
    return {event: body.items.find(e => e.namespace === namespace)};
  });
  if (query.data && !query.data.event) return html`<${Missing} title="There is no such event" to="events">It may have been deleted.<//>`;
  const status = query.data?.event.status;
  return html`
    <${Heading} name=${name} actions=${status && html`<${Delete} namespace=${namespace} name=${name} path=${path} status=${status} />`}>${name} <span class="sub">${namespace}</span><//>
    <${Loaded} query=${query} what="The event" rows=${6}>${() => html`
      <p class="lead"><${Phase} status=${status} /> ${progress(status)}</p>
      <${Verdict} status=${status} />
      ${status.total && html`
        <${Totals} status=${status} ready=${running(status)} />
        <dl class="facts card"><${Fact} name="Size">${status.amount}<//><${Fact} name="Floors rise from"><${Time} at=${status.rampStart} /><//>
          <${Fact} name="Start"><${Time} at=${status.start} /><//><${Fact} name="End"><${Time} at=${status.end} /><//></dl>
        ${status.causes && html`<section class="card" aria-labelledby="obstacles"><h2 id="obstacles">Obstacles</h2><${Causes} status=${status} /></section>`}
        ${status.workloads && html`<${Workloads} status=${status} />`}`}`}<//>`;
}

// fewWorkloads is the number of rows before the reader asks for all.
const fewWorkloads = 20;

function Workloads({status}) {
  const [all, showAll] = useState(false);
  const sorted = status.workloads.toSorted((a, b) => Boolean(b.obstacles) - Boolean(a.obstacles));
  const shown = all ? sorted : sorted.slice(0, fewWorkloads);
  const columns = [
    [status.phase === 'Scheduled' ? 'Pods now' : 'Pods before', w => w.before], ['Pods wanted', w => w.asked], ['Floor', w => w.floor ?? 'none'],
    running(status) ? ['minReplicas now', w => w.minReplicas ?? format.unknown] : ['Pods planned', w => w.planned],
    running(status) && ['Pods Ready', w => w.ready], ['Added requests', added],
    status.total.observedTimes && ['Peak load', w => (w.observedTimes ? `${w.observedTimes.toFixed(1)} times the forecast` : format.unknown)],
  ].filter(Boolean);
  return html`<div class="card flush"><table class="list">
    <thead><tr><th scope="col">Workload</th>${columns.map(([label]) => html`<th scope="col" class="right" key=${label}>${label}</th>`)}</tr></thead>
    <tbody>${shown.map(w => html`<tr key=${`${w.namespace}/${w.service}/${w.component}`}>
      <th scope="row"><a href=${hash(w)}>${w.service}/${w.component}</a>${' '}
        ${w.obstacles && html`<${Badge} look="warn">${[...new Set(w.obstacles.map(o => o.reason))].join(', ')}<//>`}<span class="sub">${w.namespace}</span></th>
      ${columns.map(([label, value]) => html`<td class="right num" data-label=${label} key=${label}>${value(w)}</td>`)}</tr>`)}</tbody>
  </table></div>
  ${shown.length < sorted.length && html`<button type="button" onClick=${() => showAll(true)}>Show all ${sorted.length} workloads</button>`}`;
}

function Delete({namespace, name, path, status}) {
  const write = useWrite(namespace);
  const [asked, ask] = useState(null);
  if (!write) return null;
  const confirm = async () => {
    ask({busy: true});
    try {
      await client.change('DELETE', `scalingevents/${path}`);
      toast(`Deleted the event ${name}.`);
      location.hash = '#/events';
    } catch (error) {
      ask({error});
    }
  };
  return html`<button type="button" onClick=${() => ask({})}>${running(status) ? 'End now' : 'Delete'}</button>
    ${asked && html`<${Dialog} title=${`Delete the event ${name}?`} confirm="Delete" busy=${asked.busy} error=${asked.error} onConfirm=${confirm} onCancel=${() => ask(null)}>
      <p>Its floors end within seconds, without a ramp. The autoscalers then remove the pods that the load does not need. If the event comes from Git, delete it there.</p>
    <//>`}`;
}
