// Subscribes to the presence (online status) of the users who are currently visible, and of no others.
import { model } from './model.js';
import { $ } from './text.js';
import { refreshTimeZone } from './format.js';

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

let watched = '';

/** @param {Chat} [chat] */
const personOf = (chat) => chat?.peer ?? '';

function updateWatched() {
  const listed = inView($('chats'), 'button[data-chat]').map((row) =>
    personOf(model.client.chat(row.dataset.chat ?? '')),
  );
  const all = document.hidden
    ? []
    : [
        personOf(model.chat),
        ...['popup', 'group'].flatMap((id) => inView($(id), '[data-user]')).map((item) => item.dataset.user ?? ''),
        ...listed,
      ];
  const users = [...new Set(all)].filter((user) => user && user !== model.me);
  if (users.join(' ') === watched) return;
  watched = users.join(' ');
  model.client.watch(users);
}

let due = 0;
let looked = 0;
/** Schedules an update of the watched users after the render, at most once per WATCH_INTERVAL_MS. */
function scheduleUpdate() {
  if (due) return;
  const wait = Math.max(0, looked + WATCH_INTERVAL_MS - performance.now());
  due = window.setTimeout(() => {
    due = 0;
    looked = performance.now();
    updateWatched();
  }, wait);
}

export function startPresence() {
  model.onChange(scheduleUpdate);
  document.addEventListener('scroll', scheduleUpdate, true);
  addEventListener('resize', scheduleUpdate);
  document.addEventListener('visibilitychange', scheduleUpdate);
  setInterval(() => {
    refreshTimeZone();
    if (!document.hidden) model.changed();
  }, REFRESH_MS);
}
