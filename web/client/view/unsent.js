// What the views show for work that the server has not received: new chats and forwards.
import { textOf } from './format.js';
import { t } from './texts.js';

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {import('../index.js').Message} Message */
/** @typedef {import('../index.js').Pending} Pending */
/** @typedef {Chat & {isUnsent?: boolean, creation?: Pending}} ListedChat `creation` is the request that creates it. */

/**
 * Returns the list's row for a chat that does not exist yet.
 * @param {Partial<ListedChat> & {id: string}} fields The ID contains a space, unlike that of a real chat.
 */
export const unsentChat = (fields) =>
  /** @type {ListedChat} */ ({
    kind: fields.peer ? 'direct' : 'group',
    peer: '',
    title: t.newDirect,
    pinned: false,
    isUnsent: true,
    ...fields,
  });

/** @param {Pending} item */
export const createsGroup = ({ type, fields, error }) => type === 'chat.create' && fields.kind === 'group' && !error;

/** Returns the rows of the groups and channels that wait in the outbox. @param {import('./types.js').Viewer['client']} client */
export function unsentGroups({ pending, chats }) {
  return pending
    .filter((item) => createsGroup(item) && !chats.some(({ last }) => last?.clientMsgId === item.id))
    .map((creation) => {
      const { name, channel, encrypted } = creation.fields;
      return unsentChat({ id: `group ${creation.id}`, title: name || t.newGroup, channel, encrypted, creation });
    });
}

/** Names the members of such a group. @param {Pick<import('./types.js').Viewer, 'names'>} viewer @param {Pending} creation */
export const foundersOf = ({ names }, { fields: { members = [] } }) =>
  [t.You, ...members.map((/** @type {string} */ user) => names.labelOf(user))].join(', ');

/**
 * Returns the text and the origin of an unsent forward. Its files are only named, because they belong to another chat.
 * @param {import('../protocol.js').MessageAt} forward
 * @param {Message | null} [source] The forwarded message, if the device has it.
 * @returns {Pick<Message, 'body' | 'contentType' | 'forwarded'>}
 */
export function forwardedContent({ chat, seq, messageId }, source) {
  const isSource = source?.chat === chat && source.seq === seq && (!messageId || messageId === source.messageId);
  if (!isSource || source.deleted || source.undecryptable) return { body: t.aForwarded };
  const { body, contentType, poll, forwarded = source } = source;
  if (poll || !body) return { body: textOf(source), forwarded };
  return {
    body: [textOf({ attachments: source.attachments }), body].filter(Boolean).join('\n\n'),
    contentType,
    forwarded,
  };
}
