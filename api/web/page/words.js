// What the machine words of the API mean, in sentences for operators. Plain
// functions: they see records as the API sends them and return text.

import {autoscaler, capital, clock, count, dayAndClock, instant, percent, quantity, resourceName} from './format.js';
import {settings} from './policy.js';

// reasons gives, per reason code of a decision, a short title, what it means
// and how it should look: "good" acts on a forecast, "quiet" is as wanted,
// "warn" and "bad" want somebody's attention.
const reasons = {
  FloorRaised: {title: 'Floor raised', look: 'good', text: 'The forecast needs more pods than at the previous decision, so this decision has a higher floor.'},
  FloorLowered: {title: 'Floor lowered', look: 'good', text: 'The forecast needs fewer pods than at the previous decision, so this decision has a lower floor.'},
  FloorKept: {title: 'Floor kept', look: 'good', text: 'This decision has the same floor as the previous one.'},
  FloorAnnounced: {title: 'Scheduled floor', look: 'good', text: 'There is no floor from a forecast, but the ScalingPolicy schedules one for this time, in its list announced.'},
  FloorReleased: {title: 'Floor ended', look: 'quiet', text: 'The last decision has expired, because no run renewed it. Your own minReplicas applies. Check why runs have stopped.'},
  NoRoom: {title: 'No room', look: 'warn', text: 'The floor is limited, because the nodes, a ResourceQuota or the maxAddedCores of its entry in the Helm value defaults leave no room for more pods.'},
  OverBudget: {title: 'Over budget', look: 'warn', text: 'The floor is limited, because the forecast needs more pods than the budget pays for. Your autoscaler still adds pods as the load rises.'},
  NeverNeeded: {title: 'Far above past need', look: 'quiet', text: 'The floor is limited to 1.5 times the most pods that the workload has ever needed, although the forecast is higher.'},
  TrafficCollapsed: {title: 'Traffic collapsed', look: 'warn', text: 'Usage has suddenly fallen below half of the lowest seen at this time of day. The floor stays for up to two hours, because users may all return at once.'},
  WorseOff: {title: 'Floors did not help', look: 'quiet', text: 'Within the last seven days, the workload did worse with floors than its autoscaler would have done alone: it had over ten more bad minutes, or a week had a higher total cost, or two or more days used a fifth more replica-hours and prevented hardly any bad minute. Your own minReplicas applies for up to a week or, if the pods are capped, until their limit or the budget changes.'},
  NotManaged: {title: 'Off or paused', look: 'quiet', text: 'The mode is Off, or the workload is paused. self-scaling computes no floors, and your autoscaler works alone.'},
  InvalidPolicy: {title: 'Invalid policy', look: 'bad', text: 'The ScalingPolicy cannot be read or breaks a rule, so no new floor is written until you correct it. An existing floor stays until it expires.'},
  InsufficientData: {title: 'Too little history', look: 'quiet', text: 'A forecast needs a day of usage, of which at least half was measured. Your own minReplicas applies until then.'},
  StaleSamples: {title: 'No recent usage', look: 'warn', text: 'No usage has arrived for over a day, or none ever has. Your own minReplicas applies. Check Prometheus or metrics-server with selfscale doctor.'},
  NoRequests: {title: 'No CPU request', look: 'warn', text: 'The pods have no CPU request, so usage cannot be turned into a number of pods. Set resources.requests on the containers. A memory request counts only with a memory target.'},
  NoLoad: {title: 'Arrival rate unknown', look: 'warn', text: 'The workload scales on a queue, or its ScalingPolicy sets load, but the rate at which work arrives is unknown. Set load and loadPerPod, and check that Prometheus answers the query.'},
  NoForecast: {title: 'No forecast', look: 'warn', text: 'No forecast covers the time until the next run. Your own minReplicas applies.'},
  InvalidForecast: {title: 'Invalid forecast', look: 'bad', text: 'The forecast was discarded, because it was incomplete, negative or not a number. Your own minReplicas applies.'},
  ForecastOutOfRange: {title: 'Forecast too high', look: 'warn', text: 'The forecast was discarded, because it is over three times the highest usage ever measured. Your own minReplicas applies.'},
  TargetNotScalable: {title: 'Cannot be scaled', look: 'warn', text: 'The workload cannot be scaled, or something else controls its replicas, such as a second autoscaler. It gets no floor.'},
  NoAutoscaler: {title: 'No autoscaler', look: 'warn', text: 'The workload has no HPA or KEDA ScaledObject to put a floor on. Create one, or set createHPA in its ScalingPolicy.'},
  CoolingDown: {title: 'Cooling down', look: 'quiet', text: 'The previous floor stays, because it was set too recently to change. By default, this only delays lowering a floor, for ten minutes.'},
  BudgetExhausted: {title: 'Change postponed', look: 'quiet', text: 'The previous floor stays until the next run, because this run has changed as many floors as its profile allows. By default, there is no such limit. This is not the cost budget.'},
  NothingToGain: {title: 'Nothing to gain', look: 'quiet', text: 'In a simulation of the last week, the autoscaler alone did as well, or the floors that would have helped cost more than the budget. Your own minReplicas applies. The nightly tuning checks this again.'},
  PluginError: {title: 'Plugin failed', look: 'bad', text: 'A plugin failed while the floor was computed. Your own minReplicas applies. The message of the decision has the error.'},
};

