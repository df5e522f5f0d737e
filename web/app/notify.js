// Browser notifications: requests permission and registers a Web Push subscription with the server. If the server has
// no Web Push key, the open page triggers notifications itself. In both cases, worker.js displays them. Clicking a
// notification opens its chat or thread, and reading a chat closes its notifications.
import { model } from './model.js';
import { ChatPick } from './navigation/pick.js';
import { openChat, openChatAndPanel } from './open.js';
import { isQuietHours } from './quiet.js';
import { hasStorage, browserStorage } from './storage.js';
import { openThread, unreadThreads } from './threads/start.js';
import { t } from '../client/view/texts.js';
import { isFromBlocked } from '../client/view/blocked.js';
import { shownOf } from '../client/view/shown.js';

/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Message} Message */

const READ_MS = 500; // delay before closing the notifications of chats that were read
// Delay before the page itself shows a notification. After a reconnect, a message can arrive before the read receipt
// that shows that the user has already read it on another device.
const NOTIFY_DELAY_MS = 1000;
// A notification identifies its chat by a hash of a device name and the chat ID (see hashOf()). PAGE is the device name
// for notifications that the page triggers itself, without Web Push.
const PAGE = 'page';
// The key in localStorage that names the last `model.owner` who has answered the offer of notifications.
export const OFFER_ANSWERED = 'notifications answered';
// The cache in which worker.js finds what it needs to register a new subscription. A worker has no localStorage.
const RENEWAL = 'parley-push';

/** @type {() => {token: string, database: string} | undefined} */
let loginForWorker;
let key = ''; // the server's VAPID public key; empty if Web Push is disabled
const link = new URLSearchParams(location.hash.slice(1));
/** @type {{chat: string | null, thread?: number, pick?: ChatPick} | null} From a clicked notification. `chat` is a hash. */
let wanted = link.has('chat') ? { chat: link.get('chat'), thread: Number(link.get('thread')) } : null;
if (wanted) history.replaceState(null, '', location.pathname);
let opened = ''; // the chat of a clicked notification that names no thread, until the connection is live

// Returns this browser's notification settings as {user, devices}, or null if notifications are off. `user` is the
// `model.owner` that enabled them. `devices` lists the device names that chatOf() tries when it matches a notification's
// hash to a chat.
const readRegistration = () => JSON.parse(browserStorage.getItem('notified') ?? 'null');

export const canNotify = () => Boolean(hasStorage && globalThis.Notification && navigator.serviceWorker);
export const hasWebPush = () => Boolean(key && 'PushManager' in globalThis);
/**
 * Returns true if the settings should offer notifications. It is also true on plain HTTP, so that the settings can
 * explain that notifications need HTTPS.
 */
export const offersNotifications = () => canNotify() || !isSecureContext;
const isMine = () => readRegistration()?.user === model.owner;
export const notificationsEnabled = () => isMine() && Notification.permission === 'granted';

// ---- Web Push subscription ----

