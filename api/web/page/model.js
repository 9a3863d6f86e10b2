// The API's records, as the page uses them. This is the one place that knows
// how the API spells things; see package api for their meaning.

import * as client from './client.js';
import {componentName, instant} from './format.js';

// path is a component's place below a resource of the API, where "-" stands for
// no namespace; servicePath is a service's.
export const path = id => client.segments(id.namespace || '-', id.service, id.component);
export const servicePath = id => client.segments(id.namespace || '-', id.service);

// hash is a component's place in this page.
export const hash = id => `#/components/${path(id)}`;

// parse reads what hash wrote.
export const parse = ([namespace, service, component]) => ({namespace: namespace === '-' ? '' : namespace, service, component});

// component reads one component of v1/components. raised says that its floor
// lies above the operator's own number now; would, that it would in Auto.
export function component(raw) {
  const decision = raw.decision ?? null;
  const floor = (raw.scalingEvent ? raw.autoscalerMinReplicas : raw.floor) ?? raw.autoscalerMinReplicas ?? raw.policy.minReplicas;
  const above = decision !== null && floor > raw.policy.minReplicas;
  const applied = decision?.applied && raw.policy.mode === 'Auto';
  return {
    ...raw,
    policy: shares(raw.policy),
    key: componentName(raw.id),
    mode: raw.policy.mode,
    fixed: !raw.policyVersion,
    decision,
    floor,
    hindrance: hindrance(raw.target),
    raised: above && applied,
    would: above && raw.policy.mode === 'Shadow',
  };
}

// floorAt is the floor of a decision at an instant. The controller may change it
// between two runs.
export const floorAt = (d, at) => (d.moves ?? []).filter(m => instant(m.from) <= at).at(-1)?.minReplicas ?? d.minReplicas;

// plan returns the floors that are planned for a component from an instant on,
// as pairs of seconds and replicas. A live floor may be higher.
export function plan(c, now) {
  const d = c.decision;
  if (!d || c.mode === 'Off' || instant(d.expires) <= now * 1000) return [];
  const next = instant(c.plan?.from ?? d.expires) / 1000;
  const own = (d.moves ?? []).map(m => [instant(m.from) / 1000, m.minReplicas]).filter(([t]) => t < next);
  const later = c.plan?.minReplicas.map((n, i) => [next + i * c.plan.stepSeconds, n]) ?? [[next, floorAt(d, next * 1000)]];
  return [[now, floorAt(d, now * 1000)], ...[...own, ...later].filter(([t]) => t > now)];
}

// shares returns a policy whose percentages are shares, as forecasts have them.
function shares(policy) {
  const out = {...policy};
  for (const name of ['cpuUtilization', 'memoryUtilization', 'peakUtilization', 'quantile']) out[name] /= 100;
  return out;
}

// hindrance says in a sentence why nothing can be written for a target, "" where
// it can.
function hindrance(target) {
  if (!target) return '';
  if (target.conflict) return `This workload gets no floor: ${target.conflict}.`.replace(/\.\.$/, '.');
  if (!target.scalable) return `${target.kind ?? 'The workload'} ${target.name ?? ''} cannot be scaled${target.message ? `: ${target.message}` : ''}.`.replace(/\.\.$/, '.');
  return '';
}

// since is the start of the bucket that lies some hours before an instant. It
// stays the same for a while, so that the same is asked for again.
export function since(at, hours) {
  const bucket = 15 * 60e3;
  return new Date(Math.floor((at - hours * 3600e3) / bucket) * bucket);
}

// history turns the buckets of v1/history into columns. What was not measured
// is null, so that a line breaks there.
export function history(raw, resource) {
  const columns = {times: [], mean: [], peak: [], replicas: []};
  const add = (time, usage, replicas) => {
    columns.times.push(time);
    columns.mean.push(usage?.mean ?? null);
    columns.peak.push(usage?.max ?? null);
    columns.replicas.push(replicas ?? null);
  };
  let expected = null;
  for (const b of raw?.buckets ?? []) {
    const time = instant(b.start) / 1000;
    if (expected !== null && time > expected) add(expected);
    add(time, b[resource], b.replicas);
    expected = time + raw.stepSeconds;
  }
  return columns;
}

// quantile returns, per step of a forecast, the quantile of a level: that of the
// nearest two levels, as the server reads it.
export function quantile(forecast, rows, level) {
  const levels = forecast.levels;
  const above = levels.findIndex(l => l >= level);
  const hi = above < 0 ? levels.length - 1 : above;
  const lo = above <= 0 ? hi : hi - 1;
  const share = lo === hi ? 0 : (level - levels[lo]) / (levels[hi] - levels[lo]);
  return (rows ?? []).map(r => r[lo] + (r[hi] - r[lo]) * share);
}
