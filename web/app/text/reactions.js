// Reactions: the chips below a message, reacting with any emoji, and the list of who reacted.
import { senderLabel } from '../../client/view/format.js';
import { allowsReaction } from '../../client/view/policies.js';
import { icon } from '../icons.js';
import { html } from '../lit.js';
import { react } from '../menus.js';
import { openList } from '../popup.js';
import { avatar, showError } from '../text.js';
import { locale, t } from '../../client/view/texts.js';
import { pickEmoji } from './emoji.js';
import { importModule, OnDemand } from './on_demand.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Message} Message */

const HOVER_MS = 200; // how long the pointer rests on a chip before the names are loaded

/**
 * Returns the last item of a menu's reaction row. It opens the emoji picker.
 * @param {Model} model
 * @param {Message} message
 * @param {Element} at
 * @returns {import('../types.js').MenuItem}
 */
export const moreReactionsItem = (model, message, at) => ({
  label: t.moreReactions,
  words: t.moreReactions,
  symbol: icon('smile-plus'),
  run: () => pickEmoji(model, at, (emoji) => react(model, message, emoji)),
});

/**
 * Returns true if the message has reactions whose senders can be listed. A channel stores only the counts.
 * @param {Model} model
 * @param {Message} message
 */
export const hasReactors = (model, { chat, reactions = [] }) =>
  reactions.length > 0 && !model.client.chat(chat)?.channel;

/** @type {OnDemand<typeof import('./reactors.js')>} */
const finder = new OnDemand((query) => importModule(() => import('./reactors.js'), query));

class State {
  /**
   * Caches who reacted to each message. A cached result cannot become stale, because the message object is replaced when
   * its reactions change.
   * @type {WeakMap<Message, Promise<import('./reactors.js').Reactors[]>>}
   */
  lookups = new WeakMap();
  hoverTimer = 0;
}

/** @param {Model} model @param {Message} message */
async function reactorsOf(model, message) {
  const state = model.state(State);
  const { findReactors } = (await finder.load()) ?? {};
  if (!findReactors) throw new Error(model.loadProblem);
  const readPage = async (/** @type {Record<string, number>} */ where) => {
    const page = /** @type {{messages?: Message[]}} */ (
      /** @type {unknown} */ (await model.client.request('history', { chat: message.chat, ...where }))
    );
    for (const { kind, sender, senderName, senderAlias } of page.messages ?? [])
      if (kind === 'reacted' && !senderAlias) model.names.learn(sender, senderName, 0);
    return page;
  };
  const lookup = state.lookups.get(message) ?? findReactors(message, model.me, readPage);
  state.lookups.set(message, lookup);
  lookup.catch(() => state.lookups.delete(message));
  return lookup;
}

const nameOf = (/** @type {Model} */ model, /** @type {string} */ user) => senderLabel(model.names, model.me, user);

/**
 * Lists the users who reacted, each with their reaction.
 * @param {Model} model
 * @param {Message} message
 * @param {Element} at
 */
export async function showReactors(model, message, at) {
  const line = (/** @type {unknown} */ face, /** @type {string} */ name, /** @type {string} */ reaction) =>
    html`<div class="reactor">${face}<bdi class="name">${name}</bdi><bdi>${reaction}</bdi></div>`;
  const all = await reactorsOf(model, message).catch((error) => showError(model, error));
  if (!all) return;
  openList(
    model,
    { at, title: t.whoReacted },
    all.flatMap(({ reaction, users, unknown }) => [
      ...users.map((id) => line(avatar(model, { id, name: model.names.of(id) }), nameOf(model, id), reaction)),
      ...(unknown > 0 ? [line('', t.reactedOthers(unknown), reaction)] : []),
    ]),
  );
}

/**
 * Puts the names into a chip's tooltip.
 * @param {Model} model
 * @param {Message} message
 * @param {number} index
 * @param {HTMLElement} chip
 */
function loadTooltip(model, message, index, chip) {
  const state = model.state(State);
  clearTimeout(state.hoverTimer);
  chip.removeAttribute('title');
  if (!hasReactors(model, message)) return;
  state.hoverTimer = window.setTimeout(async () => {
    const found = (await reactorsOf(model, message).catch(() => []))[index];
    if (!found) return; // offline
    const names = [
      ...found.users.map((user) => nameOf(model, user)),
      ...(found.unknown > 0 ? [t.reactedOthers(found.unknown)] : []),
    ];
    chip.title = new Intl.ListFormat(locale).format(names);
  }, HOVER_MS);
}

/** @param {Model} model @param {Message} message */
export const reactionChips = (model, message, isFixed = false) =>
  html`<div class="reactions">${message.reactions?.map(
    (
      { reaction, count, mine },
      i,
    ) => html`<button class="reaction" type="button" aria-pressed=${Boolean(mine)} ?disabled=${isFixed || !(mine || allowsReaction(model.policies, reaction))}
      @click=${() => react(model, message, reaction)} @mouseleave=${() => clearTimeout(model.state(State).hoverTimer)}
      @mouseenter=${(/** @type {Event} */ e) => loadTooltip(model, message, i, /** @type {HTMLElement} */ (e.target))}>${reaction} ${count}</button>`,
  )}</div>`;
