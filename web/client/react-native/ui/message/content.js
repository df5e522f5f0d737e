// What a message shows, apart from its layout.
import { useSyncExternalStore } from 'react';
import { directoryOf } from '../../../react/directory.js';
import { useClient, useName } from '../../../react/index.js';
import { truncate } from '../../../text.js';
import { aliasOf } from '../../../view/names.js';
import { blocksOf, GrowingText } from '../../../view/text/growing.js';
import { isLoneEmoji, parse } from '../../../view/text/parser.js';
import { useTexts } from '../contexts.js';

/**
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../../../view/text/markdown.js').Node} Node
 */

/** A longer text is collapsed to this many characters. */
const LONG = 3000;

/** Returns false if `renderMessage` has left the text as it is. @param {import('react').ReactNode} result */
export const isContent = (result) => result !== undefined && result !== null && result !== false;

/** Returns true if a note stands for the message's content. @param {Message} message */
export const isPlaceholder = ({ deleted, undecryptable }) => Boolean(deleted || undecryptable);

/** Returns true for "/me waves". @param {Message} message */
export const isAction = ({ contentType }) => contentType === 'text/x-irc-action';

/** The reader of a stream follows its end, so that is never collapsed. @param {Message} message */
export const isLong = ({ body = '', stream }) => body.length > LONG && !stream;

/** @param {Message} message */
export const isLargeEmoji = (message) =>
  !isPlaceholder(message) && !isAction(message) && !message.stream && isLoneEmoji(message.body ?? '');

/** @type {WeakMap<Message, Message>} */
const originals = new WeakMap();

/** Reverses withBody(), and returns any other message unchanged. @param {Message} message */
export const originalOf = (message) => originals.get(message) ?? message;

/** Returns a copy that displays another text. Actions must use the original. @param {Message} message @param {string} [body] */
export function withBody(message, body) {
  const copy = { ...message, body };
  originals.set(copy, originalOf(message));
  return copy;
}

/** @type {WeakMap<Message, Node[]>} The text and the label of a message need the same tree. */
const trees = new WeakMap();

const STREAMS_MAX = 8;
/** @type {Map<string, GrowingText>} The open streams that were drawn last. */
const streams = new Map();

/** @param {Message} message */
function parseMessage(message) {
  const { chat, seq, body = '', contentType, stream } = message;
  const key = `${chat} ${seq} ${contentType}`;
  const known = streams.get(key);
  streams.delete(key);
  if (isLong(message)) return blocksOf(parse(`${truncate(body, LONG)}…`, contentType, 'stopped'));
  if (stream !== 'open') return blocksOf(parse(body, contentType, stream));
  const growing = known ?? new GrowingText(contentType);
  streams.set(key, growing);
  if (streams.size > STREAMS_MAX) streams.delete([...streams.keys()][0]);
  return growing.parse(body);
}

/** Parses the text, or the start of a long one. @param {Message} message */
export function treeOf(message) {
  const tree = trees.get(message) ?? parseMessage(message);
  trees.set(message, tree);
  return tree;
}

/** Returns a node's text without markup. A formula is its source. @param {Node} node @returns {string} */
export function textIn(node) {
  if (typeof node === 'string') return node;
  const text = node.tag === 'formula' ? (node.detail ?? '') : node.children.map(textIn).join('');
  return node.isBlock ? `\n${text}\n` : text;
}

/**
 * Returns the warning for a message of an encrypted chat that may not be from its sender, or ''.
 * @param {import('../internal.js').AllTexts} t
 * @param {import('../chat/types.js').Traits} chat
 * @param {Message} message
 */
export function trustNoteOf(t, chat, message) {
  if (!chat.encrypted || message.kind !== 'text' || message.seq === 0 || isPlaceholder(message)) return '';
  if (!message.encrypted) return t.notEncrypted;
  return message.unverifiedSender ? t.unverifiedSender : '';
}

/**
 * Like `personLabel`, but no other user's name causes a render.
 * @param {import('../../../view/names.js').Authored} authored
 */
export function useAuthor(authored) {
  const t = useTexts();
  const me = useClient().user;
  const name = useName(authored.sender);
  return authored.sender === me ? t.You : aliasOf(authored) || name;
}

/**
 * Returns the names that these users chose, which are the ones in a mention. Only their change causes a render.
 * @param {string[]} users
 */
export function usePublicNames(users) {
  const { subscribe, snapshot } = directoryOf(useClient());
  const read = () => users.map((user) => snapshot().publicOf(user)).join('\n');
  useSyncExternalStore(subscribe, read, read);
  return snapshot();
}
