// Subscribes to the presence (online status) of the users who are currently visible, and of no others.
import { watchUsers } from '../client/watched_users.js';
import { refreshTimeZone } from '../client/view/format.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */

const REFRESH_MS = 30000; // interval for refreshing relative times and date labels
const WATCH_INTERVAL_MS = 600; // Minimum interval between watch requests; the server allows 20 per 10 s.

/**
 * @param {Element | null} box
 * @param {string} selector
 * @returns {HTMLElement[]}
 */
export function inView(box, selector) {
  if (!box) return [];
  const { top, bottom } = box.getBoundingClientRect();
  return /** @type {HTMLElement[]} */ ([...box.querySelectorAll(selector)]).filter((node) => {
    const at = node.getBoundingClientRect();
    return at.bottom > top && at.top < bottom;
  });
}

class State {
  /** @type {string[]} */
  watched = [];
  due = 0;
  looked = 0;
}

/** @param {Chat} [chat] */
const personOf = (chat) => chat?.peer ?? '';

/** @param {Model} model */
function updateWatched(model) {
  const state = model.state(State);
  const listed = inView(model.dom.byId('chats'), 'button[data-chat]').map((row) =>
    personOf(model.client.chat(row.dataset.chat ?? '')),
  );
  const all = document.hidden
    ? []
    : [
        personOf(model.chat),
        ...['popup', 'group']
          .flatMap((id) => inView(model.dom.byId(id), '[data-user]'))
          .map((item) => item.dataset.user ?? ''),
        ...listed,
      ];
  const users = [...new Set(all)].filter((user) => user && user !== model.me);
  if (users.join(' ') === state.watched.join(' ')) return;
  state.watched = users;
  watchUsers(model.client, users, model);
}

/** Schedules an update of the watched users after the render, at most once per WATCH_INTERVAL_MS. */
function scheduleUpdate(/** @type {Model} */ model) {
  const state = model.state(State);
  if (state.due) return;
  const wait = Math.max(0, state.looked + WATCH_INTERVAL_MS - performance.now());
  state.due = window.setTimeout(() => {
    state.due = 0;
    state.looked = performance.now();
    updateWatched(model);
  }, wait);
}

/** @param {Model} model */
export function startPresence(model) {
  const schedule = () => scheduleUpdate(model);
  model.onChange(schedule);
  model.dom.on('scroll', schedule, true);
  addEventListener('resize', schedule, { signal: model.signal });
  document.addEventListener('visibilitychange', schedule, { signal: model.signal });
  const timer = setInterval(() => {
    refreshTimeZone();
    if (!document.hidden) model.changed();
  }, REFRESH_MS);
  model.onClose(() => {
    clearInterval(timer);
    clearTimeout(model.state(State).due);
    if (model.state(State).watched.length > 0) watchUsers(model.client, [], model);
  });
}
