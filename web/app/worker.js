// The service worker. It caches the app's files so that the app opens offline, and shows notifications even when no tab
// is open. Clicking a notification opens its chat.

const ANSWER_MS = 500; // timeout for a tab to answer a query from the worker
const PAGE_MS = 5000; // network timeout before the app is served from the cache

// ---- offline cache ----

/**
 * Injected by scripts/page.sh. `version` changes with every release; `files` maps each path to its SHA-256.
 * @type {{version: string, files: Record<string, string>}}
 */
const { version, files } = globalThis.release ?? { version: '', files: {} };
const PREFIX = 'parley '; // other applications on this origin may have caches too
const kept = () => caches.open(PREFIX + version);

// Caches all files or none. During a rolling upgrade an old edge may serve a file that fails the integrity check; the
// next attempt then fills the cache.
async function keep() {
  const cache = await kept();
  await cache.addAll(
    Object.entries(files).map(([file, hash]) => new Request(file, { cache: 'no-cache', integrity: `sha256-${hash}` })),
  );
}

// Fills the cache if an earlier attempt failed.
const keepMissing = async () => (await (await kept()).match('./')) ?? keep();

async function forgetOthers() {
  for (const name of await caches.keys())
    if (name.startsWith(PREFIX) && name !== PREFIX + version) await caches.delete(name);
}

let isAway = false; // the server was down at the last navigation, so serve all files from the cache

/**
 * Fetches the app's HTML, falling back to the cache on a timeout, a network error or a 5xx response.
 * @param {Request} request
 */
async function openPage(request) {
  const late = new Promise((done) => setTimeout(done, PAGE_MS));
  const answer = await Promise.race([fetch(request), late]).catch(() => undefined);
  const page = answer?.status < 500 ? undefined : await (await kept()).match('./');
  isAway = Boolean(page);
  return page ?? answer ?? fetch(request);
}

/** @param {FetchEvent} e */
function answer(e) {
  const { request } = e;
  if (request.mode === 'navigate') {
    if (new URL(request.url).pathname !== new URL(registration.scope).pathname) return;
    const opening = openPage(request);
    e.respondWith(opening);
    e.waitUntil(opening.then(() => isAway || keepMissing()).catch(() => {}));
  } else if (isAway && request.method === 'GET') {
    e.respondWith(
      kept()
        .then((cache) => cache.match(request))
        .then((file) => file ?? fetch(request)),
    );
  }
}

// ---- notifications ----

// Shows a push notification. Its text covers all unread messages, so older notifications are closed. `chat` is the hash
// of the chat with the newest message.
async function show({ title = 'parley', body, tag, chat }) {
  for (const old of await registration.getNotifications()) if (old.tag !== tag) old.close();
  await registration.showNotification(title, { body, tag, renotify: true, data: { chat } });
}

// Asks a tab whether it belongs to the notified user. With {chat}, such a tab also opens that chat. With {looks}, it
// answers true only if the user is looking at it.
function asks(page, question) {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.onmessage = (e) => resolve(e.data);
    setTimeout(() => resolve(false), ANSWER_MS);
    page.postMessage(question, [port2]);
  });
}

// Shows a local notification unless the user is looking at any tab. Every tab reports the same message, so the tag
// limits this to one notification per chat.
async function showUnlessSeen({ title, body, chat }) {
  const looks = (await clients.matchAll({ type: 'window' })).map((page) => asks(page, { looks: true }));
  if (!(await Promise.all(looks)).includes(true))
    await registration.showNotification(title, { body, tag: chat, data: { chat } });
}

async function open(chat) {
  for (const page of await clients.matchAll({ type: 'window', includeUncontrolled: true })) {
    if (await asks(page, { chat })) return page.focus();
  }
  return clients.openWindow(`./#chat=${chat}`);
}

addEventListener('install', (e) =>
  e.waitUntil(
    keep()
      .catch(() => {})
      .then(() => skipWaiting()),
  ),
); // notifications work even if caching fails
// also take over tabs that are already open
addEventListener('activate', (e) => e.waitUntil(forgetOthers().then(() => clients.claim())));
addEventListener('fetch', answer);
addEventListener('message', (e) => e.waitUntil(showUnlessSeen(e.data)));
addEventListener('push', (e) => e.waitUntil(show(e.data.json())));
addEventListener('notificationclick', (e) => {
  e.notification.close();
  e.waitUntil(open(e.notification.data.chat));
});
