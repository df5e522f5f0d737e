// Validates the arguments of the public methods, so that an invalid argument causes an error instead of being
// silently ignored. This module checks types and option names. The server checks lengths, limits and permissions.
import { toCamel } from './codec.js';
import { ParleyError } from './errors.js';

/**
 * Returns the value to use for an argument, or throws if the argument is invalid.
 * @typedef {(value: any, name: string) => any} Check
 */

/** @param {string} message */
export const invalid = (message) => new ParleyError({ name: 'invalid', message, code: 103 });

/** @param {unknown} value */
function describe(value) {
  if (typeof value === 'string') return value.length > 40 ? 'a long string' : JSON.stringify(value);
  if (Array.isArray(value)) return value.length > 0 ? 'an array' : 'an empty array';
  if (typeof value === 'function') return 'a function';
  return value && typeof value === 'object' ? `an object (${value.constructor?.name ?? 'Object'})` : String(value);
}

/** @param {string} expected @param {(value: any) => boolean} isValid @returns {Check} */
export const is = (expected, isValid) => (value, name) => {
  if (!isValid(value)) throw invalid(`${name} must be ${expected}, got ${describe(value)}`);
  return value;
};
/**
 * Makes an argument optional. `null` counts as absent, as it does on the server.
 * @param {Check} check @returns {Check}
 */
export const optional = (check) => (value, name) =>
  value === undefined || value === null ? undefined : check(value, name);
/** @param {string[]} values */
const oneOf = (...values) => is(`one of ${values.join(', ')}`, (value) => values.includes(value));
/** @param {number} min @param {number} [max] */
const integer = (min, max) =>
  is(
    max ? `an integer from ${min} to ${max}` : `an integer of at least ${min}`,
    (value) => Number.isSafeInteger(value) && value >= min && value <= (max ?? Infinity),
  );
/** @param {Check} check @param {number} [min] @returns {Check} */
export const list = (check, min = 0) => {
  const array = is(min ? 'a non-empty array' : 'an array', (value) => Array.isArray(value) && value.length >= min);
  return (value, name) => Array.from(array(value, name), (one, i) => check(one, `${name}[${i}]`));
};

/** @type {Check} */
const any = (value) => value;
export const text = is('a string', (value) => typeof value === 'string');
export const id = is('a non-empty string', (value) => typeof value === 'string' && value !== '');
/** @type {Check} */
export const user = (value, name) => (Number.isSafeInteger(value) ? String(value) : id(value, name));
const seq = integer(1);
export const count = integer(0); // 0 means absent
const pageSize = integer(1, 200);
const boolean = is('true or false', (value) => [true, false, 0, 1].includes(value));
/** @type {Check} */
export const flag = (value, name) => (value === undefined ? value : Boolean(boolean(value ?? false, name)));
const callback = is('a function', (value) => typeof value === 'function');
const record = is('an object', (value) => Boolean(value) && typeof value === 'object' && !Array.isArray(value));
const role = oneOf('owner', 'admin', 'member');
const rule = oneOf('none', 'owner', 'admin', 'member');
// Checks a timestamp in ms. A value before 1973 is rejected, because it is almost certainly a duration or a
// timestamp in seconds.
const time = is(
  '0 or a time in ms since the Unix epoch',
  (value) => Number.isSafeInteger(value) && (value === 0 || value >= 1e11),
);

/**
 * Checks an object whose fields are all optional. Field names may also be in snake_case, as in the protocol.
 * @param {Record<string, Check>} fields
 * @param {{some?: string[], exclusive?: string[]}} [rules] At least one field of `some` must be set, and at most one
 *   of `exclusive`.
 * @returns {Check}
 */
