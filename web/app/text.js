// Helpers shared by the views: avatars and toasts.
import { firstCharacters } from '../client/text.js';
import { icon } from './icons.js';
import { html, nothing, repeat } from './lit.js';
import { t } from '../client/view/texts.js';
import { errorMessage } from '../client/view/format.js';
import { hue, initialOf } from '../client/view/avatars.js';

/** @typedef {import('./view_model.js').Model} Model */

/** Returns the ID of the textarea in use: the thread's composer if it has the focus, and otherwise the chat's. */
export const composerId = (/** @type {Model} */ model) =>
  model.dom.focused?.id === 'thread-text' ? 'thread-text' : 'text';
/** @param {Model} model */
export const composerBox = (model) => model.dom.byId(composerId(model));

/**
 * Renders "sender: text". <bdi> keeps the name's writing direction, such as right to left, from affecting the text.
 * @param {string} who
 * @param {unknown} what
 */
export const withSender = (who, what) => (who ? html`<bdi>${who}</bdi>: ${what}` : what);

/**
 * Returns a part that loads on demand, if it has loaded. Otherwise loads it, and renders again.
 * @template T
 * @param {Model} model
 * @param {import('./text/on_demand.js').OnDemand<T>} part
 */
export function viewsOf(model, part) {
  const { value, failures } = part;
  if (!value) part.load().then((loaded) => (loaded || part.failures > failures) && model.changed());
  return value;
}

/**
 * Loads a part that the user's action needs. If that fails, shows the reason and returns undefined.
 * @template T
 * @param {Model} model
 * @param {import('./text/on_demand.js').OnDemand<T>} part
 */
export async function loadPart(model, part) {
  const loaded = await part.load();
  if (!loaded) showToast(model, model.loadProblem);
  return loaded;
}

/**
 * Renders the reason in place of a part whose download has failed.
 * @param {Model} model
 * @param {{failures: number}} part
 */
export const missingPart = (model, { failures }) =>
  failures > 0 ? html`<p class="no-chats" role="alert">${model.loadProblem}</p>` : undefined;

/** Renders a progress indicator in the middle of the nearest positioned element. */
export const spinner = () => html`<div class="spinner" role="progressbar" aria-label=${t.loading}></div>`;

// ---- avatars ----

const DOTS = new Set(['online', 'away', 'busy']);
/**
 * Renders a presence dot, or nothing if the user is offline or their presence is unknown.
 * @param {string} [state]
 */
export const presenceDot = (state = '') =>
  DOTS.has(state)
    ? html`<span class="dot ${state}" role="img" aria-label=${t.states[/** @type {'online'} */ (state)]}></span>`
    : '';

const channelMark = () =>
  html`<span class="channel-mark" role="img" aria-label=${t.aChannel}>${icon('megaphone')}</span>`;

/**
 * Renders a group photo, which attachments.js loads lazily.
 * @param {string} chat
 * @param {{seq: number, ref: string}} picture
 */
const groupPhoto = (chat, { seq, ref }) =>
  html`<img class="face-picture" alt="" data-ref=${ref} data-chat=${chat} data-at=${seq}>`;

/**
 * Renders an avatar: a colored initial, which the photo covers once it has loaded. The color is derived from `id`, so a
 * rename does not change it. Group avatars are not round, so that a group cannot pose as a user.
 * @param {Model} model
 * @param {import('./types.js').AvatarOptions} who
 */
export function avatar(model, { id, name, isGroup = false, isChannel = false, state, picture }) {
  const face = isGroup ? '' : model.names.avatarUrl(id);
  return html`<div part="avatar" class="avatar hue-${hue(id)} ${isGroup ? 'group' : ''}" data-face=${isGroup ? nothing : id}><span aria-hidden="true">${initialOf(name)}</span>${face ? html`<img class="face-picture" alt="" src=${face}>` : ''}${repeat(
    picture ? [picture] : [],
    ({ ref }) => ref,
    (one) => groupPhoto(id, one),
  )}${isChannel ? channelMark() : presenceDot(state)}</div>`;
}

/**
 * @param {Model} model
 * @param {import('../client/index.js').Chat} chat
 * @param {string} [state] The other user's presence.
 */
export const avatarOf = (model, chat, state) =>
  avatar(model, {
    id: chat.peer || chat.id,
    name: model.titleOf(chat),
    isGroup: chat.kind === 'group',
    isChannel: chat.channel,
    state,
    picture: model.names.hides(chat.authors?.pictureBy) ? undefined : chat.picture,
  });

// ---- toasts ----

class State {
  timer = 0;
}

/**
 * Shows a toast for 6 seconds.
 * @param {Model} model
 * @param {string} text
 */
export function showToast(model, text) {
  const state = model.state(State);
  clearTimeout(state.timer);
  model.toast = text;
  state.timer = window.setTimeout(() => {
    model.toast = '';
    model.changed();
  }, 6000);
  model.changed();
}
/**
 * Shows an error in a toast.
 * @param {Model} model
 * @param {unknown} error An Error, or an object with its `name` and `message`.
 */
export const showError = (model, error) => showToast(model, errorMessage(/** @type {Error} */ (error)));

/**
 * Returns an `input` listener that limits a field to `max` characters. `maxlength` would count UTF-16 code units.
 * @param {number} max
 */
export const limitTo = (max) => (/** @type {Event} */ e) => {
  const input = /** @type {HTMLInputElement} */ (e.target);
  const kept = firstCharacters(input.value, max);
  if (kept !== input.value && !(e instanceof InputEvent && e.isComposing)) input.value = kept;
};
