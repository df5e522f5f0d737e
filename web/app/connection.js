// Connection status: shows why the app is offline and when it retries. Browsers do not reveal why a WebSocket was
// rejected, so the reason comes from an HTTP request.
import { icon } from './icons.js';
import { html, nothing } from './lit.js';
import { t } from '../client/view/texts.js';
import { errorMessage } from '../client/view/format.js';

/** @typedef {import('./view_model.js').Model} Model */

const ANSWER_MS = 5000;
const LEAVING_MS = 3000; // If the page is still open this long after it began to unload, the navigation was cancelled.
const FULL = 503;
const TOO_MANY = 429; // HTTP status of the per-IP rate limit

class State {
  /** Says why the app is offline. It is '' if the app is online or the reason is unknown. */
  why = '';
  isLeaving = false; // the page is reloading or navigating away
  timer = 0; // updates the retry countdown while offline
}

/** @param {Model} model */
async function probeServer(model) {
  const state = model.state(State);
  try {
    const { status } = await fetch('/v1/about', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: '{}',
      signal: AbortSignal.timeout(ANSWER_MS),
    });
    state.why = status === FULL ? t.serverFull : status === TOO_MANY ? t.problems.rate_limited : '';
  } catch {
    state.why = navigator.onLine ? t.serverSilent : t.noNetwork;
  }
  if (model.client.connection.state === 'online') state.why = '';
  model.changed();
}

/**
 * Returns the connection state to display.
 * @param {Model} model
 * @returns {import('../client/index.js').ConnectionState}
 */
export function connectionState(model) {
  const { state, error } = model.client.connection;
  const isStarting = state === 'closed' && !error; // the client is still opening its storage
  return isStarting || model.state(State).isLeaving ? 'connecting' : state;
}

/** @param {Model} model @param {boolean} now */
function setLeaving(model, now) {
  model.state(State).isLeaving = now;
  model.changed();
}

/** @param {Model} model */
export function startConnection(model) {
  const own = model.state(State);
  const leave = () => {
    setLeaving(model, true);
    setTimeout(() => setLeaving(model, false), LEAVING_MS);
  };
  addEventListener('beforeunload', leave, { signal: model.signal });
  model.onClose(() => clearInterval(model.state(State).timer));
  model.listen('connection', ({ state }) => {
    if (state === 'offline' && !model.isEmbedded) probeServer(model); // only the app is served by the edge
    if (state === 'online') own.why = '';
    if (state === 'online' || state === 'closed') {
      clearInterval(own.timer);
      own.timer = 0;
    } else {
      own.timer ||= window.setInterval(() => model.changed(), 1000);
    }
  });
}

/** Returns the reason for being offline, or '' if there is none or it is unknown. */
function offlineReason(/** @type {Model} */ model) {
  const own = model.state(State);
  const { state, error } = model.client.connection;
  if (state === 'online' || state === 'closed') return '';
  if (own.why) return own.why;
  if (model.isEmbedded && ['unauthorized', 'token_expired'].includes(error?.name ?? '')) return ''; // for the developer
  return error?.code ? errorMessage(error, '') : '';
}

/** Renders the notices at the top of the window: that the app is offline, and that its storage has failed. */
export const offlineNote = (/** @type {Model} */ model) => [networkNote(model), storageNote(model)];

/** @param {Model} model */
function storageNote({ client }) {
  if (!client.connection.storageError) return nothing;
  return html`<p id="storage-failed" class="offline" role="alert">${t.storageFailed}</p>`;
}

/** The retry countdown is hidden from screen readers, which would otherwise announce it every second. */
function networkNote(/** @type {Model} */ model) {
  const { state, error, retryAtMs = 0 } = model.client.connection;
  const words = offlineReason(model) || (model.wasOffline ? t.noConnection : '');
  if (!words) return nothing;
  if (error?.name === 'banned')
    return html`<p id="why-offline" class="offline">${icon('ban')} <b role="status">${errorMessage(error)}</b></p>`;
  const seconds = state === 'offline' ? Math.max(0, Math.ceil((retryAtMs - Date.now()) / 1000)) : 0;
  return html`<p id="why-offline" class="offline">${icon('wifi-off')} <span role="status"><b>${words}</b> ${t.sentLater} <span class="said">${t.triesSoon}</span></span> <span aria-hidden="true">${t.triesIn(seconds)}</span></p>`;
}
