// Mentions: finds the users that a draft mentions, and suggests members after an @.
import { isPermitted } from '../../client/view/roles.js';
import { avatar } from '../text.js';
import { t } from '../../client/view/texts.js';
import { EVERYBODY, matchMembers, mentionedUsers } from '../../client/view/text/mention_syntax.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */

const PAGES_MAX = 10; // maximum pages of members to load for suggestions

/** @param {Model} model @param {Chat} chat */
const others = (model, { id, kind, peer }) =>
  (kind === 'direct' ? [peer] : [...(model.members.get(id)?.keys() ?? [])]).filter((user) => user && user !== model.me);

/** @param {Chat} chat @param {boolean} threadOnly The server rejects @all in such a reply. */
const mayMentionAll = (chat, threadOnly) => !threadOnly && chat.kind === 'group' && isPermitted(chat, 'mentionAll');

/**
 * Returns the names under which a user can be mentioned.
 * @param {Model} model
 * @param {string} user
 */
export const namesOf = (model, user) =>
  [...new Set([model.names.publicOf(user), user])].map((name) => ({ user, name }));

/**
 * Returns the mention options for the client's send() and edit().
 * @param {Model} model
 * @param {Chat} chat
 * @param {string} text
 */
export function mentionsIn(model, chat, text, threadOnly = false) {
  if (!text.includes('@')) return {};
  const names = others(model, chat).flatMap((user) => namesOf(model, user));
  if (mayMentionAll(chat, threadOnly)) names.push(EVERYBODY);
  const found = mentionedUsers(text, names);
  const mentionAll = found.delete(EVERYBODY.user);
  return { mentions: [...found], mentionAll };
}

class State {
  isLoading = false;
}

/**
 * Loads more members for suggestions. A large group starts with only its first page loaded.
 * @param {Model} model
 * @param {Chat} chat
 * @returns {Promise<boolean>} False if there was nothing to load.
 */
export async function loadMembers(model, { id }) {
  const state = model.state(State);
  if (state.isLoading || !model.members.ends.get(id)) return false;
  state.isLoading = true;
  for (let i = 0; i < PAGES_MAX && model.openId === id && model.members.ends.get(id); i++)
    await model.members.loadMore(id);
  state.isLoading = false;
  return true;
}

/**
 * Suggests the members whose ID, or any word of whose name, starts with `typed`, and then @all.
 * @param {Model} model
 * @param {Chat} chat
 * @param {string} typed
 * @param {number} limit
 * @param {boolean} threadOnly
 * @returns {import('./suggestions.js').Suggestion[]}
 */
export function suggestMembers(model, chat, typed, limit, threadOnly) {
  const members = others(model, chat).map((user) => ({ user, name: model.names.publicOf(user) }));
  const mayAll = mayMentionAll(chat, threadOnly);
  const found = matchMembers(members, typed, limit, mayAll).map(({ user, name, mention }) => ({
    label: mention === name ? name : t.withId(name, user),
    text: `@${mention} `,
    picture: avatar(model, { id: user, name }),
  }));
  const all = `@${EVERYBODY.name}`;
  const isBegun = typed.length < EVERYBODY.name.length && EVERYBODY.name.startsWith(typed.toLowerCase());
  const picture = avatar(model, { id: '', name: '@', isGroup: true });
  // A member may be called Al, and Enter must then send the message.
  const isName = members.some(({ user, name }) =>
    [user, name].some((one) => one.toLowerCase() === typed.toLowerCase()),
  );
  return mayAll && isBegun && !isName
    ? [...found, { label: t.withId(t.everyone, all), text: `${all} `, picture }]
    : found;
}