export const object =
  (fields, { some, exclusive = [] } = {}) =>
  (value, name) => {
    /** @type {Record<string, any>} */
    const result = {};
    for (const [given, inner] of Object.entries(record(value, name))) {
      if (inner === undefined || inner === null) continue;
      const key = toCamel(given);
      if (!Object.keys(fields).includes(key))
        throw invalid(`${name} has the unknown field "${given}"; the fields are ${Object.keys(fields).join(', ')}`);
      result[key] = fields[key](inner, `${name}.${key}`);
    }
    if (some && !some.some((key) => key in result)) throw invalid(`${name} must have one of ${some.join(', ')}`);
    if (exclusive.filter((key) => result[key]).length > 1)
      throw invalid(`${name} must have only one of ${exclusive.join(', ')}`);
    return result;
  };
/** @type {typeof object} */
export const options = (fields, rules) => optional(object(fields, rules));

const CHAT_OR_USER = { some: ['chat', 'to'], exclusive: ['chat', 'to'] };
const noFallback = is(
  'false, because content behind a failed conversion is never sent',
  (value) => value === false || value === 0,
);
/** @type {Record<string, Check>} A deprecated option of the public API. The methods do not get its value. */
export const FALLBACK = { plaintextFallback: (value, name) => void noFallback(value, name) };
/** A method that serves as a callback may get an index or an event in this argument. @type {Check} */
export const fallback = (value, name) =>
  value?.constructor === Object || value?.plaintextFallback !== undefined ? object(FALLBACK)(value, name) : undefined;
const MENTIONS = { mentions: list(user), mentionAll: flag };
const page = options({ after: (value, name) => value && user(value, name), limit: pageSize });
const FILTERS = { sender: user, since: time, until: time, hasFile: flag, exclude: text };
const search = { words: text, options: options({ chat: id, after: text, limit: seq, signal: record, ...FILTERS }) };
const shown = object({ to: oneOf('known', 'contacts', 'nobody'), except: list(user) });
const access = oneOf('members', 'anyone');
const notify = oneOf('all', 'mentions');
const rules = {
  add: rule,
  rename: rule,
  pin: rule,
  post: rule,
  mentionAll: role,
  keepDays: count,
  disappearS: is(
    '0, or an integer from 5 to 2419200',
    (value) => value === 0 || (Number.isInteger(value) && value >= 5 && value <= 2419200),
  ),
  join: access,
  read: access,
  encrypted: oneOf('on'),
  grow: oneOf('on', 'off'),
  listSubscribers: oneOf('on', 'off'),
  listed: oneOf('on', 'off'),
  slowS: integer(0, 86400),
  notify,
};
const joinTarget = object({ chat: id, invite: id }, { some: ['chat', 'invite'], exclusive: ['chat', 'invite'] });
const ENVELOPE = {
  chat: id,
  to: user,
  contentType: text,
  attachments: list(record),
  replyTo: count,
  replyToId: id,
  cursorEra: id,
  threadOnly: flag,
  ...MENTIONS,
  metadata: record,
  clientMsgId: id,
  ...FALLBACK,
};
const poll = object({ options: integer(2, 10), choices: integer(1, 3), untilMs: time }, { some: ['options'] });
const message = object({ ...ENVELOPE, body: text, forward: record, silent: flag, poll }, CHAT_OR_USER);
const history = options(
  { before: count, after: count, around: count, limit: pageSize, thread: count, messagesOnly: flag, main: flag },
  { exclusive: ['before', 'after', 'around'] },
);
const push = object({
  zone: text,
  locale: text,
  previews: flag,
  previewChoice: oneOf('none', 'default', 'off'),
  quiet: list(object({ from: count, to: count })),
});
const device = object({
  platform: oneOf('none', 'apns', 'fcm', 'web'),
  token: text,
  app: text,
  sandbox: flag,
  endpoint: text,
  p256dh: text,
  auth: text,
  key: text,
});

/** @typedef {Record<string, Record<string, Check>>} Signatures Method -> parameter -> check. */

