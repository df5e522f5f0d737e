// Converts parley's responses and errors to tool results. They are JSON, so that no text can pose as another message.
import { ParleyError } from '../../web/client/server/index.js'; // in your app: '@parley/client/server'

/** @typedef {import('@modelcontextprotocol/server').CallToolResult} Result */

export const TEXT_MAX = 2000; // a message can have 100,000 characters, and a page of those would fill any context
const ENCRYPTED_TYPE = 'application/vnd.parley.encrypted';

const NO_TOKEN = 'Ask the user to configure a new token. Repeating the call will not help.';
/** @type {Record<string, string>} */
const ADVICE = {
  token_expired: NO_TOKEN,
  unauthorized: NO_TOKEN,
  denied: 'The user or the token does not have this permission.',
  not_found: 'Check the chat ID with list_chats, and any seq with read_messages.',
  encryption_required: 'An agent cannot write to an encrypted chat.',
  conflict: 'Another message has this client_msg_id. Use a new one.',
};

/** @param {import('../../web/client/protocol.js').Summary} summary */
export const chatOf = ({ chat, kind, channel, name, peer, peerName, unread = 0, encrypted, unavailable }) =>
  unavailable
    ? { chat, unavailable }
    : { chat, kind: channel ? 'channel' : kind, name: name ?? peerName, peer, unread, encrypted };

/** @param {import('../../web/client/protocol.js').Message} message @param {number} [textMax] In characters. */
export function messageOf(message, textMax = TEXT_MAX) {
  const encrypted = message.contentType === ENCRYPTED_TYPE;
  const characters = encrypted ? [] : [...(message.body ?? '')];
  return {
    seq: message.seq,
    time: new Date(message.tsMs).toISOString(),
    sender: message.sender,
    sender_name: message.senderName,
    via: message.via,
    forwarded: message.forwarded && true,
    forwarded_via: message.forwarded?.via,
    reply_to: message.quote?.seq,
    text: characters.slice(0, textMax).join('') || undefined,
    truncated: characters.length > textMax || undefined,
    files: message.attachments?.map(({ name, contentType }) => name ?? contentType),
    encrypted: encrypted || undefined,
    deleted: message.deleted,
  };
}

/** @param {ParleyError & {id?: string}} error */
function adviceFor({ name, id }) {
  if (!['offline', 'unavailable', 'busy', 'rate_limited'].includes(name)) return ADVICE[name];
  return id ? `Try again later with the client_msg_id ${id}, so that the message is sent once.` : 'Try again later.';
}

/** Returns the outcome of a tool's work, or an error that says what to do. @param {Promise<object>} work */
export const resultOf = (work) =>
  work.then(
    /** @returns {Result} */
    (value) => ({ content: [{ type: 'text', text: JSON.stringify(value) }] }),
    /** @returns {Result} */
    (error) => {
      if (!(error instanceof ParleyError)) throw error;
      const text = [`${error.name}: ${error.message}`, adviceFor(error)].filter(Boolean).join('\n');
      return { content: [{ type: 'text', text }], isError: true };
    },
  );
