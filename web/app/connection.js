// Connection status: shows why the app is offline and when it retries. Browsers do not reveal why a WebSocket was
// rejected, so the reason comes from an HTTP request.
import { icon } from './icons.js';
import { html, nothing } from './lit.js';
import { model } from './model.js';
import { t } from './texts.js';
import { errorMessage } from './format.js';

const ANSWER_MS = 5000;
const LEAVING_MS = 3000; // If the page is still open this long after it began to unload, the navigation was cancelled.
const FULL = 503;
const TOO_MANY = 429; // HTTP status of the per-IP rate limit

/**
 * Why the app is offline. It is '' if the app is online or the reason is unknown.
 * @type {'' | 'serverFull' | 'tooMany' | 'serverSilent' | 'noNetwork'}
 */
let why = '';
let isLeaving = false; // the page is reloading or navigating away
let timer = 0; // updates the retry countdown while offline

async function probeServer() {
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

/**
 * Returns the connection state to display.
 * @returns {import('../client/index.js').ConnectionState}
 */
export const connectionState = () => (isLeaving ? 'connecting' : model.client.connection.state);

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
    if (state === 'offline') probeServer();
    if (state === 'online') why = '';
    if (state === 'online' || state === 'closed') {
      clearInterval(timer);
      timer = 0;
    } else {
      timer ||= window.setInterval(() => model.changed(), 1000);
    }
  });
}

/** Returns the reason for being offline, or '' if there is none or it is unknown. */
function offlineReason() {
  const { state, error } = model.client.connection;
  if (state === 'online' || state === 'closed') return '';
  if (why) return why === 'tooMany' ? t.problems.rate_limited : t[why];
  return error?.code ? errorMessage(error) : '';
}

/**
 * Renders the offline notice at the top of the window. The app has no other offline notice. The retry countdown is
 * hidden from screen readers, which would otherwise announce it every second.
 */
export function offlineNote() {
  const { state, retryAtMs = 0 } = model.client.connection;
  const words = offlineReason() || (model.wasOffline ? t.noConnection : '');
  if (!words) return nothing;
  const seconds = state === 'offline' ? Math.max(0, Math.ceil((retryAtMs - Date.now()) / 1000)) : 0;
  return html`<p id="why-offline" class="offline">${icon('wifi-off')} <span role="status"><b>${words}</b> ${t.sentLater} <span class="said">${t.triesSoon}</span></span> <span aria-hidden="true">${t.triesIn(seconds)}</span></p>`;
}
