// Notifications of this browser: asks for permission when somebody wants them, and tells the server where to ring. If the server rings
// no browsers, the page does it itself, as long as it is open. worker.js shows the notifications; a click on one comes back here and
// opens its chat, and when that is read the notification goes.
import { model } from './model.js';
import { openChat } from './open.js';
import { isQuiet } from './quiet.js';
import { isKept, ofBrowser } from './storage.js';
import { t } from './texts.js';
import { callOf, describe } from './format.js';

/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Message} Message */

const READ_MS = 500; // pause before read notifications are looked for
const RING_MS = 1000; // after a pause the messages may come before the news of what was read elsewhere
const PAGE = 'page'; // stands for a device in the hashes of chats that the page itself rings for

let key = ''; // with which one subscribes; empty: this server rings no browsers
let wanted = new URLSearchParams(location.hash.slice(1)).get('chat'); // the hash of a chat: a click on a notification has opened this page
if (wanted !== null) history.replaceState(null, '', location.pathname);

// Who has turned notifications on in this browser: {user, devices}. devices: for which of the user's devices a notification may be.
const recall = () => JSON.parse(ofBrowser.getItem('notified') ?? 'null');

const canNotify = () => Boolean(isKept && globalThis.Notification && navigator.serviceWorker);
const rings = () => Boolean(key && 'PushManager' in globalThis);
/** Is there something to turn on, or to say about it? Browsers have notifications only on https and localhost. */
export const mayNotify = () => canNotify() || !isSecureContext;
const isMine = () => recall()?.user === model.me;
export const isNotified = () => isMine() && Notification.permission === 'granted';

// ---- where to ring ----

/** @param {ArrayBuffer} bytes */
const toText = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes)))
    .replace(/\+/g, '-')
    .replace(/\//g, '_')
    .replace(/=+$/, '');

// A subscription is good for the key with which it was made.
async function subscribe() {
  const worker = await navigator.serviceWorker.register('worker.js');
  const old = await worker.pushManager.getSubscription();
  if (old?.options.applicationServerKey && toText(old.options.applicationServerKey) === key) return old;
  await old?.unsubscribe();
  await navigator.serviceWorker.ready;
  return worker.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}

/** @param {string[]} devices */
const remember = (devices) =>
  ofBrowser.setItem('notified', JSON.stringify({ user: model.me, devices: [PAGE, ...devices] }));

async function register() {
  if (!rings()) return remember([]);
  const { endpoint, keys = {} } = (await subscribe()).toJSON();
  await model.client.registerPush({ platform: 'web', endpoint, p256dh: keys.p256dh, auth: keys.auth, key });
  const { devices = [] } = await model.client.pushes();
  remember(devices.map(({ device }) => device));
}

// In the user's language, and for the quiet hours that another client may set.
function savePlace() {
  const { settings } = model.client.me;
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (!settings.push?.zone)
    model.client
      .saveSettings({ ...settings, push: { ...settings.push, zone, locale: navigator.language } })
      .catch(() => {});
}

/** Called by a click: browsers ask nobody otherwise. @param {boolean} on */
export async function turnNotifications(on) {
  if (!isSecureContext) throw new Error(t.needsHttps);
  if (!on) return stopNotifying();
  if ((await Notification.requestPermission()) !== 'granted') throw new Error(t.notAllowed);
  await register();
  savePlace();
}

// Waits for no server: without a subscription nothing arrives here.
export async function stopNotifying() {
  if (!isMine()) return;
  ofBrowser.removeItem('notified');
  model.client.registerPush().catch(() => {});
  const worker = await navigator.serviceWorker.getRegistration();
  await (await worker?.pushManager?.getSubscription())?.unsubscribe();
  for (const one of (await worker?.getNotifications()) ?? []) one.close();
}

// ---- the page rings ----

const isLookedAt = () => model.isActive && document.hasFocus();

/** @param {Message} message */
async function ring(message) {
  const { client, names, me } = model;
  if (rings() || !isNotified() || isLookedAt() || message.kind !== 'text' || message.deleted || message.sender === me)
    return;
  await new Promise((done) => setTimeout(done, RING_MS));
  const chat = client.chat(message.chat);
  const isMuted = chat && chat.mutedUntilMs > Date.now() && !message.mentions?.includes(me);
  if (!chat || chat.request || chat.readSeq >= message.seq || isMuted || isQuiet(client.me.settings.push)) return;
  const words = describe(message, names, me);
  const body = chat.kind === 'direct' ? words : `${callOf(names, me, message.sender)}: ${words}`;
  const worker = await navigator.serviceWorker.ready;
  worker.active?.postMessage({ title: model.titleOf(chat), body, chat: await hashOf(PAGE, chat.id) });
}

// ---- which chat ----

// The server names a chat by the first half of SHA-256(device, 0, chat).
/** @param {string} device @param {string} chat */
async function hashOf(device, chat) {
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(`${device}\0${chat}`));
  return Array.from(new Uint8Array(hash, 0, 16), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** @param {string} hash @returns {Promise<Chat | undefined>} */
async function chatOf(hash) {
  for (const device of recall()?.devices ?? []) {
    for (const chat of model.client.chats) if (hash === (await hashOf(device, chat.id))) return chat;
  }
}

async function openWanted() {
  const hash = wanted;
  const isLast = model.client.connection.live; // no more chats will come
  const chat = hash ? await chatOf(hash) : undefined;
  if (hash !== wanted || !(chat || isLast)) return;
  wanted = null;
  if (chat) openChat(chat.id);
}

// ---- what is read ----

let reading = 0;
async function closeRead() {
  reading = 0;
  const worker = await navigator.serviceWorker.getRegistration();
  for (const one of (await worker?.getNotifications()) ?? []) {
    const chat = await chatOf(one.data.chat);
    if (chat?.last && model.unread.of(chat) === 0) one.close();
  }
}

export function startNotifications() {
  let said = ''; // the connection for which the subscription was said
  model.client.on('connection', ({ state, server }) => {
    key = server?.pushKey ?? key;
    if (state !== 'online' || !server || said === server.session) return;
    said = server.session;
    if (canNotify() && isNotified()) register().catch(() => {}); // the next start tries again
  });
  model.client.on('message', (message) => void ring(message).catch(() => {}));
  model.onChange(() => {
    if (wanted) openWanted();
    if (canNotify() && isNotified()) reading ||= window.setTimeout(closeRead, READ_MS);
  });
  navigator.serviceWorker?.addEventListener('message', (e) => {
    e.ports[0].postMessage(isMine() && (!e.data.looks || isLookedAt()));
    if (!isMine() || e.data.looks) return;
    wanted = e.data.chat;
    model.changed();
  });
  navigator.serviceWorker?.startMessages();
}