// troubles are the causes for attention that are not the reason of a decision.
const troubles = {
  FloorNotWritten: {title: 'Floor not written', look: 'warn', text: 'The floor is not on the autoscaler.'},
  StillLowered: {title: 'Still lowered', look: 'warn', text: 'The autoscaler still has an off-peak minimum, although the mode is not Auto. selfscale release --all restores your own minReplicas.'},
  MaxReplicasTooLow: {title: 'Max too low', look: 'warn', text: 'The forecast of the next day needs more pods than maxReplicas allows.'},
  BudgetLimited: {title: 'Limited by budget', look: 'warn', text: 'The budget has limited the floors.'},
};

export function reason(code) {
  return reasons[code] ?? troubles[code] ?? {title: code ? code.replace(/([a-z])([A-Z])/g, '$1 $2') : 'No decision yet', look: 'quiet', text: ''};
}

// shortage warns that maxReplicas will be too low, or is empty.
export function shortage(c, zone) {
  const s = c.mode !== 'Off' && c.decision?.shortage;
  return s ? `Your maxReplicas of ${s.allowed} is too low from ${dayAndClock(instant(s.from), zone)}${zone === 'utc' ? ' UTC' : ''}: the forecast needs up to ${s.replicas} pods.` : '';
}

// overBudget says that the budget limits the floors and what a larger one would buy, or is empty.
export const overBudget = c => (c.mode !== 'Off' && c.decision?.budget?.message) || '';

// budget is the budget of a policy, in percent.
export const budget = p => p.budget || 50;

// fault says why a component needs attention.
export const fault = c => c.hindrance || (c.attention === 'FloorNotWritten' && 'The floor is not on the autoscaler: a write was refused, or something has reset it.') || (c.policyError ? `The ScalingPolicy is not valid: ${c.policyError}` : shortage(c, 'utc') || overBudget(c) || reason(c.decision?.reason).text);

export const reasonCodes = Object.keys(reasons);

// clamps names the limits of the arithmetic.
const clamps = {
  MinReplicas: 'Raised to your minReplicas',
  MaxReplicas: 'Limited by maxReplicas',
  MaxStep: 'Limited by maxStep',
  Hold: 'Held by the setting hold',
  Released: 'Your own minReplicas applies',
  Kept: 'The previous floor stays',
  Announced: 'Scheduled floor',
  ScaleUp: 'Raised early for your scale-up policies',
  Capacity: 'Limited by the room for pods',
  NeverNeeded: 'Limited by the highest past need',
  CostBudget: 'Limited by your budget',
  ClassicCap: 'Limited by the classic formula',
};

