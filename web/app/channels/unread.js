// Periodically fetches the unread counts and previews of the channels that are visible in the chat list. The server
// reports only the first new post in a channel, and then nothing until the user reads the channel. The app must
// therefore poll for later posts.
import { model } from '../model.js';
import { inView } from '../presence.js';
import { $ } from '../text.js';

const REFRESH_MS = 30000;
const SETTLE_MS = 300; // delay after scrolling or rendering

/** @type {Map<string, number>} Channel ID -> the time of its last refresh. */
const refreshed = new Map();
let timer = 0;

function refresh() {
  timer = 0;
  const { client, openId } = model;
  if (!client.connection.live) return refreshed.clear();
  if (document.hidden || !client.chats.some(({ channel }) => channel)) return;
  const now = performance.now();
  const ids = inView($('chats'), 'button[data-chat]')
    .map((row) => row.dataset.chat ?? '')
    .filter((id) => id !== openId && client.chat(id)?.channel && now - (refreshed.get(id) ?? -Infinity) >= REFRESH_MS);
  for (const id of ids) refreshed.set(id, now);
  if (ids.length > 0) client.heads(ids).catch(() => {}); // repeated after REFRESH_MS
}

export function startUnread() {
  const schedule = () => {
    if (!timer) timer = window.setTimeout(refresh, SETTLE_MS);
  };
  // This runs at least every 30 s while the page is visible, because presence.js calls model.changed() on a timer.
  model.onChange(schedule);
  document.addEventListener('scroll', schedule, true);
}
