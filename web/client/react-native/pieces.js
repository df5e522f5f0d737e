// Downloads a body one range at a time. React Native's fetch returns a body only when it is complete, so an interrupted
// download would leave nothing to continue from. Expo's has streams, but no backpressure, so ranges bound its memory.
import { unlessAborted } from '../transfer.js';

const PIECE_BYTES = 256 * 1024;
/** A file above this size is streamed in large ranges. */
const SMALL_FILE_BYTES = 1024 * 1024;
const STREAMED_BYTES = 8 * 1024 * 1024;

/** @typedef {{read(): Promise<{value?: Uint8Array}>}} Reader */

/** @param {Response} response @returns {Reader} */
function wholeBodyOf(response) {
  let isRead = false;
  return {
    async read() {
      if (isRead) return {};
      isRead = true;
      return { value: new Uint8Array(await response.arrayBuffer()) };
    },
  };
}

/**
 * Returns as much of fetch as receiveRest() uses.
 * @param {boolean} mayStream
 * @returns {(url: any, options: any) => Promise<any>}
 */
export const fetchInPieces =
  (mayStream) =>
  async (url, { signal, headers } = {}) => {
    let at = Number(/\d+/.exec(headers.Range ?? '0')?.[0]);

    /** @param {number} length */
    async function request(length) {
      const headers = { Range: `bytes=${at}-${at + length - 1}` };
      const response = await unlessAborted(fetch(url, { signal, headers }), signal);
      const stream = mayStream && response.status < 300 ? response.body?.getReader() : undefined;
      return { response, from: at, length, isStreamed: Boolean(stream), reader: stream ?? wholeBodyOf(response) };
    }

    let range = await request(PIECE_BYTES);
    const first = range.response;
    const size = Number(first.headers.get('Content-Range')?.split('/')[1]);
    const nextLength = range.isStreamed && size > SMALL_FILE_BYTES ? STREAMED_BYTES : PIECE_BYTES;

    /** @type {Reader['read']} */
    async function read() {
      for (;;) {
        const { response, from, length, reader } = range;
        const { value } = await unlessAborted(reader.read(), signal);
        if (value) {
          at += value.length;
          return { value };
        }
        // On Android, Expo's fetch returns a truncated body without an error.
        if (at - from < Number(response.headers.get('Content-Length'))) throw new Error('the response is truncated');
        if (response.status === 200 || at - from < length || at === size) return {};
        range = await request(nextLength);
        const { status } = range.response;
        if (status === 416) return {};
        if (status !== 206) throw new Error(`the status is ${status}`);
      }
    }
    return {
      status: first.status,
      headers: first.headers,
      text: () => first.text(),
      body: { getReader: () => ({ read }) },
    };
  };
