// The sections of the group panel on how long messages last. Like the panel, they load on demand.
import { canSetTimer, labelOf } from './disappearing.js';
import { html, nothing } from './lit.js';
import { daysOf, openRetentionMenu, openTimerMenu } from './lifetime_menus.js';
import { canSetRetention, canShortenRetention } from './retention.js';
import { t } from '../client/view/texts.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */

/**
 * Renders the retention section of the group panel.
 * @param {Model} model
 * @param {Chat} chat
 */
export function retentionSection(model, chat) {
  const canSet = canSetRetention(model, chat);
  const words = t.keptFor(daysOf(model, chat));
  const open = (/** @type {Event} */ e) => openRetentionMenu(model, chat, /** @type {Element} */ (e.currentTarget));
  return html`<section aria-labelledby="keep-title"><h3 id="keep-title">${t.keepMessages}</h3><div class="row">${
    canSet
      ? html`<button id="keep" class="plain" type="button" aria-haspopup="menu" @click=${open}>${words}</button>`
      : html`<span class="state">${words}</span>`
  }</div>
    ${canSet && canShortenRetention(model, chat) ? html`<p class="note">${t.shorterLater}</p>` : nothing}</section>`;
}

/** Renders the timer section of the group panel. @param {Model} model @param {Chat} chat */
export function timerSection(model, chat) {
  if (!chat.rules.disappearS && !model.allows('disappearingMessages')) return nothing;
  const label = labelOf(chat.rules.disappearS);
  const open = (/** @type {Event} */ e) => openTimerMenu(model, chat, /** @type {Element} */ (e.currentTarget));
  return html`<section aria-labelledby="timer-title"><h3 id="timer-title">${t.disappearing}</h3><div class="row">${
    canSetTimer(model, chat)
      ? html`<button id="timer" class="plain" type="button" aria-haspopup="menu" @click=${open}>${label}</button>`
      : html`<span class="state">${label}</span>`
  }</div></section>`;
}
