// The page of selfscale report. All data is in the element #data.
(() => {
  const report = JSON.parse(document.getElementById('data').textContent);

  // node makes an element. Strings become text, never markup.
  function node(tag, attributes, ...children) {
    const e = document.createElement(tag);
    for (const [k, v] of Object.entries(attributes ?? {})) if (v !== undefined) e.setAttribute(k, v);
    e.append(...children.flat().filter(c => c !== undefined && c !== null));
    return e;
  }

  const number = v => Math.round(v).toLocaleString('en');
  const amount = v => (report.priced && cost(report.total.today) < 1000 ? v.toFixed(2) : number(v));
  const unit = report.unit;
  const cost = o => (report.priced ? o.costPerMonth ?? 0 : o.sizedHours ?? o.replicaHours);
  const change = (v, from) => (from ? Math.round(100 * (Math.max(v, v > 0 ? from / 100 : 0) / from - 1)) : 0); // not -100 % while something is left
  const signed = p => (p === 0 ? 'same' : `${p > 0 ? '+' : '\u2212'}${Math.abs(p)} %`);
  const colour = p => (p < 0 ? 'good' : p > 0 ? 'bad' : '');
  const date = (t, more) => new Date(t).toLocaleDateString('en-GB', {day: 'numeric', month: 'long', timeZone: 'UTC', ...more});
  const minutes = n => `${number(n)} bad ${n === 1 ? 'minute' : 'minutes'}`;

  function tile(label, of) {
    const today = report.total.today;
    const bad = change(of.badMinutes, today.badMinutes), paid = change(cost(of), cost(today));
    return node('div', {}, node('dt', {}, label), node('dd', {},
      node('b', {}, minutes(of.badMinutes)),
      of === today ? '' : node('span', {class: colour(of.badMinutes - today.badMinutes)}, today.badMinutes < few ? `instead of ${today.badMinutes}` : signed(bad)), node('br'),
      `${amount(cost(of))} ${unit}`, of === today ? '' : node('span', {class: colour(paid)}, ` (${signed(paid)})`)));
  }

  // few is the number of minutes below which a change in percent says nothing.
  const few = 20;

  const groups = [['today', 'HPA today'], ['selfScaling', 'floors only'], ['recommended', 'as recommended']];

  function cells(w) {
    return groups.flatMap(([key, name]) => {
      if (w.advice?.skipped) return [node('td'), node('td')];
      const o = w[key], bad = change(o.badMinutes, w.today.badMinutes), paid = change(cost(o), cost(w.today));
      return [
        node('td', {'data-label': `${name}: bad minutes`}, number(o.badMinutes), key !== 'today' && bad && w.today.badMinutes >= few ? node('span', {class: colour(bad)}, ` (${signed(bad)})`) : ''),
        node('td', {'data-label': `${name}: ${unit}`, class: key === 'today' ? undefined : colour(paid)}, key === 'today' ? amount(cost(o)) : signed(paid)),
      ];
    });
  }

  function table() {
    return node('div', {class: 'scroll', tabindex: 0, role: 'region', 'aria-label': 'Workloads'}, node('table', {},
      node('thead', {},
        node('tr', {}, node('td'), node('td'), groups.map(([, name]) => node('th', {colspan: 2, scope: 'colgroup'}, name)), node('td')),
        node('tr', {}, node('th', {class: 'left', scope: 'col'}, 'workload'), node('th', {class: 'left', scope: 'col'}, 'HPA'),
          groups.flatMap(() => [node('th', {scope: 'col'}, 'bad minutes'), node('th', {scope: 'col'}, unit)]), node('th', {class: 'left', scope: 'col'}, 'recommendation'))),
      node('tbody', {}, report.workloads.map((w, i) => node('tr', {},
        node('th', {scope: 'row'}, report.mornings[i].need ? node('a', {href: `#w${i}`}, report.mornings[i].label) : report.mornings[i].label),
        node('td', {class: 'left', 'data-label': 'HPA'}, report.mornings[i].settings), cells(w), node('td', {class: 'advice', 'data-label': 'recommendation'}, w.advice.text, w.size ? `; ${w.size.text}` : '')))),
      node('tfoot', {}, node('tr', {}, node('th', {scope: 'row', class: 'left'}, 'total'), node('td'), cells(report.total), node('td')))));
  }

  const charts = [];

  function chart(title, m, ready, floor) {
    const place = node('div', {'aria-hidden': 'true'});
    charts.push(() => plot(place, m, ready, floor));
    return node('figure', {}, node('figcaption', {}, title), place);
  }

  function plot(place, m, ready, floor) {
    const css = name => resolve(place, name);
    const axis = {stroke: css('muted'), grid: {stroke: css('grid'), width: 1}, ticks: {show: false}, font: '11px sans-serif'};
    const times = m.need.map((_, i) => m.start + 60 * i);
    const highest = Math.max(...m.need, ...m.today, ...m.advised);
    const red = css('bad');
    place.replaceChildren();
    const u = new uPlot({
      width: Math.max(200, place.clientWidth), height: 190, legend: {show: false}, cursor: {show: false}, select: {show: false},
      tzDate: s => uPlot.tzDate(new Date(s * 1000), 'Etc/UTC'),
      scales: {x: {time: true}, y: {range: [0, Math.ceil(highest * 1.08) + 1]}},
      axes: [{...axis, size: 28, values: (_, splits) => splits.map(s => new Date(s * 1000).toISOString().slice(11, 16))}, {...axis, size: 38}],
      series: [{},
        {stroke: css('need'), fill: css('grid'), width: 1, points: {show: false}},
        {stroke: css('accent'), width: 2, points: {show: false}, paths: uPlot.paths.stepped({align: 1})},
        ...(floor ? [{stroke: css('floor'), width: 1.5, dash: [5, 3], points: {show: false}, paths: uPlot.paths.stepped({align: 1})}] : [])],
      hooks: {drawClear: [u => { // the bad minutes
        u.ctx.save();
        u.ctx.globalAlpha = 0.35;
        u.ctx.fillStyle = red;
        m.need.forEach((need, i) => {
          if (need === null || need <= ready[i]) return;
          const left = u.valToPos(times[i], 'x', true);
          u.ctx.fillRect(left, u.bbox.top, Math.max(2, u.valToPos(times[i] + 60, 'x', true) - left), u.bbox.height);
        });
        u.ctx.restore();
      }]},
    }, [times, m.need, ready, ...(floor ? [floor] : [])], place);
    place.drawn = u;
  }

  // resolve returns a custom colour as the canvas understands it.
  function resolve(place, name) {
    place.style.color = `var(--${name})`;
    const out = getComputedStyle(place).color;
    place.style.color = '';
    return out;
  }

  function key() {
    const line = (name, text, kind) => node('span', {}, node('i', {class: kind, style: `${kind === 'box' ? 'background' : 'border-color'}: var(--${name})`}), text);
    return node('p', {class: 'key'}, line('need', 'pods needed'), line('accent', 'pods Ready'), line('floor', 'floor (minReplicas)', 'dashed'), line('bad', 'bad minutes', 'box'));
  }

  // evidence draws the share of missed minutes over the usage per pod, in front of the number of all minutes.
  function evidence(slo) {
    const bins = slo?.evidence?.bins;
    if (!bins) return null;
    const most = Math.max(...bins.map(b => b.minutes)), capacity = slo.evidence.capacity, labelled = Math.ceil(bins.length / 8);
    const bar = (kind, share) => node('i', {class: kind, style: `height: ${100 * share}%`});
    const says = b => `${b.from} to ${b.to} %: ${number(b.missed ?? 0)} of ${number(b.minutes)} minutes missed`;
    const edge = b => (b.from <= capacity && capacity < b.to ? node('b', {style: `left: ${100 * (capacity - b.from) / (b.to - b.from)}%`}, `capacity: ${capacity} %`) : null);
    const box = (name, text) => node('span', {}, node('i', {class: 'box', style: `background: var(--${name})`}), text);
    return node('figure', {class: 'evidence'}, node('figcaption', {}, 'Missed minutes of the SLO, by CPU usage per pod'), node('p', {class: 'muted'}, slo.message),
      node('div', {class: 'bins', role: 'img', 'aria-label': bins.filter(b => b.missed).map(says).join('; ') || 'No minute was missed'}, bins.map((b, i) => node('div', {title: says(b)},
        bar('all', b.minutes / most), bar('missed', (b.missed ?? 0) / (b.minutes || 1)), bar('unrelated', (b.unrelated ?? 0) / (b.minutes || 1)),
        edge(b), i % labelled ? null : node('span', {}, `${b.from} %`)))),
      node('p', {class: 'key'}, box('bad', 'share missed, likely for lack of pods (full height: all)'), box('accent', 'share missed for another cause'), box('line', 'minutes at this usage')));
  }

  function workload(w, i) {
    const m = report.mornings[i];
    if (!m.need) return null;
    const match = w.match === undefined ? null : node('span', {class: 'muted'}, `the simulated number of pods matches the real one in ${w.match} % of the minutes`);
    return node('section', {class: 'card', id: `w${i}`, tabindex: -1},
      node('header', {}, node('h3', {}, m.label), node('span', {class: 'muted'}, m.settings), node('span', {}, w.advice.text), match),
      node('p', {class: 'muted'}, `${date(m.start * 1000, {weekday: 'long'})}, the worst six hours: ${minutes(m.badToday)} today, ${number(m.badAdvised)} with ${m.with}.`),
      node('div', {class: 'charts'}, chart('HPA today', m, m.today), chart(`With ${m.with}`, m, m.advised, m.floor)), evidence(w.slo));
  }

  const assumed = [
    'Minutes in which not even maxReplicas pods could serve the load do not count as bad minutes.',
    'Floors and nightly tuning come from the week before each day. A recommended change to a manifest comes from the last week, and is simulated on all days.',
    'The load is spread evenly over the Ready pods, pods always fit on a node, and all pods of a workload need the same time to start.',
    'The measured usage stands for the load, although a throttled pod would have used more.',
    ...(report.priced ? ['The cost is the price of what the pods request, for 30 days like these. You save money only if nodes are removed as a result.'] : []),
    ...(report.notes ?? []),
  ];
  document.getElementById('report').replaceChildren(
    node('h1', {}, 'What self-scaling would have saved and cost'),
    node('p', {class: 'muted'}, `${report.days} ${report.days === 1 ? 'day' : 'days'} of ${report.workloads.length} ${report.workloads.length === 1 ? 'workload' : 'workloads'}, ${date(report.from)} to ${date(Date.parse(report.to) - 6e4, {year: 'numeric'})} (UTC), from ${report.source}`),
    node('p', {}, 'In a bad minute, the load is more than the Ready pods can serve. A replica-hour is one pod for one hour. Percentages compare with the HPA today.'),
    report.total.today.replicaHours === 0 ? node('p', {}, report.conclusion[0]) : node('dl', {class: 'tiles'}, tile('HPA today', report.total.today), tile('If you follow the recommendations', report.total.recommended), tile('HPAs tuned each night, without floors', report.total.tunedHPA)),
    ...(report.monthly ? [node('p', {class: 'monthly'}, report.monthly)] : []),
    node('h2', {}, 'Workloads'),
    node('p', {class: 'muted'}, '“Floors only” is the same HPA in mode Auto, in which self-scaling raises its minReplicas (the floor) ahead of the load. “As recommended” is the result if you follow the recommendation in that row.'),
    table(),
    node('h2', {}, report.workloads.length > 100 ? 'The worst six hours of the first 100 workloads' : 'The worst six hours of each workload'), key(), ...report.workloads.map(workload).filter(Boolean),
    node('h2', {}, 'What is assumed'), node('ul', {}, assumed.map(a => node('li', {}, a))));

  const draw = () => charts.forEach(f => f());
  draw();
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);
  let width = innerWidth;
  addEventListener('resize', () => {
    if (innerWidth !== width) draw();
    width = innerWidth;
  });
})();
