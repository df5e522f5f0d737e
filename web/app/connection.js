// Why there is no connection, in words, and when it is tried again. Browsers do not tell pages why a WebSocket was refused, so the
// server is asked by HTTP.
import { html, nothing } from './lit.js';
import { model } from './model.js';
import { t } from './texts.js';
import { problemWords } from './format.js';

const ANSWER_MS = 5000;
const LEAVING_MS = 3000; // then somebody has stayed after all
const FULL = 503;
const TOO_MANY = 429; // from this address

/** @type {'' | 'serverFull' | 'tooMany' | 'serverSilent' | 'noNetwork'} '': nothing is known, or all is well */
let why = '';
let isLeaving = false; // the page is being loaded again, or another one in its place
let timer = 0; // while there is no connection: the seconds go by

async function ask() {
  try {
    const { status } = await fetch('/v1/about', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: '{}',
      signal: AbortSignal.timeout(ANSWER_MS),
    });
    why = status === FULL ? 'serverFull' : status === TOO_MANY ? 'tooMany' : '';
  } catch {
    why = navigator.onLine ? 'serverSilent' : 'noNetwork';
  }
  if (model.client.connection.state === 'online') why = '';
  model.changed();
}

/** What the page says of its connection. @returns {import('../client/index.js').ConnectionState} */
export const stateNow = () => (isLeaving ? 'connecting' : model.client.connection.state);

/** @param {boolean} now */
function setLeaving(now) {
  isLeaving = now;
  model.changed();
}

export function startConnection() {
  addEventListener('beforeunload', () => {
    setLeaving(true);
    setTimeout(setLeaving, LEAVING_MS, false);
  });
  model.client.on('connection', ({ state }) => {
    if (state === 'offline') ask();
    if (state === 'online') why = '';
    if (state === 'online' || state === 'closed') {
      clearInterval(timer);
      timer = 0;
    } else {
      timer ||= window.setInterval(() => model.changed(), 1000);
    }
  });
}

/** Why there is none, as far as that is known. */
export function whyOffline() {
  const { state, error } = model.client.connection;
  if (state === 'online' || state === 'closed') return '';
  if (why) return why === 'tooMany' ? t.problems.rate_limited : t[why];
  return error?.code ? problemWords(error) : '';
}

// The seconds are not for those who listen: they would hear each of them.
/** Below one's own name. */
export function offlineNote() {
  const { state, retryAtMs = 0 } = model.client.connection;
  const words = whyOffline();
  if (!words) return nothing;
  const seconds = state === 'offline' ? Math.max(0, Math.ceil((retryAtMs - Date.now()) / 1000)) : 0;
  return html`<p id="why-offline" class="lost"><span role="status">${words} <span class="said">${t.triesSoon}</span></span> <span aria-hidden="true">${t.triesIn(seconds)}</span></p>`;
}
