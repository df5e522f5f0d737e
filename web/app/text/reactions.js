// Reactions: the chips below a message, and reacting with any emoji.
import { BlockedReactions } from '../../client/view/blocked_reactions.js';
import { allowsReaction } from '../../client/view/policies.js';
import { icon } from '../icons.js';
import { html } from '../lit.js';
import { react } from '../menus.js';
import { t } from '../../client/view/texts.js';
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

/** Returns the message's reactions, without those of blocked users. @param {Model} model @param {Message} message */
export const shownReactions = (model, message) => model.state(BlockedReactions).visible(message);

/**
 * Returns true if the message has reactions whose senders can be listed. A channel stores only the counts.
 * @param {Model} model
 * @param {Message} message
 */
export const hasReactors = (model, message) =>
  shownReactions(model, message).length > 0 && !model.client.chat(message.chat)?.channel;

/** @type {OnDemand<typeof import('./user_lists.js')>} */
export const userLists = new OnDemand((query) => importModule(() => import('./user_lists.js'), query));

class State {
  hoverTimer = 0;
}

/**
 * Puts the names into a chip's tooltip.
 * @param {Model} model
 * @param {Message} message
 * @param {string} reaction
 * @param {HTMLElement} chip
 */
function loadTooltip(model, message, reaction, chip) {
  const state = model.state(State);
  clearTimeout(state.hoverTimer);
  chip.removeAttribute('title');
  if (!hasReactors(model, message)) return;
  state.hoverTimer = window.setTimeout(async () => {
    (await userLists.load())?.showTooltip(model, message, reaction, chip);
  }, HOVER_MS);
}

/** @param {Model} model @param {Message} message */
export const reactionChips = (model, message, isFixed = false) =>
  html`<div class="reactions">${shownReactions(model, message).map(
    ({
      reaction,
      count,
      mine,
    }) => html`<button class="reaction" type="button" aria-pressed=${Boolean(mine)} ?disabled=${isFixed || !(mine || allowsReaction(model.policies, reaction))}
      @click=${() => react(model, message, reaction)} @mouseleave=${() => clearTimeout(model.state(State).hoverTimer)}
      @mouseenter=${(/** @type {Event} */ e) => loadTooltip(model, message, reaction, /** @type {HTMLElement} */ (e.target))}>${reaction} ${count}</button>`,
  )}</div>`;
