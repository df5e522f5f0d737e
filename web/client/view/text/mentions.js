// Mentions in a chat: whom a draft mentions, whom to suggest after an @, and what to highlight in a message.
import { isPermitted } from '../roles.js';
import { t } from '../texts.js';
import { AT_SIGN, comparable, EVERYBODY, findMentions, matchMembers, mentionedUsers } from './mention_syntax.js';

/** @typedef {import('../../index.js').Chat} Chat */
/** @typedef {import('../../index.js').Message} Message */
/** @typedef {Pick<import('../types.js').Viewer, 'me' | 'names'>} Viewer */

export const SIGNS_MAX = 500; // after this many @ in a message, mentions are not highlighted
const SYNONYMS_OF_ALL = ['channel', 'here', 'everyone']; // as in other chat apps
const SYNONYM_MIN = 3; // fewer characters are more likely the start of a name

/**
 * Returns the users of a group that a text can mention. The member list may be missing, as offline, or partial, as in a
 * channel. The loaded messages then supply further members, the most recent first.
 * @param {Chat} chat
 * @param {{users: string[], isComplete: boolean}} list
 * @param {Message[]} messages
 */
export function mentionable({ channel }, list, messages) {
  if (list.isComplete && !channel) return list.users;
  /** @type {Map<string, boolean>} */
  const isMember = new Map();
  for (const { kind, sender, senderAlias, system, users = [] } of [...messages].sort((a, b) => b.seq - a.seq)) {
    if (sender && !system && !senderAlias && !isMember.has(sender)) isMember.set(sender, kind !== 'left');
    if (kind !== 'added' && kind !== 'removed') continue;
    for (const user of users) if (!isMember.has(user)) isMember.set(user, kind === 'added');
  }
  const seen = [...isMember.keys()].filter((user) => isMember.get(user));
  return [...new Set([...seen, ...list.users])];
}

/** @param {Viewer} viewer @param {Chat} chat @param {string[]} members */
const others = ({ me }, { kind, peer }, members) =>
  (kind === 'direct' ? [peer] : members).filter((user) => user && user !== me);

/** @param {Chat} chat @param {boolean} threadOnly The server rejects @all in such a reply. */
const mayMentionAll = (chat, threadOnly) => !threadOnly && chat.kind === 'group' && isPermitted(chat, 'mentionAll');

/**
 * Returns the names under which a user can be mentioned.
 * @param {Viewer} viewer
 * @param {string} user
 */
const namesOf = ({ names }, user) => [...new Set([names.publicOf(user), user])].map((name) => ({ user, name }));

/**
 * Returns the mentions that a text shows.
 * @param {Viewer} viewer
 * @param {Chat} chat
 * @param {string[]} members From mentionable().
 * @param {string} text
 * @param {boolean} threadOnly
 * @param {string} [contentType]
 */
function mentionOptions(viewer, chat, members, text, threadOnly, contentType) {
  if (!AT_SIGN.test(text)) return {};
  const names = others(viewer, chat, members).flatMap((user) => namesOf(viewer, user));
  if (mayMentionAll(chat, threadOnly)) names.push(EVERYBODY);
  const found = mentionedUsers(text, names, contentType);
  const mentionAll = found.delete(EVERYBODY.user);
  return { mentions: [...found], mentionAll };
}

/**
 * Returns the mention options for the client's send() and edit(). A mention stays if the old text does not show it, as
 * when the user has another name by now, or an app has set it.
 * @param {{viewer: Viewer, chat: Chat, members: string[]}} context
 * @param {Pick<Message, 'body' | 'mentions' | 'mentionAll' | 'contentType'>} old Empty for a new message.
 * @param {string} text
 * @param {boolean} threadOnly
 */
export function mentionsOf({ viewer, chat, members }, old, text, threadOnly) {
  const { body = '', mentions = [], mentionAll = false, contentType } = old;
  const candidates = [...new Set([...members, ...mentions])];
  const before = mentionOptions(viewer, chat, candidates, body, false, contentType);
  const after = mentionOptions(viewer, chat, candidates, text, threadOnly, contentType);
  const hidden = mentions.filter((user) => !before.mentions?.includes(user));
  return {
    mentions: [...new Set([...hidden, ...(after.mentions ?? [])])],
    mentionAll: after.mentionAll || (mentionAll && !before.mentionAll && !threadOnly),
  };
}

/**
 * Suggests the members whose ID, or any word of whose name, starts with `typed`, and then @all, whose `user` is empty.
 * `text` replaces the @ and what follows it.
 * @param {Viewer} viewer
 * @param {Chat} chat
 * @param {string[]} members From mentionable().
 * @param {string} typed From begunMention().
 * @param {number} limit
 * @param {boolean} threadOnly
 * @returns {{user: string, name: string, label: string, text: string}[]}
 */
export function suggestMentions(viewer, chat, members, typed, limit, threadOnly) {
  const named = others(viewer, chat, members).map((user) => ({ user, name: viewer.names.publicOf(user) }));
  const mayAll = mayMentionAll(chat, threadOnly);
  const found = matchMembers(named, typed, limit, mayAll).map(({ user, name, mention }) => ({
    user,
    name,
    label: mention === name ? name : t.withId(name, user),
    text: `@${mention} `,
  }));
  const all = `@${EVERYBODY.name}`;
  const word = comparable(typed);
  const isSynonym = word.length >= SYNONYM_MIN && SYNONYMS_OF_ALL.some((one) => one.startsWith(word));
  const isBegun = isSynonym || (word !== EVERYBODY.name && EVERYBODY.name.startsWith(word));
  // A member may be called Al, and Enter must then send the message.
  const isName = named.some(({ user, name }) => [user, name].some((one) => comparable(one) === word));
  return mayAll && isBegun && !isName
    ? [...found, { user: EVERYBODY.user, name: '@', label: t.withId(t.everyone, all), text: `${all} ` }]
    : found;
}

/**
 * Returns a function that renders the strings of one message, with their mentions. Create one for each render.
 * @template T
 * @param {Viewer} viewer
 * @param {{mentions?: string[], mentionAll?: boolean}} message Only the users that it notifies are highlighted.
 * @param {(text: string, user: string, isMe: boolean) => T} draw Renders a mention. `user` is empty for @all.
 * @returns {(text: string) => string | (string | T)[]}
 */
export function mentionHighlighter(viewer, { mentions = [], mentionAll }, draw) {
  const names = mentions.flatMap((user) => namesOf(viewer, user));
  if (mentionAll) names.push(EVERYBODY);
  let signs = 0;
  return (text) => {
    if (names.length === 0 || signs >= SIGNS_MAX) return text;
    const searched = text.split(AT_SIGN, SIGNS_MAX - signs + 1);
    signs += searched.length - 1;
    const parts = [];
    let done = 0;
    for (const { user, start, end } of findMentions(searched.join('@'), names)) {
      const isMe = user === viewer.me || user === EVERYBODY.user;
      parts.push(text.slice(done, start), draw(text.slice(start, end), user, isMe));
      done = end;
    }
    return done > 0 ? [...parts, text.slice(done)] : text;
  };
}
