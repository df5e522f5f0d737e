// Subscribes to the presence (online status) of the users who are currently visible, and of no others.
import { lookAtFaces } from './avatars.js';
import { model } from './model.js';
import { $ } from './text.js';
import { lookAtZone } from './format.js';

/** @typedef {import('../client/index.js').Chat} Chat */

const AGAIN_MS = 30000; // interval for refreshing relative times and date labels
const LOOK_MS = 600; // the server allows 20 watch requests per 10 s

/**
 * @param {Element | null} box
 * @param {string} selector
 * @returns {HTMLElement[]}
 */
function inView(box, selector) {
  if (!box) return [];
  const { top, bottom } = box.getBoundingClientRect();
  return /** @type {HTMLElement[]} */ ([...box.querySelectorAll(selector)]).filter((node) => {
    const at = node.getBoundingClientRect();
    return at.bottom > top && at.top < bottom;
  });
}

let told = '';

/** @param {Chat} [chat] */
const personOf = (chat) => chat?.peer ?? '';

function look() {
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
  lookAtFaces([model.me, ...users]);
  if (users.join() === told) return;
  told = users.join();
  model.client.watch(users);
}

let due = 0;
let looked = 0;
/** Schedules an update of the watched users after the render, at most once per LOOK_MS. */
function lookSoon() {
  if (due) return;
  const wait = Math.max(0, looked + LOOK_MS - performance.now());
  due = window.setTimeout(() => {
    due = 0;
    looked = performance.now();
    look();
  }, wait);
}

export function startPresence() {
  model.onChange(lookSoon);
  document.addEventListener('scroll', lookSoon, true);
  addEventListener('resize', lookSoon);
  document.addEventListener('visibilitychange', lookSoon);
  setInterval(() => {
    lookAtZone();
    if (!document.hidden) model.changed();
  }, AGAIN_MS);
}