// modes gives the sentence about each mode, as in "Off: it neither forecasts nor decides."
export const modes = Object.fromEntries([...settings.mode.matchAll(/(\w+): ([^.]+\.)/g)].map(([, mode, text]) => [mode, capital(text)]));

export const phaseLook = {
  Pending: 'quiet', Running: 'busy', Succeeded: 'good', Failed: 'bad', Stopped: 'warn', Omitted: 'quiet',
};

// planned says which floors a decision plans until the next one.
export function planned(d) {
  const own = (d.moves ?? []).filter(m => instant(m.from) - instant(d.time) < 15 * 60e3);
  const least = Math.min(d.minReplicas, ...own.map(m => m.minReplicas));
  return least === d.minReplicas ? String(least) : `${least}–${d.minReplicas}`;
}

// floor is the present floor of a component, as the last step of an explanation.
export function floor(c, zone) {
  const without = c.paused ? 'This workload is paused, so your autoscaler works alone.'
    : c.mode === 'Off' ? 'The mode is Off, so self-scaling computes no floors and your autoscaler works alone.' : 'No floor has been computed yet. The next run computes one.';
  return {kind: 'present', title: c.mode === 'Shadow' && !c.scalingEvent ? 'Floor would be' : 'Floor now', replicas: c.floor, text: remedy(c) || inZone(c.floorWhy ?? without, c, zone)};
}

// remedy says what a workload lacks to get any floor, or is empty.
export const remedy = c => (c.floorWhy && ['NoRequests', 'NoAutoscaler'].includes(c.decision.reason) ? reason(c.decision.reason).text : '');

// inZone writes the times of a sentence of the server in the reader's time zone. One without a date is of the day of the newest decision.
export const inZone = (text, c, zone) => text.replace(/(?:(\d{4}-\d\d-\d\d) )?(\d\d:\d\d) UTC/g, (whole, date, time) => {
  const at = instant(`${date ?? c.decision?.time.slice(0, 10)}T${time}:00Z`);
  if (!at) return whole;
  return date ? dayAndClock(at, zone) : clock(at, zone);
});

const floorField = c => (c.autoscaler.startsWith('ScaledObject/') ? 'minReplicaCount' : 'minReplicas');

// holder says where the floor of a component is.
export function holder(c) {
  if (c.mode === 'Shadow' && !c.scalingEvent) return 'Your autoscaler keeps its own minReplicas until you switch to Auto.';
  return c.autoscaler ? `The floor is the ${floorField(c)} that ${autoscaler(c.autoscaler)} has now. It can still scale above that.` : 'This workload has no autoscaler.';
}

const statistic = {peak: 'peak', mean: 'mean'};

// forecasters says what the names of forecasters mean.
const forecasters = {
  SeasonalNaive: 'yesterday\'s usage', Bank: 'statistical models', Network: 'a neural network', Hedge: 'several models combined',
};
export const forecaster = name => forecasters[name] ?? name;

// expectation says what a quantile of a forecast means.
const expectation = (level, usage) => (level === 0.5 ? `is expected to reach ${usage}` : `stays below ${usage} with a probability of ${Math.round(level * 100)} %`);

// part says which part of a quarter of an hour counts, if not all of it does.
const part = (x, d, at) => (!x.bucketLevel ? '' : instant(x.bucket) < instant(d.from) ? ` Only the time from ${at(d.from)} on counts.` : ` Only the time until ${at(d.to)} counts.`);

// origin says where a share of the request comes from; nothing where nobody has
// set it.
function origin(from) {
  if (!from || from === 'default' || from === 'formula') return '';
  if (from === 'headroom of the target') return ', as inferred from the CPU target';
  if (from === 'CPU limit') return ', which is its CPU limit';
  return from === 'policy' ? ', as set in the ScalingPolicy' : `, as set in ${autoscaler(from)}`;
}

