// Mentions: finds the users that a draft mentions, and suggests members after an @.
import { avatar } from '../text.js';
import { loadParser } from './lazy_parsers.js';
import { AT_SIGN, mentionsAwaitParser } from '../../client/view/text/mention_syntax.js';
import { mentionable, mentionsOf, suggestMentions } from '../../client/view/text/mentions.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */

const PAGES_MAX = 10; // maximum pages of members to load for suggestions
const KEPT_MAX = 50; // the server's limit for the mentions of one message
const WAIT_MS = 2000; // how long a message with an at sign waits for the members and the parser

class State {
  /** @type {Promise<void> | undefined} */
  loading;
  /** @type {{chat: string, user: string}[]} The accepted suggestions, whose messages may have been unloaded since. */
  kept = [];
}

/** @param {Model} model @param {Chat} chat */
const hasAllMembers = ({ members }, { id }) => members.has(id) && !members.ends.get(id);

/** @param {Model} model @param {Chat} chat */
const canLoadMembers = (model, chat) =>
  chat.kind === 'group' && chat.id === model.openId && model.client.connection.live && !hasAllMembers(model, chat);

/** @param {Model} model @param {Chat} chat */
function membersOf(model, chat) {
  const list = { users: [...(model.members.get(chat.id)?.keys() ?? [])], isComplete: hasAllMembers(model, chat) };
  const messages = [...model.timeline.lines, ...model.thread.lines].filter((message) => message.chat === chat.id);
  return mentionable(chat, list, messages);
}

/**
 * Returns the mention options for the client's send() and edit().
 * @param {Model} model
 * @param {Chat} chat
 * @param {string} text
 * @param {boolean} [threadOnly]
 * @param {import('../../client/index.js').Message} [old] The message before an edit.
 * @returns {{mentions?: string[], mentionAll?: boolean}}
 */
export function mentionsIn(model, chat, text, threadOnly = false, old = undefined) {
  if (!old && !AT_SIGN.test(text)) return {};
  const kept = model.state(State).kept.flatMap((one) => (one.chat === chat.id ? one.user : []));
  // Without any list, the user's direct chats supply further names. The server ignores those who are not members.
  const peers = model.members.has(chat.id) ? [] : model.client.chats.map(({ peer }) => peer);
  const members = [...membersOf(model, chat), ...kept, ...peers];
  return mentionsOf({ viewer: model, chat, members }, old ?? {}, text, threadOnly);
}

/** @param {Model} model @param {string} id */
async function loadPages(model, id) {
  if (!model.members.has(id)) await model.loadMembers();
  for (let i = 0; i < PAGES_MAX && model.openId === id && model.members.ends.get(id); i++)
    await model.members.loadMore(id);
}

/**
 * Loads more members for suggestions. A large group starts with only its first page loaded.
 * @param {Model} model
 * @param {Chat} chat
 * @returns {Promise<boolean>} False if there was nothing to load.
 */
export async function loadMembers(model, chat) {
  const state = model.state(State);
  if (state.loading || !canLoadMembers(model, chat)) return false;
  state.loading = loadPages(model, chat.id);
  await state.loading;
  state.loading = undefined;
  return true;
}

/** Loads the members if an at sign may name a missing one. @param {Model} model @param {Chat} chat @param {string} text */
function arrivalOfMembers(model, chat, text) {
  if (!canLoadMembers(model, chat)) return undefined;
  const { mentions = [], mentionAll = false } = mentionsIn(model, chat, text);
  if (text.split(AT_SIGN).length - 1 <= mentions.length + Number(mentionAll)) return undefined;
  return model.state(State).loading ?? loadMembers(model, chat);
}

/**
 * Returns a promise if the text's mentions depend on members or a parser that have not loaded yet, as with a pasted
 * text or a restored draft. It resolves with true if the chat is still shown.
 * @param {Model} model
 * @param {Chat} chat
 * @param {string} text
 */
export function arrivalOfMentions(model, chat, text) {
  const loads = [arrivalOfMembers(model, chat, text), mentionsAwaitParser(text) && loadParser()];
  if (!loads.some(Boolean)) return undefined;
  const timeout = new Promise((done) => setTimeout(done, WAIT_MS));
  return Promise.race([Promise.all(loads), timeout]).then(() => model.shownChat?.id === chat.id);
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
    onTake() {
      const state = model.state(State);
      state.kept = [...state.kept, { chat: chat.id, user: one.user }].slice(-KEPT_MAX);
    },
  }));
