// Mentions in a chat: whom a draft mentions, whom to suggest after an @, and what to highlight in a message.
import { isPermitted } from '../roles.js';
import { t } from '../texts.js';
import { EVERYBODY, findMentions, matchMembers, mentionedUsers } from './mention_syntax.js';

/** @typedef {import('../../index.js').Chat} Chat */
/** @typedef {Pick<import('../types.js').Viewer, 'me' | 'names'>} Viewer */

export const SIGNS_MAX = 500; // after this many @ in a message, mentions are not highlighted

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
 * Returns the mention options for the client's send() and edit().
 * @param {Viewer} viewer
 * @param {Chat} chat
 * @param {string[]} members The IDs of a group's loaded members.
 * @param {string} text
 * @param {boolean} threadOnly
 */
export function mentionOptions(viewer, chat, members, text, threadOnly) {
  if (!text.includes('@')) return {};
  const names = others(viewer, chat, members).flatMap((user) => namesOf(viewer, user));
  if (mayMentionAll(chat, threadOnly)) names.push(EVERYBODY);
  const found = mentionedUsers(text, names);
  const mentionAll = found.delete(EVERYBODY.user);
  return { mentions: [...found], mentionAll };
}

/**
 * Suggests the members whose ID, or any word of whose name, starts with `typed`, and then @all, whose `user` is empty.
 * `text` replaces the @ and what follows it.
 * @param {Viewer} viewer
 * @param {Chat} chat
 * @param {string[]} members The IDs of a group's loaded members.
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
  const isBegun = typed.length < EVERYBODY.name.length && EVERYBODY.name.startsWith(typed.toLowerCase());
  // A member may be called Al, and Enter must then send the message.
  const isName = named.some(({ user, name }) => [user, name].some((one) => one.toLowerCase() === typed.toLowerCase()));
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
    const searched = text.split('@', SIGNS_MAX - signs + 1);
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
