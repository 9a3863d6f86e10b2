// What the machine words of the API mean, in sentences for operators. Plain
// functions: they see records as the API sends them and return text.

import {autoscaler, capital, clock, count, dayAndClock, instant, percent, quantity, resourceName} from './format.js';
import {settings} from './policy.js';

// reasons gives, per reason code of a decision, a short title, what it means
// and how it should look: "good" acts on a forecast, "quiet" is as wanted,
// "warn" and "bad" want somebody's attention.
const reasons = {
  FloorRaised: {title: 'Rise planned', look: 'good', text: 'The forecast asks for more replicas than were planned before.'},
  FloorLowered: {title: 'Fall planned', look: 'good', text: 'The forecast asks for fewer replicas than were planned before.'},
  FloorKept: {title: 'No change', look: 'good', text: 'The forecast asks for what was planned before.'},
  FloorAnnounced: {title: 'Floor announced', look: 'good', text: 'There is no forecast to act on, but somebody has announced a floor for this time.'},
  FloorReleased: {title: 'Floor released', look: 'quiet', text: 'There is no forecast to act on: your own minReplicas holds.'},
  NoRoom: {title: 'No room', look: 'warn', text: 'The cluster, a quota of the namespace or the ceiling of its group has no room for the whole floor. It is limited, so that it does not push others out.'},
  OverBudget: {title: 'Over budget', look: 'warn', text: 'The forecast asks for more pods than the budget of the policy pays for, so the floor is limited. Your autoscaler still adds pods as the load rises.'},
  NeverNeeded: {title: 'Far above any need', look: 'quiet', text: 'The forecast asks for far more than the component has ever needed. The floor is limited.'},
  TrafficCollapsed: {title: 'Traffic collapsed', look: 'warn', text: 'The usage has suddenly fallen far below all that was ever seen at this time of the day. The floor stays for up to two hours, because the users may come back at once.'},
  WorseOff: {title: 'Worse off', look: 'quiet', text: 'With floors, the component was worse off for a week than with its autoscaler alone. Your own minReplicas holds.'},
  NotManaged: {title: 'Off', look: 'quiet', text: 'The mode is Off: nothing is forecast, decided or written.'},
  InvalidPolicy: {title: 'Policy cannot be used', look: 'bad', text: 'Your policy cannot be read or breaks a rule, so nothing is written. A floor that was set before stays until it expires.'},
  InsufficientData: {title: 'Still learning', look: 'quiet', text: 'There is too little history to forecast from. Your own minReplicas holds until there is.'},
  StaleSamples: {title: 'Samples too old', look: 'warn', text: 'The newest measurement is too old to forecast from. Your own minReplicas holds.'},
  NoRequests: {title: 'No requests', look: 'warn', text: 'The pods request neither CPU nor memory with a forecast, so there is nothing to divide by. Set requests to get a floor.'},
  NoLoad: {title: 'Load unknown', look: 'warn', text: 'The component scales on a queue or names a load, and the work that arrives is not known. Set load and loadPerPod in its ScalingPolicy.'},
  NoForecast: {title: 'No forecast', look: 'warn', text: 'No forecaster had an answer for the window of this decision. Your own minReplicas holds.'},
  InvalidForecast: {title: 'Forecast invalid', look: 'bad', text: 'The forecast was not a usable number and was thrown away. Your own minReplicas holds.'},
  ForecastOutOfRange: {title: 'Forecast out of range', look: 'warn', text: 'The forecast lies far outside of everything ever measured and is not believed. Your own minReplicas holds.'},
  TargetNotScalable: {title: 'Cannot be scaled', look: 'warn', text: 'The target cannot be scaled, or somebody else owns it. Nothing is written.'},
  NoAutoscaler: {title: 'No autoscaler', look: 'warn', text: 'The workload has no autoscaler whose floor could be raised. Make a HorizontalPodAutoscaler for it, or set createHPA in its ScalingPolicy.'},
  CoolingDown: {title: 'Cooling down', look: 'quiet', text: 'The floor changed too recently to change again.'},
  BudgetExhausted: {title: 'Waiting its turn', look: 'quiet', text: 'This run had already changed as many floors as it may. The next run decides again.'},
  NothingToGain: {title: 'No floor needed', look: 'quiet', text: 'A replay of the last week shows that the autoscaler alone does as well. Your own minReplicas holds.'},
  PluginError: {title: 'Plugin failed', look: 'bad', text: 'A plugin broke. The floor stays or goes back to your own minReplicas; the run\'s log says more.'},
};

