// The service worker. It caches the app's files so that the app opens offline, and shows notifications even when no tab
// is open. Clicking a notification opens its chat.

/** @typedef {{version: string, files: Record<string, string>}} Release */
/** @typedef {{title?: string, body?: string, tag?: string, chat?: string}} Payload */

const worker = /** @type {ServiceWorkerGlobalScope & {release?: Release}} */ (/** @type {unknown} */ (globalThis));

const ANSWER_MS = 500; // timeout for a tab to answer a query from the worker
const PAGE_MS = 5000; // network timeout before the app is served from the cache

// ---- offline cache ----

// scripts/web/page.sh prepends the `release` object. It holds a version that changes with every release, and the
// SHA-256 hash of each file.
const { version, files } = worker.release ?? { version: '', files: {} };
// prefix of this app's cache names; other applications on this origin may have caches too
const PREFIX = 'parley ';
// Responses vary by Origin, which a request for a module sends and fillCache() does not. A retried import has a query.
const LOOKUP = { ignoreVary: true, ignoreSearch: true };
const openCache = () => caches.open(PREFIX + version);

// Caches all of the app's files or none. During a rolling upgrade, a server that still runs the old release may return
// a file whose hash does not match. Caching then fails, and a later attempt fills the cache.
async function fillCache() {
  const cache = await openCache();
  await cache.addAll(
    Object.entries(files).map(([file, hash]) => new Request(file, { cache: 'no-cache', integrity: `sha256-${hash}` })),
  );
}

// Fills the cache if an earlier attempt failed.
const ensureCache = async () => (await (await openCache()).match('./')) ?? fillCache();

async function deleteOldCaches() {
  for (const name of await caches.keys())
    if (name.startsWith(PREFIX) && name !== PREFIX + version) await caches.delete(name);
}

// True if the server was down at the last page load. All files are then served from the cache.
let isServerDown = false;

/**
 * Fetches the app's HTML, falling back to the cache on a timeout, a network error or a 5xx response.
 * @param {Request} request
 */
async function openPage(request) {
  /** @type {Promise<undefined>} */
  const late = new Promise((done) => setTimeout(done, PAGE_MS));
  const answer = await Promise.race([fetch(request), late]).catch(() => undefined);
  const page = answer && answer.status < 500 ? undefined : await (await openCache()).match('./');
  isServerDown = Boolean(page);
  return page ?? answer ?? fetch(request);
}

/**
 * Returns true for the app's files, some of which the page first requests long after it has loaded.
 * @param {Request} request
 */
const isLoadedOnDemand = ({ method, url }) =>
  method === 'GET' &&
  url.startsWith(worker.registration.scope) &&
  Object.hasOwn(files, url.slice(worker.registration.scope.length).split('?')[0]);

/**
 * Fetches a file of the app, falling back to the cache if the connection was lost after the page loaded.
 * @param {Request} request
 */
async function fetchOrCached(request) {
  const answer = await fetch(request).catch(() => undefined);
  if (answer?.ok) return answer;
  return (await (await openCache()).match(request, LOOKUP)) ?? answer ?? Response.error();
}

/** @param {FetchEvent} e */
function onFetch(e) {
  const { request } = e;
  if (request.mode === 'navigate') {
    if (new URL(request.url).pathname !== new URL(worker.registration.scope).pathname) return;
    const opening = openPage(request);
    e.respondWith(opening);
    e.waitUntil(opening.then(() => (isServerDown ? undefined : ensureCache())).catch(() => {}));
  } else if (isServerDown && request.method === 'GET') {
    e.respondWith(
      openCache()
        .then((cache) => cache.match(request, LOOKUP))
        .then((file) => file ?? fetch(request)),
    );
  } else if (isLoadedOnDemand(request)) {
    e.respondWith(fetchOrCached(request));
  }
}

// ---- notifications ----

/**
 * Shows a push notification. `chat` is a hash that identifies the chat with the newest message (see hashOf() in
 * notify.js). Unless it is also the tag, the text summarizes all chats, so older notifications are closed.
 * @param {Payload} payload
 */
async function show({ title = 'parley', body, tag, chat }) {
  for (const old of await worker.registration.getNotifications()) if (tag !== chat && old.tag !== tag) old.close();
  const options = { body, tag, renotify: true, data: { chat } }; // TypeScript's NotificationOptions lacks `renotify`
  await worker.registration.showNotification(title, options);
  // An open tab shows the exact count on the app's icon (alerts/badge.js). Without one, show a dot.
  if ((await worker.clients.matchAll({ type: 'window' })).length === 0) await navigator.setAppBadge?.().catch(() => {});
}

/**
 * Sends a question to a tab and resolves with its answer. The answer is always false if the user who receives the
 * notifications is not logged in there. Otherwise, {chat} opens that chat and returns true, and {looks} returns
 * whether the user is looking at the tab.
 * @param {Client} page
 * @param {{chat: string} | {looks: true}} question
 * @returns {Promise<boolean>}
 */
function queryTab(page, question) {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.onmessage = (e) => resolve(e.data);
    setTimeout(() => resolve(false), ANSWER_MS);
    page.postMessage(question, [port2]);
  });
}

/**
 * Shows a notification that a tab has requested, unless the user is looking at one of the tabs. Every open tab sends
 * this request for the same message. The notification's tag is the chat, so the browser shows only one per chat.
 * @param {Payload & {title: string}} payload
 */
async function showUnlessSeen({ title, body, chat }) {
  const looks = (await worker.clients.matchAll({ type: 'window' })).map((page) => queryTab(page, { looks: true }));
  if (!(await Promise.all(looks)).includes(true))
    await worker.registration.showNotification(title, { body, tag: chat, data: { chat } });
}

/**
 * Opens the chat in an existing tab of the user, or else in a new one.
 * @param {string} chat
 */
async function open(chat) {
  for (const page of await worker.clients.matchAll({ type: 'window', includeUncontrolled: true })) {
    if (await queryTab(page, { chat })) return page.focus();
  }
  return worker.clients.openWindow(`./#chat=${chat}`);
}

worker.addEventListener('install', (e) =>
  e.waitUntil(
    fillCache()
      .catch(() => {}) // notifications work even if caching fails

      .then(() => worker.skipWaiting()),
  ),
);
// Also take over tabs that are already open.
worker.addEventListener('activate', (e) => e.waitUntil(deleteOldCaches().then(() => worker.clients.claim())));
worker.addEventListener('fetch', onFetch);
worker.addEventListener('message', (e) => e.waitUntil(showUnlessSeen(e.data)));
worker.addEventListener('push', (e) => e.waitUntil(show(/** @type {PushMessageData} */ (e.data).json())));
worker.addEventListener('notificationclick', (e) => {
  e.notification.close();
  e.waitUntil(open(e.notification.data.chat));
});
