// Uploads and download URLs for file attachments. The server issues a signed URL, and the file is transferred in a
// separate HTTP request that bypasses the connection and the local storage.
import { httpUrlOf } from './address.js';
import { jitteredBackoff } from './backoff.js';
import { ParleyError } from './errors.js';

/**
 * @typedef {import('./internal.js').PutFile} Put
 * @typedef {import('./protocol.js').Link} Link
 */

const RETRY_FOR_MS = 14 * 60000; // a failed upload is retried for this long; its URL is valid for at least 15 minutes
const URL_CACHE_MS = 10 * 60000; // download URLs are cached for this long
const STALLED_MS = 60000; // an upload without progress for this long is aborted
const BACKOFF_BASE_MS = 500;
const BACKOFF_CAP_MS = 10000;

// A 4xx status fails an upload permanently, because the file or the URL is invalid. The statuses in RETRYABLE are
// exceptions: they are retried, as 5xx statuses are.
const CLIENT_ERROR = 400;
export const RETRYABLE = new Set([408, 409, 425, 429]);
const DENIED = 403; // HTTP status if the signed URL has expired
// HTTP status if a write-once URL was already used. An earlier attempt then succeeded, but its response was lost.
const EXISTS = 412;

/** React Native has neither throwIfAborted() nor `reason`. @param {AbortSignal} [signal] */
export function checkAborted(signal) {
  if (signal?.aborted) throw signal.reason ?? new ParleyError({ name: 'cancelled' });
}

/** @param {number} ms @param {AbortSignal} [signal] */
export const sleep = (ms, signal) =>
  new Promise((done) => {
    const timer = setTimeout(done, ms);
    const wake = () => {
      clearTimeout(timer);
      done(undefined);
    };
    signal?.addEventListener('abort', wake, { once: true });
  });

/** @param {{status: number, text: string}} answer */
function errorOf({ status, text }) {
  try {
    return new ParleyError(JSON.parse(text));
  } catch {
    return new ParleyError({ name: 'refused', message: `the file storage responded with HTTP ${status}` });
  }
}

/** @param {Blob | Uint8Array} file @param {{name?: string, contentType?: string}} options */
export function describeFile(file, { name, contentType }) {
  const size = file instanceof Uint8Array ? file.byteLength : file?.size;
  if (typeof size !== 'number') throw new TypeError(`upload: expected a File, Blob or Buffer, got ${file}`);
  const type = contentType || /** @type {Blob} */ (file).type || 'application/octet-stream';
  return { name: name ?? /** @type {File} */ (file).name ?? '', contentType: type, size };
}

/**
 * Repeats a query of an upload while the client is offline, until the time `end`.
 * @template T
 * @param {() => Promise<T>} query
 * @param {AbortSignal} [signal]
 */
export async function untilOnline(query, signal, end = performance.now() + RETRY_FOR_MS) {
  for (;;) {
    try {
      return await query();
    } catch (error) {
      if (/** @type {Error} */ (error).name !== 'offline' || performance.now() >= end) throw error;
    }
    await sleep(BACKOFF_BASE_MS, signal);
    checkAborted(signal);
  }
}

/**
 * @param {Put} put
 * @param {string} url
 * @param {Blob | Uint8Array} file
 * @param {Record<string, string>} headers
 * @param {AbortSignal | undefined} signal
 * @param {import('./internal.js').OnProgress} onProgress
 */
export async function tryPut(put, url, file, headers, signal, onProgress) {
  const own = new AbortController();
  const stop = () => own.abort();
  let timer = setTimeout(stop, STALLED_MS);
  const onSent = (/** @type {number} */ sent) => {
    clearTimeout(timer);
    timer = setTimeout(stop, STALLED_MS);
    onProgress(sent);
  };
  signal?.addEventListener('abort', stop);
  try {
    return await put(url, file, { headers, signal: own.signal, onSent });
  } catch {
    return undefined; // the connection failed
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', stop);
  }
}

export class Files {
  #server;
  #ask;
  #put;
  /** @type {Map<string, {url: Promise<string>, at: number}>} */
  #links = new Map();

  /**
   * @param {string} url The server's WebSocket URL.
   * @param {import('./internal.js').Ask} ask
   * @param {Put} put
   */
  constructor(url, ask, put) {
    this.#server = url;
    this.#ask = ask;
    this.#put = put;
  }

  /**
   * @param {{chat?: string, to?: string}} where
   * @param {Blob | Uint8Array} file
   * @param {import('./index.js').UploadOptions} options
   * @returns {Promise<import('./protocol.js').Attachment>}
   */
  async upload({ chat, to }, file, { name, contentType, signal, onProgress = () => {} }) {
    const description = describeFile(file, { name, contentType });
    const { size, contentType: type } = description;
    const end = performance.now() + RETRY_FOR_MS;
    for (let isFirst = true; ; isFirst = false) {
      checkAborted(signal);
      /** @type {Link} */
      const link = await untilOnline(() => this.#ask('upload', { chat, to, contentType: type, size }), signal, end);
      const headers = { 'Content-Type': type, ...(link.writeOnce && { 'If-None-Match': '*' }) };
      const answer = await this.#send(httpUrlOf(this.#server, link.url), file, {
        headers,
        end,
        signal,
        onProgress: (sent) => onProgress({ sent, size }),
      });
      if (answer.status < 300 || (link.writeOnce && answer.status === EXISTS)) return { ref: link.ref, ...description };
      if (answer.status !== DENIED || !isFirst) throw errorOf(answer);
    }
  }

  /**
   * Uploads to one signed URL, and retries until there is a final response or the deadline has passed.
   * @param {string} url
   * @param {Blob | Uint8Array} file
   * @param {import('./internal.js').UploadOptions} options
   */
  async #send(url, file, { headers, end, signal, onProgress }) {
    for (let n = 0; ; n++) {
      const answer = await tryPut(this.#put, url, file, headers, signal, onProgress);
      checkAborted(signal);
      const isFull = answer?.text.includes('disk_full');
      if (answer && (answer.status < CLIENT_ERROR || isFull || (answer.status < 500 && !RETRYABLE.has(answer.status))))
        return answer;
      if (performance.now() >= end)
        throw answer
          ? errorOf(answer)
          : new ParleyError({ name: 'unavailable', message: 'the file storage does not respond' });
      onProgress(0);
      await sleep(jitteredBackoff(n, BACKOFF_BASE_MS, BACKOFF_CAP_MS), signal);
      checkAborted(signal);
    }
  }

  /** @param {string} chat @param {number} seq @param {string} ref */
  async download(chat, seq, ref) {
    const offline = () => Promise.reject(new ParleyError({ name: 'offline', message: 'the download failed' }));
    const response = await fetch(await this.url(chat, seq, ref)).catch(offline);
    if (!response.ok) throw errorOf({ status: response.status, text: await response.text() });
    return response.blob().catch(offline);
  }

  /** @param {string} chat @param {number} seq @param {string} ref @returns {Promise<string>} */
  url(chat, seq, ref) {
    const key = `${chat} ${seq} ${ref}`;
    const now = performance.now();
    for (const [old, { at }] of this.#links) if (now - at > URL_CACHE_MS) this.#links.delete(old);
    const known = this.#links.get(key);
    if (known) return known.url;
    const url = this.#ask('download', { chat, seq, ref }).then((link) => httpUrlOf(this.#server, link.url));
    this.#links.set(key, { url, at: now });
    url.catch(() => this.#links.delete(key));
    return url;
  }
}
