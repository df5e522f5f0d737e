// Calls the HTTP API with an API key (docs/guides/backend-api.md). It has no code for individual request types.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { addressOf } from '../address.js';
import { invalid } from '../arguments.js';
import { jitteredBackoff } from '../backoff.js';
import { changedOf } from '../changed_fields.js';
import { decode, encode } from '../codec.js';
import { ParleyError } from '../errors.js';
import { WITH_CLIENT_MSG_ID } from '../request_traits.js';
import { newMessageId } from '../id.js';
import { writeStream } from '../streams/writer.js';
import { withTimeout } from '../timeout.js';
import { apiUrlOf, checkOptions, checkScope, requestOf, warn } from './arguments.js';
import { eraseTenant } from './erasure.js';
import { cursorOf, firstRequestOf, itemsOf, repeatFilterOf } from './pagination.js';
import { resolveReports } from './reports.js';
import { usageOf } from './usage.js';

/**
 * @typedef {Record<string, any>} Fields
 * @typedef {import('./index.js').CallOptions} CallOptions
 */

const RETRY_FOR_MS = 30000;
const POST_MS = 5000; // a post that its channel's limit rejects is retried for at most this long
const TIMEOUT_MS = 15000;
const TIMER_MAX_MS = 2 ** 31 - 1; // longest possible timer delay; a longer one would fire at once
const BACKOFF_BASE_MS = 200;
const BACKOFF_CAP_MS = 5000;
const RETRYABLE = new Set([408, 429, 502, 503, 504]); // HTTP statuses of a proxy
const NOT_FINALIZED = {
  name: 'unsupported',
  message: 'the server does not support the field changed; upgrade it, and run `parley cluster finalize`',
  code: 303,
};

/**
 * Decodes a response. If it is not from parley, returns an error frame that describes it.
 * @param {import('./index.js').TransportResponse} response
 * @param {string} text
 * @returns {Fields}
 */
function frameOf({ ok, status, url, headers }, text) {
  try {
    const [frame] = decode(text);
    if (frame.type === 'error' ? 'name' in frame : ok && frame.type) return frame;
  } catch {
    // The body is not JSON.
  }
  return {
    type: 'error',
    name: 'unavailable',
    message: `${url}: the server responded with HTTP ${status} and no parley frame`,
    retry: RETRYABLE.has(status) ? 'same' : undefined,
    afterMs: Number(headers.get('retry-after')) * 1000 || undefined,
  };
}

export class Backend {
  #url;
  #key;
  #retryForMs;
  #timeoutMs;
  #strict;
  #transport;
  #tenant = ''; // set by tenant()
  #known = { isFinalized: false }; // all tenants share it
  /** @type {WeakSet<object>} The responses that followed an attempt with an unknown outcome. */
  #afterLoss = new WeakSet();

