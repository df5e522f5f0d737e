// The part of end-to-end encryption that every application loads: `client.encryption`, and the handling of encrypted
// chats by a client without the option `encryption`. The rest is in encryption/.
import { checkArguments, ENCRYPTION } from './arguments.js';
import { ParleyError } from './errors.js';
import { withoutFields } from './fields.js';
import { CIPHERTEXT_FIELDS } from './message_fields.js';
import { SEARCH_FILTERS } from './search_filters.js';

/**
 * @typedef {import('./protocol.js').Message} Message
 * @typedef {import('./encryption/internal.js').Cipher} Cipher
 */

export const ENCRYPTED_TYPE = 'application/vnd.parley.encrypted';
const CIPHERTEXT = /^[\w+/]{43}\.[\w+/]+$/;

/**
 * Edits and quotes have no content type, so only their form tells.
 * @param {{body?: string, contentType?: string}} part An entry of an encrypted chat, or its quote.
 */
export const isCiphertext = ({ body = '', contentType }) => contentType === ENCRYPTED_TYPE || CIPHERTEXT.test(body);

/** @param {Message} entry @param {Message['undecryptable']} [undecryptable] @returns {Message} */
export const withoutCiphertext = (entry, undecryptable) => ({
  ...withoutFields(entry, CIPHERTEXT_FIELDS),
  encrypted: true,
  ...(undecryptable && { undecryptable }),
});

/** @param {string} message */
export const encryptionRequired = (message) => new ParleyError({ name: 'encryption_required', message, code: 305 });
export const noOption = () =>
  encryptionRequired('the chat is encrypted; create the Client with the option `encryption`');

/** @type {Record<string, string[]>} The requests with content that an encrypted chat hides, and its fields. */
const CONTENT = {
  send: ['body', 'contentType', 'metadata', 'metadataPatch', 'attachments'],
  'message.edit': ['body', 'metadata', 'metadataPatch', 'ifMetadata'],
  draft: ['body'],
  'stream.append': ['text', 'metadataPatch'],
  'stream.finish': ['metadataPatch'],
  search: ['query', ...SEARCH_FILTERS],
};

/**
 * The gate that every request passes on its way to the session: it refuses plaintext for a chat that is known to be
 * encrypted. Cipher.prepare() and Cipher.isSecret() first look up the chats that are not known.
 * @param {import('./chat_cache.js').ChatCache} cache @param {Record<string, any>} frame
 */
export const leaksText = (cache, frame) => hasPlaintext(frame) && cache.isEncrypted(frame);

/** @param {Record<string, any>} frame */
export const hasPlaintext = (frame) =>
  Boolean(frame.chat || frame.to) &&
  !frame.epoch &&
  !frame.system &&
  CONTENT[frame.type]?.some?.((name) => frame[name]);

export const WITHHELD = {
  name: 'encryption_required',
  message: 'the chat is encrypted, so the text was not sent',
  code: 305,
};

/**
 * Removes this installation's device from the user's key directory.
 * @param {import('./internal.js').Ask} ask @param {string} login
 * @returns {Promise<void>}
 */
export async function removeOwnDevice(ask, login) {
  /** @type {import('./protocol.js').KeyDirectory} */
  const { version, devices = [] } = (await ask('keys.query', {})).members[0];
  const remove = devices.filter((device) => device.login === login).map(({ id }) => id);
  if (remove.length === 0) return;
  await ask('keys.set', { previous: version, remove }).catch((error) =>
    error.name === 'conflict' ? removeOwnDevice(ask, login) : Promise.reject(error),
  );
}

/**
 * Decrypts a history page, a chat summary, or a list of summaries.
 * @param {Cipher} cipher
 * @param {import('./chat_cache.js').ChatCache} cache
 * @param {any} response
 * @param {string} [chat] The chat that was requested.
 */
