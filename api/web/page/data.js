// What the page knows of the server: its clock, how fresh its data is, what the
// reader may do; and a hook that fetches something and keeps it fresh.

import {useCallback, useEffect, useRef, useState} from './lib.js';
import * as client from './client.js';
import {instant} from './format.js';

// The server's clock. It is not the browser's: a browser may be wrong, and a
// demonstration has a time of its own.
const server = {at: null, seen: 0, speed: 1, simulated: false, reachable: true, write: false, limited: false, writeNamespaces: []};
const listeners = new Set();
const changed = () => listeners.forEach(f => f());

client.onAnswer(answer => {
  const reachable = answer !== null;
  if (reachable !== server.reachable) {
    server.reachable = reachable;
    changed();
  }
});

// now is the server's time as far as it is known, else the browser's. Simulated
// time stands still between two answers, so that everything on the screen is of
// the same moment.
export function now() {
  if (!server.at) return new Date();
  if (server.simulated) return server.at;
  return new Date(server.at.getTime() + (performance.now() - server.seen));
}

// What is shown is asked for again each time the server has said how it is.
const beats = new Set();

// setStatus takes the server's word for what time it is and what the reader may
// do, and has everything else asked for again.
export function setStatus(status) {
  const before = server.at && now();
  Object.assign(server, {at: instant(status.now), seen: performance.now(), speed: status.speed, simulated: status.simulated || status.speed > 1});
  const jumped = !before || Math.abs(server.at - before) > 2000;
  const limited = Boolean(status.namespaces);
  const writeNamespaces = status.writeNamespaces ?? [];
  const permissionsChanged = server.write !== status.write || server.limited !== limited || server.writeNamespaces.join() !== writeNamespaces.join();
  if (jumped || permissionsChanged || server.paused !== status.paused) {
    Object.assign(server, {limited, writeNamespaces});
    server.paused = status.paused;
    server.write = status.write;
    changed();
  }
  beats.forEach(f => f());
}

// pace is how often the server is asked how it is, in milliseconds: often enough
// that simulated time moves before the eye.
export const pace = () => (server.simulated ? 1500 : 10_000);

// soon is how long a question that nobody answered waits to be asked again, in
// milliseconds.
const soon = 2000;

// useNow returns the server's time, anew every period milliseconds.
export function useNow(period = 1000) {
  const [value, update] = useState(now);
  const every = period;
  useEffect(() => {
    const tick = () => update(now());
    const timer = setInterval(tick, every);
    listeners.add(tick);
    return () => {
      clearInterval(timer);
      listeners.delete(tick);
    };
  }, [every]);
  return value;
}

// useServer returns whether the API answers (reachable), whether the reader may
// change everything (write), and whether they see only some namespaces (limited).
export function useServer() {
  const [, update] = useState(0);
  useEffect(() => {
    const f = () => update(n => n + 1);
    listeners.add(f);
    return () => listeners.delete(f);
  }, []);
  return server;
}

// useWrite returns whether the reader may change the policies of a namespace or,
// without one, those of all.
export function useWrite(namespace) {
  const {write, writeNamespaces} = useServer();
  return write || writeNamespaces.includes(namespace);
}

// What was fetched last, so that going back shows something at once.
const kept = new Map();
const keep = 60;

// useQuery fetches with load(signal, previous) now and again while the page is
// seen, and when key changes. It fetches anew with every answer about the server,
// with every nth one where rarely says n, after a number of milliseconds where
// every is one, and never where that is 0. It returns {data, error, loading,
// refresh}: data stays while newer data is on its way or fails to come, and with
// hold also while what another key names is on its way. A null key fetches
// nothing.
export function useQuery(key, load, {every, rarely = 1, hold} = {}) {
  const [state, update] = useState(() => ({key, data: kept.get(key), error: null}));
  const latest = useRef(load);
  latest.current = load;
  const again = useRef(() => {});

  useEffect(() => {
    if (key === null) return undefined;
    let stopped = false;
    let timer;
    let busy = false;
    let count = 0;
    let abort = new AbortController();
    let data = kept.get(key);
    update(before => ({key, data: data ?? (hold ? before.data : undefined), error: null}));
    const fetchOnce = async () => {
      clearTimeout(timer);
      abort.abort();
      let wait = every;
      const mine = abort = new AbortController();
      busy = true;
      try {
        data = await latest.current(mine.signal, data);
        if (stopped || mine.signal.aborted) return;
        kept.delete(key);
        kept.set(key, data);
        if (kept.size > keep) kept.delete(kept.keys().next().value);
        update({key, data, error: null});
      } catch (error) {
        if (stopped || mine.signal.aborted) return;
        update(before => ({key, data: data ?? (hold ? before.data : undefined), error}));
        if (error.status === 0) wait = Math.min(wait ?? soon, soon);
      }
      busy = false;
      schedule(wait);
    };
    const schedule = wait => {
      clearTimeout(timer);
      if (!stopped && wait) timer = setTimeout(() => (document.hidden ? schedule(wait) : fetchOnce()), wait);
    };
    const beat = () => { if (!busy && ++count % rarely === 0) fetchOnce(); };
    if (every === undefined) beats.add(beat);
    const seen = () => { if (!document.hidden && every) fetchOnce(); };
    document.addEventListener('visibilitychange', seen);
    again.current = fetchOnce;
    fetchOnce();
    return () => {
      stopped = true;
      clearTimeout(timer);
      abort.abort();
      beats.delete(beat);
      document.removeEventListener('visibilitychange', seen);
    };
  }, [key, every, rarely]);

  const refresh = useCallback(() => again.current(), []);
  const mine = state.key === key ? state : {data: kept.get(key) ?? (hold ? state.data : undefined), error: null};
  return {data: mine.data, error: mine.error, loading: mine.data === undefined && !mine.error, refresh};
}

// useStill returns a value as it was when still became true, so that a list does
// not move away from whoever reads in it. Another key gets its own value.
export function useStill(value, still, key) {
  const held = useRef({key: undefined, value: undefined});
  if (!still || held.current.key !== key || held.current.value === undefined) held.current = {key, value};
  return held.current.value;
}

// useGet is useQuery for one path of the API. Its data is the answer's body. Views
// with the same key start from each other's data, so these keys have their own prefix.
export function useGet(path, options) {
  const q = useQuery(path && `GET ${path}`, (signal, previous) => client.get(path, {signal, previous}), options);
  return {...q, data: q.data?.body};
}
