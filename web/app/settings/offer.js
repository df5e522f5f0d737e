// Offers to turn on notifications once the user has received a message. The browser's permission prompt appears only if
// the user accepts. The offer is not shown again after the user has answered it or has turned notifications on or off
// in the settings.
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { model } from '../model.js';
import { canNotify, notificationsEnabled, OFFER_ANSWERED, setNotifications } from '../notify.js';
import { browserStorage } from '../storage.js';
import { showError } from '../text.js';
import { t } from '../../client/view/texts.js';

let isOffered = false;

/**
 * Records the user's choice and applies it. Call it from a click handler.
 * @param {boolean} on
 */
export function chooseNotifications(on) {
  browserStorage.setItem(OFFER_ANSWERED, model.owner);
  isOffered = false;
  model.changed();
  return setNotifications(on);
}

export function notificationOffer() {
  if (!isOffered) return nothing;
  /** @param {boolean} on */
  const answer = (on) => () => {
    document.getElementById('my-settings')?.focus(); // the focused button is about to disappear
    chooseNotifications(on).catch((error) => showError(model, error));
  };
  return html`<div id="offer" class="offer">${icon('bell')}<p role="status">${t.offerNotifications}</p>
    <div><button class="plain" type="button" @click=${answer(false)}>${t.notNow}</button>
    <button type="button" @click=${answer(true)}>${t.turnOn}</button></div></div>`;
}

export function startOffer() {
  model.listen('message', ({ kind, sender }) => {
    if (isOffered || kind !== 'text' || sender === model.me || !canNotify()) return;
    isOffered =
      Notification.permission !== 'denied' &&
      !notificationsEnabled() &&
      browserStorage.getItem(OFFER_ANSWERED) !== model.owner;
    if (isOffered) model.changed();
  });
}
