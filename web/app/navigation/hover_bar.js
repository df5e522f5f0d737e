// The buttons that appear next to a message under the mouse pointer. Keyboard and screen reader users can reach only
// one of them, the button that opens the message menu. That is enough, because the menu has the same actions.
// The arrow keys move between these buttons, so each has its message as its description.
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { actionsOf, openMessageMenu } from '../menus.js';
import { postingRestriction } from '../people.js';
import { t } from '../../client/view/texts.js';
import { canReact } from '../../client/view/actions.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */

/** A message can be both in the chat and in the thread panel. @param {number} seq @param {number} [root] */
export const bubbleId = (seq, root) => `message-${root}-${seq}`;

const buttonOf = (/** @type {Event} */ e) => /** @type {Element} */ (e.currentTarget);
const keepFocus = (/** @type {Event} */ e) => e.preventDefault();

/** @type {Record<string, unknown>} The icons of the actions that have a button. */
const SHORTCUTS = { react: icon('smile-plus'), reply: icon('reply'), thread: icon('message-square-text') };

/**
 * Returns a value that changes whenever the bar must show a different set of buttons.
 * @param {Model} model
 * @param {Chat} chat
 */
export const hoverBarKey = (model, chat) =>
  JSON.stringify([
    canReact(model, chat),
    !postingRestriction(model, chat),
    model.selectActions && [chat.role, chat.rules, chat.metadata],
  ]);

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {import('../../client/index.js').Message} message
 * @param {number} root The root of the thread, if the message is in the thread panel; otherwise 0.
 */
export function hoverBar(model, chat, message, root) {
  const actions = actionsOf(model, chat, message);
  if (actions.length === 0) return nothing;
  const run = (/** @type {string} */ id) => (/** @type {Event} */ e) =>
    actionsOf(model, model.chat ?? chat, message, buttonOf(e))
      .find((action) => action.id === id)
      ?.run();
  const shortcut = (/** @type {string} */ id) => {
    const action = actions.find((one) => one.id === id);
    if (!action) return nothing;
    return html`<button class="shortcut to-${id}" type="button" tabindex="-1" aria-hidden="true" title=${action.label} @mousedown=${keepFocus} @click=${run(id)}>${SHORTCUTS[id]}</button>`;
  };
  return html`<div class="hover-bar"><div>${Object.keys(SHORTCUTS).map(shortcut)}<button class="more" type="button" tabindex="-1" aria-label=${t.messageOptions} aria-describedby=${bubbleId(message.seq, root)} title=${t.options} aria-haspopup="menu"
    @click=${(/** @type {Event} */ e) => openMessageMenu(model, buttonOf(e), message.seq)}>${icon('ellipsis')}</button></div></div>`;
}