/** @type {Signatures} The synchronous methods of Client, which throw on an invalid argument. */
export const SYNCHRONOUS = {
  open: { chat: id, on: flag },
  typing: { chat: id, on: flag },
  sendEvent: { chat: id, name: id, data: optional(text) },
  watch: { users: (value, name) => list(user)([value].flat(), name) },
  setActivity: { activity: oneOf('active', 'away', 'inactive') },
  networkChanged: {},
  searchPages: search,
};

/** @type {Signatures} The asynchronous methods of Client, which reject on an invalid argument. */
export const ASYNCHRONOUS = {
  send: { message },
  stream: { message: object(ENVELOPE, CHAT_OR_USER), pieces: any, options: options({ signal: record, restart: flag }) },
  stopStream: { chat: id, seq },
  cancel: { id },
  edit: { chat: id, seq, body: text, options: options({ ...MENTIONS, metadata: record, messageId: id, ...FALLBACK }) },
  editMetadata: { chat: id, seq, metadata: record, options: fallback },
  remove: { chat: id, seq, options: options({ forMe: flag }) },
  react: { chat: id, seq, reaction: id, on: flag },
  pin: { chat: id, seq, on: flag },
  report: { chat: id, seq, reason: optional(text) },
  createGroup: {
    name: optional(text),
    members: optional(list(user)),
    options: options({
      history: oneOf('all', 'from_join'),
      metadata: record,
      encrypted: flag,
      disappearS: rules.disappearS,
    }),
  },
  createDirect: { user, options: options({ encrypted: flag, disappearS: rules.disappearS, ...FALLBACK }) },
  encryptChat: { chat: id, options: fallback },
  rename: { chat: id, name: text },
  patchMetadata: { target: record, patch: record, expected: optional(record) },
  setMetadata: { chat: id, metadata: record },
  getChat: { chat: id },
  deleteChat: { chat: id, options: options({ forget: flag }) },
  setPicture: { chat: id, picture: optional(record) },
  addMembers: { chat: id, members: list(user, 1) },
  removeMembers: { chat: id, members: list(user, 1) },
  leave: { chat: id },
  setRole: { chat: id, user, role },
  setRules: { chat: id, rules: object(rules, { some: Object.keys(rules) }) },
  createChannel: { name: text, subscribers: optional(list(user)) },
  convert: { chat: id, to: oneOf('channel', 'group') },
  setNotify: { chat: id, notify },
  heads: { chats: list(id) },
  join: { target: joinTarget },
  peek: { target: joinTarget },
  browse: { options: options({ prefix: text, after: text, limit: integer(1, 100) }) },
  createInvite: { chat: id, options: options({ untilMs: time, uses: count }) },
  invites: { chat: id },
  revokeInvite: { chat: id, inviteId: id },
  ban: { chat: id, user, options: options({ untilMs: time, mute: flag, deleteMessages: flag }) },
  unban: { chat: id, user },
  bans: { chat: id, options: page },
  answer: { chat: id, accept: boolean },
  read: { chat: id, seq: optional(seq) },
  replyInThread: { message: record },
  followThread: { chat: id, thread: seq, on: flag },
  readThread: { chat: id, thread: seq, seq: optional(seq) },
  threadRoot: { chat: id, thread: seq },
  activeThreads: { chat: id, options: options({ limit: integer(1, 100) }) },
  markUnread: { chat: id, on: flag, seq: optional(count) },
  clearChat: { chat: id, seq: optional(seq) },
  muteChat: { chat: id, untilMs: time },
  pinChat: { chat: id, on: flag },
  archiveChat: { chat: id, on: flag },
  tagChat: { chat: id, tags: list(id) },
  saveDraft: { chat: id, body: text, replyTo: optional(count), options: fallback },
  block: { user, on: flag },
  addContact: { user, name: optional(text) },
  removeContact: { user },
  setName: { name: text },
  // `user` and the later fields are accepted, so that the result of card() can be changed and passed back.
  setCard: {
    card: object({
      avatar: text,
      largeAvatar: text,
      locale: text,
      zone: text,
      user,
      name: text,
      metadata: record,
      guest: flag,
    }),
  },
  saveSettings: { settings: object({ hideRead: flag, requests: flag, push }) },
  setAudience: { audience: object({ online: shown, lastSeen: shown }) },
  setStatus: { status: object({ show: oneOf('auto', 'away', 'busy', 'invisible'), text, untilMs: time }) },
  registerPush: { registration: optional((value, name) => (value.toJSON ? value : device(value, name))) },
  upload: {
    where: (value, name) => object({ chat: id, to: user }, CHAT_OR_USER)({ chat: value?.chat, to: value?.to }, name),
    file: any,
    options: options({
      name: text,
      contentType: text,
      onProgress: callback,
      onBegin: callback,
      resume: text,
      signal: record,
      encrypt: flag,
      ...FALLBACK,
    }),
  },
  file: { chat: id, seq, ref: id },
  fileUrl: { chat: id, seq, ref: id },
  history: { chat: id, options: history },
  storedReactions: { chat: id, after: count },
  search: { words: text, options: options({ chat: id, limit: seq, ...FILTERS }) },
  searchOlder: { words: text, chat: id, before: optional(count) },
  searchServer: search,
  who: { chat: id, seq, options: page },
  members: { chat: id, options: page },
  blocks: { options: page },
  contacts: { options: page },
  unreadTotals: {},
  filterChats: {
    filter: object({
      unread: flag,
      kind: oneOf('group', 'direct', 'channel'),
      archived: flag,
      tag: id,
      metadata: record,
      before: count,
      pageToken: text,
      limit: integer(1, 100),
    }),
  },
  searchUsers: { prefix: text, options: options({ after: text, limit: integer(1, 100) }) },
  card: { user },
  cards: { users: list(user) },
  pushes: { message: optional(record) },
  devices: {},
  logOutDevice: { device: id },
  request: { type: id, fields: optional(record) },
};

