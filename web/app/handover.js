// Decides which tab sends a message that waits in localStorage. A tab holds a lock, named after the message's key, while
// it is sending the message. The browser releases that lock when the tab closes or crashes.
import { locks } from '../client/storage/locks.js';
import { storage } from './storage.js';

const RELOAD_MS = 2000; // lets a page that only reloads continue its own messages

/** Calls `run` with the lock, or without it if the browser refuses locks. @param {string} key @param {() => Promise<unknown>} run */
export async function claim(key, run) {
  /** @type {Promise<unknown> | undefined} */
  let running;
  const runLocked = async () => {
    running = run();
    await running;
  };
  if (storage) await locks.request(key, {}, runLocked).catch(() => {});
  await (running ?? run());
}

/** Takes the lock of a message that this tab is about to store. Returns the function that releases it. @param {string} key */
export function hold(key) {
  let release = () => {};
  const released = new Promise((done) => (release = () => done(undefined)));
  claim(key, () => released);
  return release;
}

/**
 * Calls `run` shortly after the tab that has stored a message has released its lock.
 * @param {import('./view_model.js').Model} model @param {string} key @param {() => unknown} run
 */
export async function whenReleased(model, key, run) {
  await locks.request(key, { signal: model.signal }, async () => {}).catch(() => {});
  afterHandoverDelay(model, run);
}

/**
 * A chat list waits longer, so that a chat gets the message if there is one.
 * @param {import('./view_model.js').Model} model @param {() => unknown} run
 */
export function afterHandoverDelay(model, run) {
  model.after(model.showsMessages ? RELOAD_MS : 2 * RELOAD_MS, run);
}
