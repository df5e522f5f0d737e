// Replying by a swipe: a finger drags a message in the reading direction. navigation.css leaves sideways movements to
// this module, and the browser cancels the pointer when it scrolls the list, a table or a code block instead.
import { actionsOf } from '../menus.js';
import { direction } from '../../client/view/texts.js';

const START_PX = 10; // a shorter movement is a tap or a long press
const REPLY_PX = 56;

/** @param {import('../view_model.js').Model} model */
export function startSwipe(model) {
  /** @type {{bubble: HTMLElement, x: number, share: number, reply: () => unknown} | undefined} */
  let swipe;
  const end = () => {
    swipe?.bubble.style.removeProperty('--swipe');
    swipe?.bubble.removeAttribute('data-swiped');
    swipe = undefined;
  };
  model.dom.on('pointerdown', (e) => {
    end();
    const target = /** @type {Element} */ (e.target);
    const bubble = /** @type {HTMLElement | null} */ (target.closest('.bubble[data-seq]'));
    const message = bubble && model.find(Number(bubble.dataset.seq));
    if (e.pointerType !== 'touch' || !e.isPrimary || !model.chat || !message || message.deleted) return;
    const action = actionsOf(model, model.chat, message, bubble).find(({ id }) => id === 'reply');
    if (action && !target.closest('input, video')) swipe = { bubble, x: e.clientX, share: 0, reply: action.run };
  });
  model.dom.on('pointermove', (e) => {
    if (model.dom.byId('popup').open) end(); // after a long press
    if (!swipe) return;
    const px = (e.clientX - swipe.x) * (direction === 'rtl' ? -1 : 1) - START_PX;
    swipe.share = Math.max(0, Math.min(1, px / REPLY_PX));
    swipe.bubble.style.setProperty('--swipe', String(swipe.share));
    swipe.bubble.toggleAttribute('data-swiped', px > 0);
  });
  model.dom.on('pointerup', () => {
    if (swipe?.share === 1) swipe.reply();
    end();
  });
  model.dom.on('pointercancel', end);
}