/** @type {Signatures} The methods of `client.encryption`. */
export const ENCRYPTION = {
  unlock: { key: text },
  reset: { key: optional(id) },
  removeDevice: { id },
  answerApproval: { id, accept: boolean },
  identity: { user, chat: optional(id) },
  verify: { user, identity: id },
};

export const ENCRYPTION_OPTIONS = object({
  recoveryKey: is('a string, a function or false', (value) => value === false || /string|function/.test(typeof value)),
  required: flag,
  lazy: flag,
  keepSessions: flag,
});

const CLIENT_OPTIONS = object({
  url: any,
  user: any,
  tenant: text,
  token: any,
  file: id,
  storage: callback,
  keep: is('a positive integer or Infinity', (value) => value === Infinity || (Number.isInteger(value) && value > 0)),
  region: text,
  encryption: is('the result of encryption()', (value) => typeof value.attach === 'function'),
  threads: is('the export of @parley/client/threads', (value) => typeof value === 'function'),
  name: text,
});

/**
 * Throws a TypeError if the options of the Client constructor, or those that `check` describes, are invalid.
 * @param {object} given
 */
export function checkOptions(given, check = CLIENT_OPTIONS) {
  try {
    check(given, 'options');
  } catch (error) {
    throw new TypeError(/** @type {Error} */ (error).message);
  }
}

/**
 * Wraps the listed methods of a class, so that each checks its arguments first.
 * @param {{prototype: any}} target
 * @param {Signatures} signatures
 * @param {'throw' | 'reject'} how How the methods report an invalid argument.
 */
export function checkArguments({ prototype }, signatures, how) {
  for (const [method, parameters] of Object.entries(signatures)) {
    const original = prototype[method];
    prototype[method] = function (/** @type {any[]} */ ...args) {
      let checked;
      try {
        checked = Object.entries(parameters).map(([name, check], i) => check(args[i], `${method}: ${name}`));
      } catch (error) {
        if (how === 'throw') throw error;
        return Promise.reject(error);
      }
      return original.apply(this, checked);
    };
  }
}
