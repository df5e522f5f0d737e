// Sends the text of an iterator as one streamed message (docs/reference/streams.md). Used by Client and Backend.
import { ParleyError } from '../errors.js';
import { Source } from './source.js';

/**
 * @typedef {import('../protocol.js').Sent} Sent
 * @typedef {import('../index.js').Streamed} Streamed
 * @typedef {object} Transport Both functions retry after temporary errors.
 * @property {(content: {stream?: boolean, body?: string}) => Promise<Sent>} send Sends the message.
 * @property {(type: string, fields: Record<string, any>) => Promise<import('../protocol.js').StreamStatus>} ask
 * @property {boolean} [canEncrypt]
 */

const PAUSE_MS = 40; // minimum interval between pieces; the default rate limit allows one request every 10 ms
const KEEPALIVE_MS = 3000; // the response to an empty piece also tells an idle sender that a reader has stopped it

/**
 * @param {Transport} transport
 * @param {import('../index.js').Pieces} pieces
 * @param {AbortSignal} [signal]
 * @returns {Promise<Streamed>}
 */
export async function writeStream(transport, pieces, signal) {
  const source = new Source(pieces, signal);
  try {
    if (signal?.aborted) throw signal.reason;
    const sent = await start(transport);
    source.read();
    if (!sent) return { ...(await transport.send({ body: await source.all() })), state: 'finished' };
    const state = await appendAll(transport, { chat: sent.chat, seq: sent.seq }, source);
    return { ...sent, state: /** @type {Streamed['state']} */ (state) };
  } finally {
    source.close();
  }
}

/** Resolves with null if the text must be sent as an ordinary message. @param {Transport} transport */
const start = ({ send, canEncrypt }) =>
  send({ stream: true }).catch((error) => {
    // A node of release 0.1.0 rejects the message as empty, or `stream` as unknown in a strict request.
    const isOldNode = error.name === 'invalid' && /^(body: must not be empty|stream: .* no such)/.test(error.message);
    if (isOldNode || error.name === 'unsupported' || (error.name === 'encryption_required' && canEncrypt)) return null;
    throw error;
  });

/**
 * Returns the state in which the stream ended.
 * @param {Transport} transport @param {import('../protocol.js').MessageAt} place @param {Source} source
 */
async function appendAll({ ask }, place, source) {
  try {
    for (let index = 1; ; index++) {
      const text = await source.take(KEEPALIVE_MS);
      if (text === null) break;
      const pause = new Promise((done) => setTimeout(done, PAUSE_MS));
      const { state, pieces } = await ask('stream.append', { ...place, index, text });
      if (state !== 'open') return state;
      if (pieces !== index)
        throw new ParleyError({ name: 'conflict', message: 'another call with this clientMsgId has begun the stream' });
      await pause;
    }
  } catch (error) {
    // After a conflict, the stream belongs to the other call. If the server is unreachable, it ends the stream itself.
    const isLost = error instanceof ParleyError && /^(conflict|offline)$/.test(error.name);
    if (!isLost) await ask('stream.finish', { ...place, interrupted: true }).catch(() => {});
    throw error;
  }
  return (await ask('stream.finish', place)).state;
}
