// Renders the info panel's settings: notifications, slow mode, open access, and conversion between group and channel.
import { formatDuration } from '../../client/view/format.js';
import { html, live, nothing } from '../lit.js';
import { openMenu } from '../popup.js';
import { isAdminOrOwner, isSubscriber } from '../../client/view/roles.js';
import { canList, setListed } from '../../client/view/rooms.js';
import { hasDirectory } from '../rooms/start.js';
import { showError } from '../text.js';
import { t } from '../../client/view/texts.js';
import { linkTo } from './addresses.js';
import { copyLink } from './moderation.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */

const SLOW_S = [0, 10, 30, 60, 300, 3600];

/**
 * Renders a setting as a drop-down list.
 * @param {Model} model
 * @param {{id: string, label: string, now: string, options: string[][]}} setting Each option is a value and its label.
 * @param {(value: never) => Promise<unknown>} save
 */
function choice(model, { id, label, now, options }, save) {
  const changed = (/** @type {Event} */ e) =>
    save(/** @type {never} */ (/** @type {HTMLSelectElement} */ (e.target).value)).catch((error) =>
      showError(model, error),
    );
  return html`<label class="row">${label}<select id=${id} @change=${changed}>${options.map(([value, words]) => html`<option value=${value} .selected=${live(value === now)}>${words}</option>`)}</select></label>`;
}

/**
 * Returns a chat's rules, including changes that the server has not yet confirmed.
 * @param {Model} model
 * @param {Chat} chat
 * @returns {Chat['rules']}
 */
const rulesOf = (model, { id, rules }) =>
  Object.assign(
    { ...rules },
    ...model.client.pending
      .filter(({ type, fields }) => type === 'chat.rules' && fields.chat === id)
      .map(({ fields }) => fields),
  );

/** @param {Model} model @param {Chat} chat */
export function notifySection(model, chat) {
  if (!isSubscriber(chat)) return nothing;
  const setting = { id: 'notify', label: t.notifyAbout, now: chat.notify, options: Object.entries(t.notifyChoices) };
  return html`<section>${choice(model, setting, (value) => model.client.setNotify(chat.id, value))}</section>`;
}

/** @param {Model} model @param {Chat} chat */
function slowMode(model, chat) {
  const now = rulesOf(model, chat).slowS ?? 0;
  const options = [...new Set([...SLOW_S, now])]
    .sort((a, b) => a - b)
    .map((seconds) => [String(seconds), seconds ? formatDuration(seconds) : t.off]);
  return choice(model, { id: 'slow', label: t.slowMode, now: String(now), options }, (value) =>
    model.client.setRules(chat.id, { slowS: Number(value) }),
  );
}

/** @param {Model} model @param {Chat} chat @param {'join' | 'read'} rule */
function access(model, chat, rule) {
  const now = rulesOf(model, chat)[rule] === 'anyone' ? 'anyone' : 'members';
  if (model.isGuest && now === 'members') return nothing; // a guest can close a chat, but not open one
  const setting = { id: `access-${rule}`, label: t.access[rule], now, options: Object.entries(t.accessChoices[rule]) };
  return choice(model, setting, (value) => model.client.setRules(chat.id, { [rule]: value }));
}

/** @param {Model} model @param {Chat} chat */
function listedSwitch(model, chat) {
  if (!hasDirectory(model) || !canList(model, chat)) return nothing;
  const { listed, join } = rulesOf(model, chat);
  const changed = (/** @type {Event} */ e) =>
    setListed(model.client, chat.id, /** @type {HTMLInputElement} */ (e.target).checked).catch((error) =>
      showError(model, error),
    );
  return html`<label class="row">${t.rooms.list}<input id="listed" type="checkbox" role="switch" aria-describedby="listed-help"
    .checked=${live(listed === 'on' && join === 'anyone')} @change=${changed}></label><p id="listed-help" class="note">${t.rooms.listHelp}</p>`;
}

/** @param {Model} model @param {Chat} chat */
function subscriberList(model, chat) {
  const now = rulesOf(model, chat).listSubscribers ?? 'unset';
  // A channel cannot return to the tenant's policy once it has its own rule.
  const options = Object.entries(t.listSubscribersChoices).filter(([value]) => value !== 'unset' || value === now);
  return choice(model, { id: 'list-subscribers', label: t.listSubscribers, now, options }, (value) =>
    model.client.setRules(chat.id, { listSubscribers: value }),
  );
}

/** @param {Model} model @param {Chat} chat @param {Event} e */
function confirmConvert(model, { id, channel }, e) {
  const run = () => model.client.convert(id, channel ? 'group' : 'channel').catch((error) => showError(model, error));
  openMenu(model, { at: /** @type {Element} */ (e.currentTarget), title: channel ? t.toGroupAsk : t.toChannelAsk }, [
    { label: t.convert, run, isDanger: true },
  ]);
}

/** @param {Model} model @param {Chat} chat */
export function settingsSection(model, chat) {
  const { id, channel, rules } = chat;
  const isOwner = chat.role === 'owner';
  const isPublic = rules.join === 'anyone' || (channel && rules.read === 'anyone');
  if (!isAdminOrOwner(chat) && !isPublic) return nothing;
  return html`<section aria-labelledby="access-title"><h3 id="access-title">${t.accessTitle}</h3>
    ${isAdminOrOwner(chat) ? slowMode(model, chat) : nothing}${isOwner ? access(model, chat, 'join') : nothing}${isOwner && channel ? [access(model, chat, 'read'), subscriberList(model, chat)] : nothing}
    ${listedSwitch(model, chat)}
    <button id="public-link" class="plain wide" type="button" ?hidden=${!isPublic || model.isEmbedded} @click=${() => copyLink(model, linkTo(model, { chat: id }))}>${t.copyPublicLink}</button>
    <button id="convert" class="plain wide" type="button" aria-haspopup="menu" ?hidden=${!isOwner || chat.encrypted} @click=${(/** @type {Event} */ e) => confirmConvert(model, chat, e)}>${channel ? t.toGroup : t.toChannel}</button></section>`;
}