export async function decryptResponse(cipher, cache, response, chat = response.chat) {
  // A message is decrypted for the chat in which it will be shown, whichever chat it claims to be from.
  if (response.messages) {
    const messages = await cipher.decrypt(response.messages.map((/** @type {Message} */ one) => ({ ...one, chat })));
    return { ...response, chat, messages };
  }
  /** @type {import('./protocol.js').Summary[]} */
  const summaries = response.chats ?? [response];
  for (const { chat, encrypted, peer } of summaries) if (encrypted) cache.markEncrypted(chat, peer);
  const lasts = await cipher.decrypt(summaries.flatMap(({ chat, last }) => (last ? { ...last, chat } : [])));
  const chats = summaries.map((summary) => (summary.last ? { ...summary, last: lasts.shift() } : summary));
  return response.chats ? { ...response, chats } : chats[0];
}

/** @implements {Cipher} */
export class NoCipher {
  /** @type {Cipher['status']} */
  status = { state: 'locked', recovery: false };
  #cache;
  #ask;
  #isCurrent;

  /**
   * @param {import('./chat_cache.js').ChatCache} cache @param {import('./internal.js').Ask} ask
   * @param {(chat: string) => boolean} isCurrent
   */
  constructor(cache, ask, isCurrent) {
    this.#cache = cache;
    this.#ask = ask;
    this.#isCurrent = isCurrent;
  }

  /**
   * Only a search waits for a lookup, so that the messages of such a client take one round trip.
   * @param {string} type @param {Record<string, any>} fields
   */
  isSecret(type, { chat }) {
    if (type !== 'search' || this.#cache.isEncrypted({ chat }) || this.#isCurrent(chat)) return false;
    return this.#ask('chat.get', { chat }).then(({ encrypted }) => Boolean(encrypted));
  }

  /** @param {Message[]} entries */
  async decrypt(entries) {
    return entries.map((entry) => {
      if (entry.chatEncrypted) this.#cache.markEncrypted(entry.chat);
      if (!this.#cache.isEncrypted(entry) || !isCiphertext(entry) || entry.deleted) return entry;
      const { quote } = entry;
      return { ...withoutCiphertext(entry, 'locked'), ...(quote && { quote: { ...quote, body: '' } }) };
    });
  }

  /** @type {Cipher['prepare']} */
  prepare({ type, fields }) {
    if (!this.#cache.isEncrypted(fields)) return undefined;
    if (type === 'draft') return Promise.resolve(null);
    return type === 'send' || type === 'message.edit' ? Promise.reject(noOption()) : undefined;
  }

  async call() {
    throw new ParleyError({ name: 'unsupported', message: 'create the Client with the option `encryption`' });
  }
}

/** The type `Encryption` of index.d.ts. The methods run in the engine, so they work in every tab. */
export class EncryptionMethods {
  enabled = false;
  /** @type {Cipher['status']['state']} */
  state = 'loading';
  recovery = false;
  /** @type {import('./index.js').ErrorData | undefined} */
  error;
  #call;

  /** @param {import('./internal.js').ClientCalls['call']} call */
  constructor(call) {
    this.#call = call;
  }

  loaded() {
    return this.#call('loaded');
  }
  recoveryKey() {
    return this.#call('recoveryKey');
  }
  // Not public, but the web app calls it before a logout.
  storedKey() {
    return this.#call('storedKey');
  }
  /** @param {string} key */
  unlock(key) {
    return this.#call('unlock', key);
  }
  /** @param {string} [key] */
  reset(key) {
    return this.#call('reset', key);
  }
  cleanBackup() {
    return this.#call('cleanBackup');
  }
  flushKeys() {
    return this.#call('flushKeys');
  }
  discardKeyFile() {
    return this.#call('discardKeyFile');
  }
  devices() {
    return this.#call('devices');
  }
  /** @param {string} id */
  removeDevice(id) {
    return this.#call('removeDevice', id);
  }
  requestApproval() {
    return this.#call('requestApproval');
  }
  /** @param {string} id @param {boolean} accept */
  answerApproval(id, accept) {
    return this.#call('answerApproval', id, accept);
  }
  /** @param {string} user @param {string} [chat] */
  identity(user, chat) {
    return this.#call('identity', user, chat);
  }
  /** @param {string} user @param {string} identity */
  verify(user, identity) {
    return this.#call('verify', user, identity);
  }
}

checkArguments(EncryptionMethods, ENCRYPTION, 'reject');
