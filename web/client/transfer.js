// The HTTP side of uploads and downloads, for the plain and the offline client. Both continue after a failure.
import { ParleyError } from './errors.js';

/** @typedef {import('./internal.js').HttpAnswer} Answer */

const STALLED_MS = 60000; // a transfer without progress for this long is aborted
export const DOWNLOAD_RETRIES = 4; // without progress
const DOWNLOAD_PAUSE_MS = 1000; // doubles with each failure
export const DENIED = 403; // the signed URL has expired
const EXISTS = 412; // an earlier attempt has used the write-once URL, and its response was lost
const NOTHING_LEFT = 416;
const NO_TUS = [405, 501]; // a proxy rejects the method
const RETRYABLE = [408, 409, 423, 425, 429];

/** Results of sendRest(): the file is stored, or only a part, after which the next link is needed. */
export const STORED = { status: 200, text: '' };
export const PART_STORED = { status: 0, text: '' };

/** @param {Answer} [answer] */
export const isTemporary = (answer) => !answer?.status || answer.status >= 500 || RETRYABLE.includes(answer.status);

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

/** @param {Answer} answer */
export function errorOf({ status, text }) {
  try {
    return new ParleyError(JSON.parse(text));
  } catch {
    return new ParleyError({ name: 'refused', message: `the file storage responded with HTTP ${status}` });
  }
}

/**
 * Runs a request, which reports its progress with `alive`. Returns nothing if the connection fails or stalls.
 * @param {AbortSignal | undefined} signal
 * @param {(signal: AbortSignal, alive: () => void) => Promise<Answer>} request
 */
async function watched(signal, request, firstMs = STALLED_MS) {
  const own = new AbortController();
  const stop = () => own.abort();
  let timer = setTimeout(stop, firstMs);
  signal?.addEventListener('abort', stop);
  try {
    checkAborted(signal);
    return await request(own.signal, () => {
      clearTimeout(timer);
      timer = setTimeout(stop, STALLED_MS);
    });
  } catch {
    return undefined;
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', stop);
  }
}

/**
 * Makes one attempt to send what the file storage lacks: the rest with tus, a part, or the whole file.
 * @param {Blob | Uint8Array} file
 * @param {import('./internal.js').UploadAttempt} attempt
 * @returns {Promise<Answer | undefined>} STORED, PART_STORED, the response that ended the attempt, or nothing.
 */
export async function sendRest(file, { put, url, link, type, size, isNew, signal, onSent, onStored }) {
  /** @param {string} method @param {Record<string, string>} headers */
  const request = (method, headers, from = 0, to = size) =>
    watched(signal, (signal, alive) =>
      put(url, file instanceof Uint8Array ? file.subarray(from, to) : file.slice(from, to), {
        method,
        headers,
        signal,
        onSent: (sent) => {
          alive();
          if (to) onSent(from + sent);
        },
      }),
    );
  const { partSize, partOffset = 0, writeOnce } = link;
  if (link.complete) return STORED;
  if (partSize) {
    onStored(partOffset);
    const answer = await request('PUT', {}, partOffset, partOffset + partSize);
    if (answer?.status === 404) return; // the bucket has lost the upload, so the next link starts another
    return answer && answer.status < 300 ? PART_STORED : answer;
  }
  if (link.resumable) {
    const tus = { 'Tus-Resumable': '1.0.0' };
    /** @type {Answer | undefined} */
    let answer = isNew ? { ...STORED, offset: 0 } : await request('HEAD', tus, 0, 0);
    const { offset = size } = answer ?? {};
    if (offset < size) {
      onStored(offset);
      const headers = { ...tus, 'Upload-Offset': `${offset}`, 'Content-Type': 'application/offset+octet-stream' };
      answer = await request('PATCH', headers, offset);
    }
    if (!answer || answer.status < 300) return answer?.offset === size ? STORED : undefined;
    if (!NO_TUS.includes(answer.status)) return answer;
  }
  const answer = await request('PUT', { 'Content-Type': type, ...(writeOnce && { 'If-None-Match': '*' }) });
  return answer && (answer.status < 300 || (writeOnce && answer.status === EXISTS)) ? STORED : answer;
}

/**
 * Downloads the bytes that `sink` lacks. Progress resets the backoff.
 * @param {import('./internal.js').Sink} sink
 * @param {(isExpired: boolean) => Promise<string>} urlOf
 * @param {{fetch?: typeof fetch, signal?: AbortSignal, failures?: number, firstMs?: number}} options
 *   `firstMs` is how long a request may take until its first bytes.
 */
export async function receiveRest(sink, urlOf, { fetch = globalThis.fetch, signal, failures = 0, firstMs }) {
  for (let most = sink.size, isExpired = false; ; ) {
    const url = await urlOf(isExpired);
    /** @type {Parameters<typeof watched>[1]} */
    const request = async (signal, alive) => {
      const response = await fetch(url, { signal, headers: sink.size ? { Range: `bytes=${sink.size}-` } : {} });
      const { status } = response;
      if (status === NOTHING_LEFT) return STORED;
      if (status >= 300) return { status, text: await response.text() };
      if (status === 200) sink.clear();
      sink.type = response.headers.get('Content-Type') ?? '';
      const reader = response.body?.getReader();
      if (!reader) sink.add(await response.blob()); // React Native has no streams
      for (let piece = await reader?.read(); piece?.value; piece = await reader?.read()) {
        alive();
        sink.add(piece.value);
      }
      return STORED;
    };
    const answer = await watched(signal, request, firstMs);
    checkAborted(signal);
    if (sink.ended(answer === STORED)) return;
    if (sink.size > most) [most, failures, isExpired] = [sink.size, 0, false];
    const failure = answer === STORED ? undefined : answer;
    const isRenewed = failure?.status === DENIED && !isExpired;
    isExpired = failure?.status === DENIED;
    if (isRenewed) continue;
    if (!isTemporary(failure) || failures >= DOWNLOAD_RETRIES)
      throw failure ? errorOf(failure) : new ParleyError({ name: 'offline', message: 'the download failed' });
    await sleep(DOWNLOAD_PAUSE_MS * 2 ** failures++, signal);
  }
}