  /** @param {import('./index.js').BackendOptions} options */
  constructor({ url, key, strict, transport, retryForMs = RETRY_FOR_MS, timeoutMs = TIMEOUT_MS, ...unknown }) {
    this.#strict = strict !== false;
    checkOptions('Backend', unknown, this.#strict);
    if (typeof key !== 'string' || !/^[!-~]+$/.test(key.trim()))
      throw new TypeError('key: must be an API key from `parley key make`');
    if (!(Number.isFinite(retryForMs) && retryForMs >= 0))
      throw new TypeError(`retryForMs: must be 0 or a positive number, got ${retryForMs}`);
    if (!(Number.isFinite(timeoutMs) && timeoutMs > 0 && timeoutMs <= TIMER_MAX_MS))
      throw new TypeError(`timeoutMs: must be a positive number up to ${TIMER_MAX_MS}, got ${timeoutMs}`);
    if (transport !== undefined && typeof transport !== 'function')
      throw new TypeError(`transport: must be a function, such as the result of httpTransport(), got ${transport}`);
    this.#transport = transport;
    this.#url = apiUrlOf(addressOf(url));
    this.#key = key.trim();
    this.#retryForMs = retryForMs;
    this.#timeoutMs = timeoutMs;
  }

  /** @param {string} name */
  tenant(name) {
    return this.#forTenant(name);
  }

  /** @param {string} name @param {import('./index.js').EraseTenantOptions} options */
  async eraseTenant(name, options) {
    const tenant = this.#forTenant(name);
    const { confirm, onProgress, signal, ...unknown } = options ?? {};
    if (confirm !== true) throw new TypeError(`confirm: must be true, because erasing ${name} cannot be undone`);
    checkOptions('eraseTenant', unknown, this.#strict);
    return eraseTenant(name, tenant, { onProgress, signal });
  }

  /** @param {CallOptions} [options] */
  usage(options) {
    return usageOf(this, options);
  }

  /** @param {string} user @param {CallOptions} [options] */
  resolveReports(user, options) {
    return resolveReports(this, user, options);
  }

  /** @param {string} type @param {Fields} [fields] @param {CallOptions} [options] @returns {Promise<any>} */
  async call(type, fields = {}, { signal, ...unknown } = {}) {
    if (typeof type !== 'string' || !/^[a-z][a-z0-9_.]*$/.test(type))
      throw new TypeError(`type: expected a request type such as chat.create, got ${type}`);
    const request = requestOf(type, fields);
    request.strict ??= this.#strict;
    checkOptions(type, unknown, request.strict);
    if (this.#tenant) request.tenant ??= this.#tenant;
    if (this.#tenant && request.tenant !== this.#tenant)
      throw invalid(`${type}.tenant: is ${request.tenant}, but this backend is for ${this.#tenant}`);
    request.changed ??= changedOf(type, request);
    return this.#send(type, request, signal);
  }

  /**
   * Sends a request with `changed` once. Until its upgrade is finalized, a server of 2.0 ignores that field even in a
   * strict request, and lacks `erase_chats`. A starting edge lists every feature, so only a success ends the checks.
   * @param {string} type @param {string} body @param {string} [tenant] @param {AbortSignal} [signal]
   */
  async #postIfFinalized(type, body, tenant, signal) {
    const pong = await this.#post('ping', JSON.stringify({ tenant }), signal);
    if (pong.type === 'error') return pong;
    if (pong.keyFeatures?.includes('erase_chats') === false) throw new ParleyError(NOT_FINALIZED);
    const frame = await this.#post(type, body, signal);
    this.#known.isFinalized ||= frame.type !== 'error';
    return frame;
  }

  /** Sends a request, with retries. @param {string} type @param {Fields} request @param {AbortSignal} [signal] */
  async #send(type, request, signal) {
    const clientMsgId =
      request.clientMsgId ?? (WITH_CLIENT_MSG_ID.has(type) ? newMessageId(Date.now(), randomBytes) : undefined);
    const body = encode(/** @type {any} */ ({ ...request, clientMsgId }));
    const start = performance.now();
    let mayHaveRun = false;
    for (let attempt = 0; ; attempt++) {
      signal?.throwIfAborted();
      const frame = await (request.changed?.length && !this.#known.isFinalized
        ? this.#postIfFinalized(type, body, request.tenant, signal)
        : this.#post(type, body, signal));
      if (mayHaveRun) this.#afterLoss.add(frame);
      if (frame.type !== 'error') return frame;
      mayHaveRun ||= frame.name === 'offline' || frame.name === 'unavailable';
      signal?.throwIfAborted();
      const delay = (frame.afterMs ?? 0) + jitteredBackoff(attempt, BACKOFF_BASE_MS, BACKOFF_CAP_MS);
      const limitMs = Math.min(this.#retryForMs, frame.chatLimit === 'channel_posts' ? POST_MS : Infinity);
      if (frame.retry !== 'same' || performance.now() + delay >= start + limitMs)
        throw Object.assign(new ParleyError(frame), clientMsgId && { id: clientMsgId });
      // If the signal aborts the sleep, ignore that error. The next iteration throws the signal's reason.
      await sleep(delay, undefined, { signal }).catch(() => {});
    }
  }

  /** @param {string} type @param {Fields} [fields] @param {CallOptions} [options] @returns {AsyncGenerator<any>} */
  async *pages(type, fields = {}, options = {}) {
    for (let request = firstRequestOf(type, requestOf(type, fields)); ;) {
      const page = await this.call(type, request, options);
      const cursor = cursorOf(type, request, page);
      yield page;
      if (!cursor) return;
      request = { ...request, ...cursor };
    }
  }

  /** @param {string} type @param {Fields} [fields] @param {CallOptions} [options] @returns {AsyncGenerator<any>} */
  async *list(type, fields = {}, options = {}) {
    const request = firstRequestOf(type, requestOf(type, fields));
    const isNew = repeatFilterOf(type);
    for await (const page of this.pages(type, request, options)) {
      // The caller sees only the items, so report what the rest of the page says.
      if (page.ignoredFields) warn(`${type}: the server ignored the unknown fields ${page.ignoredFields.join(', ')}`);
      if (page.incomplete) warn(`${type}: the list is incomplete: over 17,000 chats, or cold storage is unavailable`);
      if (page.hasMoreAfter) warn(`${type}: with around, list() omits the newer pages; use after or before`, request);
      yield* itemsOf(type, request, page).filter(isNew);
    }
  }

  /**
   * @param {Fields} message
   * @param {import('../index.js').PieceSource} pieces
   * @param {import('../index.js').StreamOptions} [options]
   */
  async stream(message, pieces, { restart, ...options } = {}) {
    for (const field of ['body', 'stream'])
      if (message[field] !== undefined) throw new TypeError(`${field}: not allowed in a streamed message`);
    checkScope('stream', message);
    const { as, tenant, appUser = message.app_user } = message;
    const reader = { ...(as && { as }), ...(tenant && { tenant }), ...(appUser && { appUser }) };
    const actor = { ...reader, ...(message.moderated && { moderated: true }) };
    /** @type {(type: string, fields: Fields, options: CallOptions) => Promise<any>} */
    const call = (type, fields, options) => this.call(type, { ...fields, ...actor }, options);
    /** @type {import('../streams/writer.js').Transport} */
    const transport = {
      metadata: message.metadata,
      metadataPatch: message.metadataPatch,
      send: (content, id) => this.call('send', { ...message, ...content, ...(id && { clientMsgId: id }) }, options),
      remove: (place) => call('message.delete', place, options),
      mayBeOwn: (sent) => this.#afterLoss.has(sent),
      read: async ({ chat, seq }) => {
        const fields = { chat, around: seq, limit: 1, ...reader };
        const { messages } = await this.call('history', fields, options).catch((error) => {
          if (error.name === 'denied' || error.name === 'not_found') return {};
          throw error;
        });
        return messages?.find((/** @type {Fields} */ entry) => entry.seq === seq);
      },
      // After an abort, the last requests must still mark the message as interrupted.
      ask: (type, fields) => call(type, fields, options.signal?.aborted ? {} : options),
    };
    return writeStream(transport, pieces, { signal: options.signal, restart, clientMsgId: message.clientMsgId });
  }

  /** @param {string} name */
  #forTenant(name) {
    if (typeof name !== 'string' || !/^[a-z0-9-]{1,32}$/.test(name))
      throw new TypeError(`tenant: must be 1 to 32 characters of a-z 0-9 -, got ${name}`);
    const options = { key: this.#key, strict: this.#strict, retryForMs: this.#retryForMs, timeoutMs: this.#timeoutMs };
    const backend = new Backend({ url: this.#url, transport: this.#transport, ...options });
    backend.#url = this.#url; // the constructor may have appended /v1 again
    backend.#known = this.#known;
    backend.#tenant = name;
    return backend;
  }

  /**
   * Makes one attempt. Returns a network failure as an error frame.
   * @param {string} type
   * @param {string} body
   * @param {AbortSignal} [outer]
   * @returns {Promise<Fields>}
   */
  async #post(type, body, outer) {
    const url = this.#url + type;
    const headers = { Authorization: `Bearer ${this.#key}`, 'Content-Type': 'application/json' };
    const send = this.#transport ?? fetch; // an application may replace `fetch` at any time
    const post = async (/** @type {AbortSignal} */ signal) => {
      const response = await send(url, { method: 'POST', headers, body, signal, redirect: 'manual' });
      return frameOf(response, await response.text());
    };
    return withTimeout(this.#timeoutMs, post, outer).catch(({ message, cause }) => ({
      type: 'error',
      name: 'offline',
      message: `${url}: ${cause?.message || message}`, // Node puts the reason in `cause`
      retry: 'same',
    }));
  }
}
