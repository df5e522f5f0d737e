// Renders a component again when the passing of time changes what it shows, such as at the end of a mute.
import { useSyncExternalStore } from 'react';
import { AppState } from 'react-native';

const TICK_MS = 30000;

/** @type {Set<() => void>} */
const listeners = new Set();
let stop = () => {};

function tick() {
  for (const listener of listeners) listener();
}

function start() {
  const timer = setInterval(tick, TICK_MS);
  const subscription = AppState.addEventListener('change', tick); // timers pause in the background
  stop = () => {
    clearInterval(timer);
    subscription.remove();
  };
}

/** @param {() => void} listener */
function subscribe(listener) {
  if (listeners.size === 0) start();
  listeners.add(listener);
  return () => {
    listeners.delete(listener);
    if (listeners.size === 0) stop();
  };
}

/**
 * Returns `read()`, and renders again within half a minute if its result changes.
 * @template {string | number | boolean} T
 * @param {() => T} read
 */
export const useClock = (read) => useSyncExternalStore(subscribe, read, read);

/** Returns a number that changes every half minute, for an effect that polls. */
export const useTick = () => useClock(() => Math.floor(Date.now() / TICK_MS));