// explain retells a decision step by step: what was forecast, what that asks
// for, each limit in order, and what came of it. Each step has a kind, a title
// and a text, and, where it has one, the number of replicas it leads to. The mode and
// the live floor are the present ones of the component, if this is its newest decision.
export function explain(d, zone, mode, live) {
  const steps = [];
  const demands = d.demands ?? [];
  const at = t => clock(instant(t), zone);
  steps.push({
    kind: 'window',
    title: 'Time to cover',
    text: d.from && d.to
      ? `The floor covers ${at(d.from)} to ${at(d.to)}: the time until the next run, plus the time that a new pod needs to become Ready.`
      : 'This decision used no forecast.',
  });
  let most = -1;
  demands.forEach((x, i) => { if (most < 0 || x.replicas > demands[most].replicas) most = i; });
  demands.forEach((x, i) => {
    const usage = quantity(x.resource, x.usage);
    const expected = expectation(x.level, quantity(x.resource, x.forecast ?? x.usage));
    const covered = `${part(x, d, at)}${x.forecast ? ` This floor covers ${usage} of that.` : ''}`;
    if (x.resource === 'custom') {
      const each = quantity(x.resource, x.request);
      steps.push({
        kind: 'demand', resource: x.resource, decisive: i === most, title: `${x.metric}, ${statistic[x.statistic] ?? x.statistic}`,
        text: `The forecast is highest around ${at(x.bucket)}, when the metric ${expected}.${covered} Each pod should handle ${each}.`,
        sum: `${usage} / ${each}, rounded up`, replicas: x.replicas,
      });
      return;
    }
    const share = (x.utilization === 1 ? 'may use all of it' : `should use ${percent(x.utilization, 3)} of it`) + origin(x.utilizationFrom);
    const sum = d.formula && d.formula !== 'quantile'
      ? `by the ${d.formula} formula`
      : `${usage} / (${quantity(x.resource, x.request)} × ${percent(x.utilization, 3)}), rounded up`;
    steps.push({
      kind: 'demand', resource: x.resource, decisive: i === most,
      title: `${capital(resourceName(x.resource))}, ${statistic[x.statistic] ?? x.statistic} usage`,
      text: `The forecast is highest around ${at(x.bucket)}, when usage ${expected}.${covered} Each pod requests ${quantity(x.resource, x.request)}, and ${share}.`,
      sum, replicas: x.replicas,
    });
  });
  if (demands.length > 1) {
    const x = demands[most];
    steps.push({
      kind: 'largest', title: 'The highest number counts',
      text: `The ${x.statistic} of ${x.metric ?? resourceName(x.resource)} needs the most pods.`, replicas: x.replicas,
    });
  }
  for (const c of d.clamps ?? []) {
    steps.push({
      kind: 'clamp', title: clamps[c.name] ?? c.name,
      text: c.message ? `Because ${c.message}.` : '', before: c.before, replicas: c.after,
    });
  }
  if (demands.length && !(d.clamps ?? []).length) {
    steps.push({kind: 'unlimited', title: 'No limit applied', text: `This number is within your minReplicas (${d.policy?.minReplicas}) and maxReplicas (${d.policy?.maxReplicas}).`});
  }
  steps.push({
    kind: 'outcome', title: reason(d.reason).title, replicas: d.minReplicas,
    text: outcome(d, at, mode),
  });
  if (d.offPeak) steps.push({kind: 'live', title: 'Off-peak minimum', text: `In this decision, ${d.offPeak.message}.`, replicas: d.offPeak.minReplicas});
  if (d.live && mode !== 'Off') steps.push(liveStep(d.live, live, d.policy?.minReplicas));
  return steps;
}

// liveStep explains the terms of live floors and, if it is known, the present one.
function liveStep(terms, live, own) {
  let text = `Each minute, the controller also computes a floor of up to ${count(terms.maxReplicas, 'replica')} from the latest usage. The higher of the two floors applies.`
    + ` It adds each pod that lowers the risk of a bad minute by at least 1 in ${Math.round(terms.price).toLocaleString('en')}.`;
  if (live?.replicas) text += ` It is ${live.replicas} now. When it was set, ${live.message}.`;
  else if (live && terms.maxReplicas <= own) text += ' There is none now: it may not rise above your own minReplicas.';
  else if (live) text += ` There is none now: ${live.message ?? 'the latest usage needs no more than your own minReplicas'}.`;
  return {kind: 'live', title: 'Real-time floor', text, replicas: live?.replicas || undefined};
}

