// Installs the service worker, and offers a reload once the server has another release of the app. An upgrade of the
// server causes a reconnect, so each one looks for a new release.
import { html, nothing } from './lit.js';
import { model } from './model.js';
import { t } from '../client/view/texts.js';

const WORKER = 'worker.js';

let isOutdated = false;

/** Resolves when a reload would get the server's release, and no longer the one in the worker's cache. */
async function updateWorker() {
  const registration = await navigator.serviceWorker.register(WORKER);
  if (registration.active) await registration.update();
  const next = registration.installing ?? registration.waiting;
  while (next && !['activated', 'redundant'].includes(next.state))
    await new Promise((done) => next.addEventListener('statechange', done, { once: true }));
}

/**
 * The worker starts with the list of its release's files (scripts/web/page-manifest.mjs), which a page can read even if
 * it may not have a worker. The name of the file with this code is a hash of all parts of the app.
 */
async function compareRelease() {
  const text = await (await fetch(WORKER, { cache: 'no-cache' })).text();
  if (!text.startsWith('globalThis.release')) return; // an error page, or a proxy's login
  isOutdated = !text.includes(new URL(import.meta.url).pathname.replace(/.*\//, ''));
  model.changed();
}

export function startUpgrades() {
  model.listen('connection', async ({ live }) => {
    if (!live) return;
    await updateWorker().catch(() => {}); // service workers need HTTPS or localhost
    await compareRelease().catch(() => {}); // the next connection tries again
  });
}

export const upgradeOffer = () =>
  isOutdated
    ? html`<p id="upgraded" class="upgraded"><span role="status">${t.upgraded}</span> <button type="button" @click=${() => location.reload()}>${t.reload}</button></p>`
    : nothing;