export function reason(code) {
  return reasons[code] ?? {title: code ? code.replace(/([a-z])([A-Z])/g, '$1 $2') : 'None yet', look: 'quiet', text: ''};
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
export const fault = c => c.hindrance || (c.policyError ? `The settings cannot be used: ${c.policyError}` : shortage(c, 'utc') || overBudget(c) || reason(c.decision?.reason).text);

export const reasonCodes = Object.keys(reasons);

// clamps names the limits of the arithmetic.
const clamps = {
  MinReplicas: 'Your minReplicas',
  MaxReplicas: 'Your maxReplicas',
  MaxStep: 'Largest rise at once',
  Hold: 'Hold',
  Released: 'Given back',
  Kept: 'Kept',
  Announced: 'Announced',
  Capacity: 'Room for more pods',
  NeverNeeded: 'The most ever needed',
  CostBudget: 'Your budget',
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
  const without = c.paused ? 'The service is paused: your autoscaler works alone.' : c.mode === 'Off' ? reasons.NotManaged.text : 'No decision yet: the next run makes one.';
  const why = c.floorWhy?.replace(/(\d\d:\d\d) UTC/g, (_, time) => clock(instant(`${c.decision.time.slice(0, 10)}T${time}:00Z`), zone));
  const fault = c.floorWhy && ['NoRequests', 'NoAutoscaler'].includes(c.decision.reason) ? reason(c.decision.reason).text : null;
  return {kind: 'present', title: c.mode === 'Shadow' ? 'Floor it would set' : 'Floor now', replicas: c.floor, text: fault ?? why ?? without};
}

// holder says where the floor of a component is.
export function holder(c) {
  if (c.mode === 'Shadow') return 'The mode is Shadow, so nothing is written.';
  return c.autoscaler ? `This is the least number of replicas that ${autoscaler(c.autoscaler)} has now.` : 'There is no autoscaler.';
}

const statistic = {peak: 'peak', mean: 'mean'};

// forecasters says what the names of forecasters mean.
const forecasters = {
  SeasonalNaive: 'yesterday\'s usage', Bank: 'the best of several simple methods', Network: 'a small neural network', Hedge: 'a mixture of forecasts',
};
export const forecaster = name => forecasters[name] ?? name;

// certainty says how sure it is that a forecast is enough.
const certainty = level => (level === 0.5 ? 'is expected to reach' : 'stays below');
const inCases = level => (level === 0.5 ? '' : ` in ${Math.round(level * 100)} of 100 cases`);

// part says which part of a quarter of an hour counts, if not all of it does.
const part = (x, d, at) => (!x.bucketLevel ? '' : instant(x.bucket) < instant(d.from) ? ` Only the time from ${at(d.from)} on counts.` : ` Only the time until ${at(d.to)} counts.`);

// origin says where a share of the request comes from; nothing where nobody has
// set it.
function origin(from) {
  if (!from || from === 'default' || from === 'formula') return '';
  if (from === 'headroom of the target' || from === 'CPU limit') return `, judging by the ${from}`;
  return from === 'policy' ? ', as your policy says' : `, as ${autoscaler(from)} wants`;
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
    title: 'What must be served',
    text: d.from && d.to
      ? `Everything between ${at(d.from)} and ${at(d.to)}: until the next decision, and as long as a pod started then needs to be Ready.`
      : 'No window was looked at.',
  });
  let most = -1;
  demands.forEach((x, i) => { if (most < 0 || x.replicas > demands[most].replicas) most = i; });
  demands.forEach((x, i) => {
    const usage = quantity(x.resource, x.usage);
    if (x.resource === 'custom') {
      const each = quantity(x.resource, x.request);
      steps.push({
        kind: 'demand', resource: x.resource, decisive: i === most, title: `${x.metric}, ${statistic[x.statistic] ?? x.statistic}`,
        text: `At its highest, around ${at(x.bucket)}, it ${certainty(x.level)} ${usage}${inCases(x.level)}.${part(x, d, at)} The autoscaler wants ${each} for each pod.`,
        sum: `${usage} / ${each}, rounded up`, replicas: x.replicas,
      });
      return;
    }
    const share = (x.utilization === 1 ? 'all of it may be used' : `${percent(x.utilization, 3)} of it should be used`) + origin(x.utilizationFrom);
    const sum = d.formula && d.formula !== 'quantile'
      ? `by the ${d.formula} formula`
      : `${usage} / (${quantity(x.resource, x.request)} × ${percent(x.utilization, 3)}), rounded up`;
    steps.push({
      kind: 'demand', resource: x.resource, decisive: i === most,
      title: `${capital(resourceName(x.resource))}, ${statistic[x.statistic] ?? x.statistic} usage`,
      text: `At its highest, around ${at(x.bucket)}, it ${certainty(x.level)} ${usage}${inCases(x.level)}.${part(x, d, at)} One pod requests ${quantity(x.resource, x.request)}, and ${share}.`,
      sum, replicas: x.replicas,
    });
  });
  if (demands.length > 1) {
    const x = demands[most];
    steps.push({
      kind: 'largest', title: 'The largest counts',
      text: `${x.metric ?? capital(resourceName(x.resource))} by its ${x.statistic} asks for most.`, replicas: x.replicas,
    });
  }
  for (const c of d.clamps ?? []) {
    steps.push({
      kind: 'clamp', title: clamps[c.name] ?? c.name,
      text: c.message ? `Because ${c.message}.` : '', before: c.before, replicas: c.after,
    });
  }
  if (demands.length && !(d.clamps ?? []).length) {
    steps.push({kind: 'unlimited', title: 'No limit applied', text: `Your bounds (${d.policy?.minReplicas}–${d.policy?.maxReplicas}) leave this number as it is.`});
  }
  steps.push({
    kind: 'outcome', title: reason(d.reason).title, replicas: d.minReplicas,
    text: outcome(d, at, mode),
  });
  if (d.live && mode !== 'Off') steps.push(liveStep(d.live, live));
  return steps;
}