// forecastReasons are those of decisions that act on a forecast or an announcement.
const forecastReasons = ['FloorRaised', 'FloorLowered', 'FloorKept', 'FloorAnnounced'];

function outcome(d, at, mode) {
  const floor = count(d.minReplicas, 'replica');
  const acts = forecastReasons.includes(d.reason);
  if (d.applied && acts && mode && mode !== 'Auto') {
    return `A floor of ${floor} was written to the autoscaler. It ended when the mode became ${mode}.`;
  }
  if (d.applied && acts && d.moves?.length > 1) {
    const moves = d.moves.map(m => `${m.minReplicas} from ${at(m.from)}`).join(', ');
    return `These floors were planned, and each is written when it is due: ${moves}. They expire at ${at(d.expires)} unless a run renews them.`;
  }
  if (d.applied && acts) {
    return `A floor of ${floor} was written to the autoscaler.${instant(d.expires) ? ` It expires at ${at(d.expires)} unless a run renews it.` : ''}`;
  }
  if (acts && d.policy?.mode === 'Shadow') return `The floor would be up to ${floor}. It was not written, because the mode was Shadow.`;
  return `${reason(d.reason).text} ${d.applied ? 'This decision was applied to the autoscaler.' : 'Nothing was written to the autoscaler.'}`.trim();
}

// protections are the prices that have a name.
export const protections = {
  economy: 'Economy: fewer pods, more bad minutes',
  balanced: 'Balanced: between economy and strict',
  strict: 'Strict: more pods, fewer bad minutes',
};

// protection says what a bad minute is worth.
export const protection = p => protections[p || 'balanced']?.split(':')[0] ?? `${p}, where balanced is 30`;

// acceptable reports whether there is advice that self-scaling can follow by itself.
export const acceptable = c => Boolean(c.decision?.advice) && /^HorizontalPodAutoscaler\//.test(c.autoscaler);

// nextFloor says how many replicas are announced, and for when.
export function nextFloor(n, zone) {
  const amount = n.times ? `${n.times} times the forecast` : count(n.minReplicas, 'replica');
  return `at least ${amount}, ${dayAndClock(instant(n.start), zone)} to ${clock(instant(n.end), zone)}`;
}

// confirmAuto says what switching to Auto means, for one component or for many.
export function confirmAuto(components, many) {
  const one = many ? null : components[0];
  const points = [];
  if (one && !one.autoscaler) {
    points.push('This workload has no autoscaler. If you set createHPA in its ScalingPolicy, self-scaling creates an HPA, and deletes it when you leave Auto.');
  } else {
    points.push(`self-scaling raises ${one ? `${floorField(one)} of ${autoscaler(one.autoscaler)}` : 'minReplicas of each autoscaler'} before the load increases. This value is the floor.`);
  }
  if (components.some(c => c.policy.tuning === 'apply')) {
    points.push('Where tuning is set to apply, it also overrides the CPU target and the scale-down stabilization window of the HPA.');
  }
  points.push(one
    ? `The floor stays between your minReplicas (${one.policy.minReplicas}) and your maxReplicas (${one.policy.maxReplicas}).`
    : 'Each floor stays between your own minReplicas and maxReplicas.');
  if (components.some(c => c.policy.offPeakMinReplicas < c.policy.minReplicas)) {
    points.push('The exception is offPeakMinReplicas: where it is set, minReplicas is lowered in quiet hours. If every part of self-scaling stops at night, it stays lowered until your next deployment.');
  }
  points.push('Above the floor, the autoscaler still adds and removes pods.');
  points.push('Your own settings are restored when you leave Auto, or when forecasts stop.');
  return points;
}
