// The service worker of the page. It keeps the page's files in the browser, so that the page also opens without a connection, and it
// shows notifications, also when no page is open: a click on one leads to its chat.

const ANSWER_MS = 500; // a page that shows this user's chats says so within this time
const PAGE_MS = 5000; // without an answer for so long, the page opens from what is kept

// ---- the page's files ----

/** scripts/page.sh sets it: a new release has another version. files: path -> SHA-256. @type {{version: string, files: Record<string, string>}} */
const { version, files } = globalThis.release ?? { version: '', files: {} };
const PREFIX = 'parley '; // other applications of this origin have caches, too
const kept = () => caches.open(PREFIX + version);

// All or nothing. While a cluster is upgraded, some of them may come from an edge of the release before: then the next try has them.
async function keep() {
  const cache = await kept();
  await cache.addAll(
    Object.entries(files).map(([file, hash]) => new Request(file, { cache: 'no-cache', integrity: `sha256-${hash}` })),
  );
}

// The connection may have broken when they were to come.
const keepMissing = async () => (await (await kept()).match('./')) ?? keep();

async function forgetOthers() {
  for (const name of await caches.keys())
    if (name.startsWith(PREFIX) && name !== PREFIX + version) await caches.delete(name);
}

let isAway = false; // the server, when a page opened last: its other files then come from here, too

/** @param {Request} request for the page itself */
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

// The text says all that waits, so older notifications go. Each has the name of the chat with the newest message as a hash.
async function show({ title = 'parley', body, tag, chat }) {
  for (const old of await registration.getNotifications()) if (old.tag !== tag) old.close();
  await registration.showNotification(title, { body, tag, renotify: true, data: { chat } });
}

// Is this a page of the user whom the notification is for? {chat}: it then opens the chat. {looks}: and does somebody look at it?
function asks(page, question) {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.onmessage = (e) => resolve(e.data);
    setTimeout(() => resolve(false), ANSWER_MS);
    page.postMessage(question, [port2]);
  });
}

// A page has news, and does not know whether somebody looks at another one. Each page says it; there is one notification for a chat.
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
); // notifications need no files
addEventListener('activate', (e) => e.waitUntil(forgetOthers().then(() => clients.claim()))); // also pages that were there before it
addEventListener('fetch', answer);
addEventListener('message', (e) => e.waitUntil(showUnlessSeen(e.data)));
addEventListener('push', (e) => e.waitUntil(show(e.data.json())));
addEventListener('notificationclick', (e) => {
  e.notification.close();
  e.waitUntil(open(e.notification.data.chat));
});
