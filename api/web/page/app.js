// The page's frame: which view is shown, the header, and what is wrong with the
// server as a whole.

import {html, render, useEffect, useRef, useState} from './lib.js';
import * as address from './address.js';
import * as client from './client.js';
import * as format from './format.js';
import * as model from './model.js';
import {pace, setStatus, useNow, useQuery, useServer} from './data.js';
import {Pause} from './pause.js';
import * as settings from './settings.js';
import {Badge, Choice, Loading, Missing, Toasts, toast} from './ui.js';
import {Components} from './views/components.js';
import {Component} from './views/component.js';
import {Decisions} from './views/decisions.js';
import {Event, Events} from './views/events.js';
import {Run, Runs} from './views/runs.js';
import {Accuracy} from './views/accuracy.js';
import {Savings} from './views/savings.js';
import {Status} from './views/status.js';
import {SignIn, SignOut} from './views/signin.js';

const tabs = [['', 'Status'], ['components', 'Workloads'], ['events', 'Events'], ['savings', 'Savings'], ['decisions', 'Diagnostics']];

// diagnostics are the views behind the last tab.
const diagnostics = [['decisions', 'Decisions'], ['runs', 'Runs'], ['accuracy', 'Accuracy']];
const isDiagnostic = tab => diagnostics.some(([id]) => id === tab);

function route(status) {
  const {segments: [view = '', ...rest]} = address.read();
  if (view === '') return {tab: view, view: html`<${Status} hasEvents=${status?.scalingEvents} />`};
  if (view === 'components' && rest.length === 0) return {tab: 'components', view: html`<${Components} />`};
  if (view === 'components' && rest.length === 3) return {tab: view, view: html`<${Component} key=${rest.join('/')} id=${model.parse(rest)} />`};
  if (view === 'events' && rest.length === 0) return {tab: view, view: html`<${Events} />`};
  if (view === 'events' && rest.length === 2) return {tab: view, view: html`<${Event} key=${rest.join('/')} namespace=${rest[0]} name=${rest[1]} />`};
  if (view === 'savings' && rest.length === 0) return {tab: view, view: html`<${Savings} />`};
  if (view === 'decisions' && rest.length === 0) return {tab: view, view: html`<${Decisions} />`};
  if (view === 'runs' && rest.length === 0) return {tab: view, view: html`<${Runs} />`};
  if (view === 'runs' && rest.length === 1) return {tab: view, view: html`<${Run} key=${rest[0]} id=${rest[0]} />`};
  if (view === 'accuracy' && rest.length === 0) return {tab: view, view: html`<${Accuracy} />`};
  return {tab: null, view: html`<${Missing} title="This page does not exist" />`};
}

function App() {
  const [, setHash] = useState(location.hash);
  const shown = useRef(address.read().path);
  useEffect(() => {
    const moved = () => {
      const {path} = address.read();
      if (path !== shown.current) {
        shown.current = path;
        document.body.dataset.moved = 'yes';
        scrollTo(0, 0);
      }
      setHash(location.hash);
    };
    addEventListener('hashchange', moved);
    return () => removeEventListener('hashchange', moved);
  }, []);
  const status = useQuery('status', async signal => {
    const {body} = await client.get('status', {signal});
    setStatus(body);
    return body;
  }, {every: pace()});
  const {tab, view} = route(status.data);
  const denied = status.error?.status === 401;
  return html`
    <a class="skip" href="#main" onClick=${e => { e.preventDefault(); document.querySelector('main').focus(); }}>Skip to the content</a>
    <${Header} tab=${tab} status=${status.data} changed=${status.refresh} />
    ${status.data?.paused && html`<div class="banner warn" role="status"><b>All workloads are paused.</b> Your autoscalers work alone with their original settings, even in mode Auto, until you resume.</div>`}
    <${Banners} status=${status} />
    ${status.data?.simulated && html`<${Simulation} status=${status.data} changed=${status.refresh} />`}
    <main tabindex="-1" id="main">${denied ? html`<${SignIn} retry=${status.refresh} login=${status.error.login} again=${status.data?.signedIn} />`
      : status.loading ? html`<${Loading} rows=${8} />` : html`${isDiagnostic(tab) && html`<${Diagnostics} tab=${tab} status=${status.data} />`}${view}`}</main>
    <footer><span>self-scaling ${status.data?.version ?? ''}</span><a href=${client.link('api-export')}>REST API (OpenAPI)</a></footer>
    <${Toasts} />`;
}