/** @param {ArrayBuffer} bytes */
const toText = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes)))
    .replace(/\+/g, '-')
    .replace(/\//g, '_')
    .replace(/=+$/, '');

// Returns a subscription for the server's current key, replacing one that was created for another key.
async function subscribe() {
  const worker = await navigator.serviceWorker.register('worker.js');
  const old = await worker.pushManager.getSubscription();
  if (old?.options.applicationServerKey && toText(old.options.applicationServerKey) === key) return old;
  await old?.unsubscribe();
  await navigator.serviceWorker.ready;
  return worker.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}

/** @param {string[]} devices */
const saveRegistration = (devices) =>
  browserStorage.setItem('notified', JSON.stringify({ user: model.owner, devices: [PAGE, ...devices] }));

async function register() {
  // A browser has one subscription. If it stayed the same, it would also receive the other account's notifications.
  const previous = readRegistration();
  if (previous && !isMine()) await unsubscribe(previous.user);
  if (!hasWebPush()) return saveRegistration([]);
  const { endpoint, keys = {} } = (await subscribe()).toJSON();
  await model.client.registerPush({ platform: 'web', endpoint, p256dh: keys.p256dh, auth: keys.auth, key });
  const { devices = [] } = await model.client.pushes();
  saveRegistration(devices.map(({ device }) => device));
  await saveForWorker().catch(() => {}); // the next visit renews the subscription in any case
}

async function saveForWorker() {
  const renewal = JSON.stringify({ key, ...loginForWorker() });
  await (await caches.open(RENEWAL)).put(RENEWAL, new Response(renewal));
}

/** Deletes the worker's copy of the token. Plain HTTP has no caches. */
export const forgetRenewal = () => globalThis.caches?.delete(RENEWAL).catch(() => {});

// Saves the time zone and locale, which the server uses for quiet hours and for the language of notifications.
function saveLocale() {
  if (model.client.me.settings.push?.zone) return;
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const locale = browserStorage.getItem('language') ?? navigator.language;
  model.client.saveSettings({ push: { zone, locale } }).catch(() => {});
}

/**
 * Enables or disables notifications. Call it from a click handler, because the permission prompt needs a user gesture.
 * @param {boolean} on
 */
export async function setNotifications(on) {
  if (!isSecureContext) throw new Error(t.needsHttps);
  if (!on) return stopNotifying();
  if ((await Notification.requestPermission()) !== 'granted') throw new Error(t.notAllowed);
  await register();
  saveLocale();
}

// Disables notifications. It does not wait for the server's response, because cancelling the browser's push
// subscription already stops delivery.
export async function stopNotifying() {
  if (isMine()) model.client.registerPush().catch(() => {});
  await unsubscribe(model.owner);
}

/** Cancels the browser's push subscription if it is this user's. It needs no connection. @param {string} user */
export async function unsubscribe(user) {
  if (readRegistration()?.user !== user) return;
  browserStorage.removeItem('notified');
  await forgetRenewal();
  const worker = await navigator.serviceWorker.getRegistration();
  await (await worker?.pushManager?.getSubscription())?.unsubscribe();
  for (const one of (await worker?.getNotifications()) ?? []) one.close();
}

// ---- local notifications ----

const isLookedAt = () => model.isActive && document.hasFocus();

/** @param {Message} message */
async function notifyLocally(message) {
  const { client, me } = model;
  if (
    hasWebPush() ||
    !notificationsEnabled() ||
    isLookedAt() ||
    message.kind !== 'text' ||
    message.silent ||
    message.deleted ||
    message.sender === me
  )
    return;
  // A translation usually follows its message.
  const stop = client.on('changed', (now) => {
    if (now.chat === message.chat && now.seq === message.seq) message = now;
  });
  await new Promise((done) => setTimeout(done, NOTIFY_DELAY_MS));
  stop();
  if (message.deleted) return;
  const chat = client.chat(message.chat);
  if (!chat || chat.request || isFromBlocked(model, message) || isQuietHours(client.me.settings.push)) return;
  const followed = message.thread ? client.thread(chat.id, message.thread) : undefined;
  const isMuted = chat.mutedUntilMs > Date.now() && !message.mentions?.includes(me);
  const isNews = followed
    ? followed.readSeq < message.seq
    : !message.threadOnly && !isMuted && chat.readSeq < message.seq;
  if (!isNews) return;
  const { author, text } = shownOf(model, message, { omitsPerson: chat.kind === 'direct' });
  // A notification would outlive a disappearing message, so it must not show the text.
  const words = message.expiresMs ? t.disappearingMessage : text;
  const body = author ? `${author}: ${words}` : words;
  const worker = await navigator.serviceWorker.ready;
  const hash = await hashOf(PAGE, chat.id);
  worker.active?.postMessage({ title: model.titleOf(chat), body, chat: hash, thread: followed?.thread });
}

// ---- chat hashes ----

/**
 * Computes the hash that identifies a chat in a push payload: the first 16 bytes of SHA-256(device, 0, chat), in hex.
 * @param {string} device
 * @param {string} chat
 */
async function hashOf(device, chat) {
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(`${device}\0${chat}`));
  return Array.from(new Uint8Array(hash, 0, 16), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/**
 * @param {string} hash
 * @returns {Promise<Chat | undefined>}
 */
async function chatOf(hash) {
  if (!isMine()) return; // another tenant may have a chat with the same ID
  for (const device of readRegistration()?.devices ?? []) {
    for (const chat of model.client.chats) if (hash === (await hashOf(device, chat.id))) return chat;
  }
}

async function openWanted() {
  const target = wanted;
  if (!target?.chat) return;
  target.pick ??= new ChatPick(model);
  // Once the connection is live, the chat list is complete, so this is the last attempt to find the chat.
  const isLast = model.client.connection.live;
  const chat = await chatOf(target.chat);
  if (target !== wanted || !(chat || isLast)) return;
  wanted = null;
  if (!chat) return target.pick.fail(t.chatNotFound);
  if (!target.pick.finish()) return;
  if (target.thread) return openChatAndPanel(model, chat.id, `thread-${target.thread}`);
  opened = chat.id;
  openChat(model, chat.id);
}

// A payload names its thread only under the policy `push_chat_ids`. Otherwise, it is about the chat's newest message.
function openNewestThread() {
  const { chat, panel } = model;
  const [newest] = unreadThreads(model, opened);
  const isNewest = chat?.id === opened && newest?.lastSeq >= (chat.last?.seq ?? 0);
  opened = '';
  if (isNewest && !panel) openThread(model, newest.thread);
}

// ---- closing read notifications ----

let reading = 0;
async function closeRead() {
  reading = 0;
  const worker = await navigator.serviceWorker.getRegistration();
  for (const one of (await worker?.getNotifications()) ?? []) {
    const chat = await chatOf(one.data.chat);
    if (chat?.last && chat.unread === 0 && unreadThreads(model, chat.id).length === 0) one.close();
  }
}

/** @param {typeof loginForWorker} readLogin */
export function startNotifications(readLogin) {
  loginForWorker = readLogin;
  let registeredSession = ''; // ID of the server session in which the push subscription was last registered
  model.listen('connection', ({ state, server }) => {
    key = server?.pushKey ?? key;
    if (state !== 'online' || !server || registeredSession === server.session) return;
    registeredSession = server.session;
    // if this fails, the next connection retries it
    if (canNotify() && notificationsEnabled()) register().catch(() => {});
  });
  const streams = new Set(); // IDs of streamed messages, whose notification waits for the final text
  model.listen('message', (message) => {
    if (message.stream === 'open') streams.add(message.messageId);
    else notifyLocally(message).catch(() => {});
  });
  model.listen('changed', (message) => {
    if (message.stream !== 'open' && streams.delete(message.messageId)) notifyLocally(message).catch(() => {});
  });
  model.onChange(() => {
    if (wanted) openWanted();
    if (opened && model.client.connection.live) openNewestThread();
    if (canNotify() && notificationsEnabled() && !reading) reading = window.setTimeout(closeRead, READ_MS);
  });
  navigator.serviceWorker?.addEventListener('message', (e) => {
    e.ports[0].postMessage(isMine() && (!e.data.looks || isLookedAt()));
    if (!isMine() || e.data.looks) return;
    if (e.data.renews) return void register().catch(() => {});
    wanted = e.data;
    model.changed();
  });
  navigator.serviceWorker?.startMessages();
}
