// Uploads a file in Node. The file is streamed in chunks, with backpressure.
import { request as plain } from 'node:http';
import { request as secure } from 'node:https';
import { pipeline } from 'node:stream/promises';

const PIECE = 262144; // size of each chunk, in bytes

/** @param {Blob | Uint8Array} file @param {number} size */
async function* pieces(file, size) {
  for (let at = 0; at < size; at += PIECE) {
    yield file instanceof Uint8Array
      ? file.subarray(at, at + PIECE)
      : new Uint8Array(await file.slice(at, at + PIECE).arrayBuffer());
  }
}

/** @type {import('../files.js').Put} */
export const put = (url, file, { method = 'PUT', headers: given, signal, onSent }) =>
  new Promise((done, fail) => {
    const size = file instanceof Uint8Array ? file.byteLength : file.size;
    const headers = { ...given, 'Content-Length': size };
    // True once the server has responded. It may respond early and close the connection, so later write errors are
    // ignored.
    let isAnswered = false;
    const lose = (/** @type {unknown} */ error) => isAnswered || fail(error);
    const request = (url.startsWith('https:') ? secure : plain)(url, { method, headers, signal }, async (response) => {
      isAnswered = true;
      let text = '';
      try {
        for await (const part of response.setEncoding('utf8')) text += part;
        const offset = response.headers['upload-offset'];
        done({ status: response.statusCode ?? 0, text, offset: offset ? Number(offset) : undefined });
      } catch (error) {
        fail(error);
      }
      // The rest of a rejected body would compete with the next request.
      if (!request.writableFinished) request.destroy();
    });
    request.on('error', lose);
    let sent = 0;
    const counted = async function* () {
      for await (const piece of pieces(file, size)) {
        yield piece;
        sent += piece.length;
        if (!isAnswered) onSent(sent);
      }
    };
    pipeline(counted, request).catch(lose);
  });