function Header({tab, status, changed}) {
  return html`<header class="top">
    <a class="brand" href="#/"><${Mark} /><span>self-scaling</span></a>
    <nav aria-label="Main">${tabs.filter(([id]) => id !== 'events' || status?.scalingEvents).map(([id, name]) => html`<a key=${id} href=${`#/${id}`} aria-current=${tab === id || (isDiagnostic(id) && isDiagnostic(tab)) ? 'page' : undefined}>${name}</a>`)}</nav>
    <div class="status">
      ${status?.namespaces && html`<${Badge} title=${`Your RBAC permissions cover only these namespaces: ${status.namespaces.join(', ')}`}>${format.count(status.namespaces.length, 'namespace')}<//>`}
      ${status && !status.write && !status.writeNamespaces && html`<${Badge} title="Your RBAC permissions let you read, but not change anything.">Read only<//>`}
      <${Pause} paused=${status?.paused} changed=${changed} />
      <${Freshness} status=${status} />
      <${Clock} status=${status} />
      <${Settings} status=${status} />
    </div>
  </header>`;
}

// Diagnostics leads to the other diagnostic views. Runs are about all namespaces.
function Diagnostics({tab, status}) {
  return html`<nav class="subnav" aria-label="Diagnostics">${diagnostics.filter(([id]) => id !== 'runs' || !status?.namespaces)
    .map(([id, name]) => html`<a key=${id} href=${`#/${id}`} aria-current=${tab === id ? 'page' : undefined}>${name}</a>`)}</nav>`;
}

const Mark = () => html`<svg class="mark" viewBox="0 0 32 32" width="24" height="24" aria-hidden="true"><rect width="32" height="32" rx="7" class="mark-ground" /><path d="M5 24h6v-5h6v-7h10" class="mark-steps" /><path d="M5 17c5 0 6-9 12-9" class="mark-curve" /></svg>`;

function Clock({status}) {
  const now = useNow(1000);
  const {zone} = settings.useSettings();
  if (!status) return null;
  return html`<span class="clock num" title=${status.simulated ? 'The time in the simulation' : 'The time on the server'}>
    ${status.simulated && html`<span class="day">${format.day(now, zone)} </span>`}${format.clock(now, zone)} <span class="zone">${format.zoneName(zone)}</span></span>`;
}

// speeds are how fast a simulation can run, in simulated seconds a second.
const speeds = [{value: 60, label: '1 min/s'}, {value: 300, label: '5 min/s'}, {value: 900, label: '15 min/s'}]
  .map(s => ({...s, title: `Simulate ${format.count(s.value / 60, 'minute')} in each second`}));

// Simulation says that nothing of this is real, and lets time stand still.
function Simulation({status, changed}) {
  const before = useRef(300);
  if (status.speed > 0) before.current = status.speed;
  const run = speed => client.change('PATCH', 'clock', {speed}).then(changed).catch(e => toast(e.message, 'bad'));
  const paused = status.speed === 0;
  const options = speeds.some(s => s.value === before.current) ? speeds : [...speeds, {value: before.current, label: `×${before.current}`}];
  return html`<section class="simulation" aria-label="Demo">
    <p><b>Demo:</b> a simulated cluster with the recorded usage of real workloads. You can change anything.</p>
    <div><button type="button" class=${paused ? 'primary' : ''} onClick=${() => run(paused ? before.current : 0)}>${paused ? 'Start the clock' : 'Stop the clock'}</button>
      <${Choice} small label="Speed of the simulation" value=${paused ? null : status.speed} onChoose=${run} options=${options} /></div>
  </section>`;
}

// Freshness says how old the data is, and looks worried once it is too old.
function Freshness({status}) {
  const now = useNow(5000);
  const server = useServer();
  if (!server.reachable) return html`<${Badge} look="bad">Not connected<//>`;
  if (!status) return null;
  const ages = [
    {name: 'Data', at: status.freshness.samples, limit: 45 * 60e3},
    {name: 'Forecast', at: status.freshness.forecast, limit: 45 * 60e3},
    {name: 'Training', at: status.freshness.model, limit: 30 * 3600e3},
  ].map(a => ({...a, at: format.instant(a.at)})).map(a => ({...a, old: a.at !== null && now - a.at > a.limit}));
  const a = ages.find(x => x.old) ?? ages[0];
  const age = x => (x.at === null ? `No ${x.name.toLowerCase()} yet` : `${x.name} ${format.ago(x.at, now)}`);
  return html`<span class="fresh"><${Badge} look=${a.at === null ? 'quiet' : a.old ? 'warn' : 'good'} title=${`The age of the newest usage data, forecast and training data:\n${ages.map(age).join('\n')}`}>${age(a)}<//>
    ${status.freshness.shippedModel && html`<${Badge} title="All floors come from the pretrained networks that ship with self-scaling. None uses weights that were trained on your usage.">Pretrained<//>`}</span>`;
}

function Settings({status}) {
  const {theme, zone} = settings.useSettings();
  const menu = useRef();
  useEffect(() => {
    const outside = e => { if (!menu.current.contains(e.target)) menu.current.open = false; };
    const escape = e => {
      if (e.key !== 'Escape' || !menu.current.open) return;
      menu.current.open = false;
      menu.current.firstElementChild.focus();
    };
    document.addEventListener('pointerdown', outside);
    document.addEventListener('keydown', escape);
    return () => {
      document.removeEventListener('pointerdown', outside);
      document.removeEventListener('keydown', escape);
    };
  }, []);
  return html`<details class="menu" ref=${menu}><summary aria-label="Settings"><svg viewBox="0 0 20 20" width="18" height="18" aria-hidden="true"><path class="stroke" d="M3 6h8M15 6h2M3 14h2M9 14h8" /><circle class="stroke" cx="13" cy="6" r="2" /><circle class="stroke" cx="7" cy="14" r="2" /></svg></summary>
    <div class="menu-body">
      <p class="menu-title">Theme</p>
      <${Choice} small label="Theme" value=${theme} onChoose=${v => settings.set({theme: v})} options=${[{value: 'system', label: 'System'}, {value: 'light', label: 'Light'}, {value: 'dark', label: 'Dark'}]} />
      <p class="menu-title">Time zone</p>
      <${Choice} small label="Time zone" value=${zone} onChoose=${v => settings.set({zone: v})} options=${[{value: 'local', label: `Local (${format.zoneName('local')})`}, {value: 'utc', label: 'UTC'}]} />
      <${SignOut} status=${status} />
    </div>
  </details>`;
}

function Banners({status}) {
  const server = useServer();
  const {zone} = settings.useSettings();
  if (!server.reachable) {
    return html`<div class="banner bad" role="alert"><b>The API does not answer.</b> This page shows the last data that it received, and retries every few seconds. Your autoscalers still scale. Check the pods of self-scaling, and any port-forward that you use.</div>`;
  }
  const store = status.data?.store;
  if (store && !store.ok) {
    return html`<div class="banner warn" role="alert"><b>The store (S3 bucket or volume) has been unreachable${store.since ? ` since ${format.clock(format.instant(store.since), zone)}` : ''}.</b> This page shows the data that was read last. Existing floors stay until they expire, and your autoscalers still scale.${store.message ? html` <span class="detail-text">${store.message.split('\n', 1)[0]}</span>` : ''}</div>`;
  }
  return null;
}

const place = document.getElementById('page');
place.replaceChildren();
render(html`<${App} />`, place);
