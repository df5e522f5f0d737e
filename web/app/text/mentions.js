// Mentions: finds the users that a draft mentions, and suggests members after an @.
import { avatar } from '../text.js';
import { mentionOptions, suggestMentions } from '../../client/view/text/mentions.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */

const PAGES_MAX = 10; // maximum pages of members to load for suggestions

/** @param {Model} model @param {Chat} chat */
const membersOf = (model, { id }) => [...(model.members.get(id)?.keys() ?? [])];

/**
 * Returns the mention options for the client's send() and edit().
 * @param {Model} model
 * @param {Chat} chat
 * @param {string} text
 */
export const mentionsIn = (model, chat, text, threadOnly = false) =>
  mentionOptions(model, chat, membersOf(model, chat), text, threadOnly);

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
 * @param {Model} model
 * @param {Chat} chat
 * @param {string} typed
 * @param {number} limit
 * @param {boolean} threadOnly
 * @returns {import('./suggestions.js').Suggestion[]}
 */
export const suggestMembers = (model, chat, typed, limit, threadOnly) =>
  suggestMentions(model, chat, membersOf(model, chat), typed, limit, threadOnly).map((one) => ({
    ...one,
    picture: avatar(model, { id: one.user, name: one.name, isGroup: !one.user }),
  }));