// liveStep explains the terms of live floors and, if it is known, the present one.
function liveStep(terms, live) {
  let text = `Each minute, the controller computes a live floor of up to ${terms.maxReplicas} from the newest usage, and the higher floor applies.`
    + ` It adds a pod if that lowers the risk of a bad minute by at least 1 in ${terms.price}.`;
  if (live?.replicas) text += ` It is ${live.replicas} now: ${live.message}.`;
  else if (live) text += ` There is none now: ${live.message ?? 'no reading asks for more than your own minReplicas'}.`;
  return {kind: 'live', title: 'Live floor', text, replicas: live?.replicas || undefined};
}

// forecastReasons are those of decisions that act on a forecast or an announcement.
const forecastReasons = ['FloorRaised', 'FloorLowered', 'FloorKept', 'FloorAnnounced'];

function outcome(d, at, mode) {
  const floor = count(d.minReplicas, 'replica');
  const acts = forecastReasons.includes(d.reason);
  if (d.applied && acts && mode && mode !== 'Auto') {
    return `A floor of ${floor} was written to the cluster. It ended when the mode became ${mode}.`;
  }
  if (d.applied && acts && d.moves?.length > 1) {
    const moves = d.moves.map(m => `${m.minReplicas} from ${at(m.from)}`).join(', ');
    return `The plan was written to the cluster: ${moves}. It expires at ${at(d.expires)} unless renewed.`;
  }
  if (d.applied && acts) {
    return `A floor of ${floor} was written to the cluster. It holds${instant(d.expires) ? ` until ${at(d.expires)}, when it expires unless renewed` : ''}.`;
  }
  if (acts && d.policy?.mode === 'Shadow') return `Shadow: the plan has up to ${floor}. Nothing was written.`;
  return `${reason(d.reason).text} ${d.applied ? 'This was written to the cluster.' : 'Nothing was written.'}`.trim();
}

// protections are the prices that have a name.
export const protections = {
  economy: 'Economy: fewer pods count more than short peaks',
  balanced: 'Balanced: pods and peaks are weighed',
  strict: 'Strict: peaks are covered, for more pods',
};

// protection says what a bad minute is worth.
export const protection = p => protections[p || 'balanced']?.split(':')[0] ?? `${p} pod-minutes for a bad minute`;

// acceptable reports whether there is advice that self-scaling can follow by itself.
export const acceptable = c => Boolean(c.decision?.advice) && /^HorizontalPodAutoscaler\//.test(c.autoscaler);

// nextFloor says how many replicas are announced, and for when.
export function nextFloor(n, zone) {
  const amount = n.times ? `${n.times} times the usual` : count(n.minReplicas, 'replica');
  return `at least ${amount}, ${dayAndClock(instant(n.start), zone)} to ${clock(instant(n.end), zone)}`;
}

// confirmAuto says what switching to Auto means, for one component or for many.
export function confirmAuto(components, many) {
  const one = many ? null : components[0];
  const points = [];
  if (one && !one.autoscaler) {
    points.push('No autoscaler is known for it. With createHPA in its ScalingPolicy, self-scaling creates an HPA, and deletes it when you leave Auto.');
  } else {
    points.push(`self-scaling writes one field, minReplicas of ${one ? autoscaler(one.autoscaler) : 'each autoscaler'}, ahead of a forecast rise.`);
  }
  points.push(one
    ? `The floor stays between your minReplicas (${one.policy.minReplicas}) and your maxReplicas (${one.policy.maxReplicas}).`
    : 'Each floor stays between your own minReplicas and maxReplicas.');
  points.push('The HPA goes on reacting above the floor as before.');
  points.push('When you leave Auto, or when forecasts stop, your own minReplicas comes back.');
  return points;
}
