// Renders the info panel's settings: notifications, slow mode, open access, and conversion between group and channel.
import { formatDuration } from '../format.js';
import { html, live, nothing } from '../lit.js';
import { model } from '../model.js';
import { openMenu } from '../popup.js';
import { isAdminOrOwner, isSubscriber } from '../roles.js';
import { showError } from '../text.js';
import { t } from '../texts.js';
import { linkTo } from './links.js';
import { copyLink } from './moderation.js';

/** @typedef {import('../../client/index.js').Chat} Chat */

const SLOW_S = [0, 10, 30, 60, 300, 3600];

/**
 * Renders a setting as a drop-down list.
 * @param {{id: string, label: string, now: string, options: string[][]}} setting Each option is a value and its label.
 * @param {(value: never) => Promise<unknown>} save
 */
function choice({ id, label, now, options }, save) {
  const changed = (/** @type {Event} */ e) =>
    save(/** @type {never} */ (/** @type {HTMLSelectElement} */ (e.target).value)).catch(showError);
  return html`<label class="row">${label}<select id=${id} @change=${changed}>${options.map(([value, words]) => html`<option value=${value} .selected=${live(value === now)}>${words}</option>`)}</select></label>`;
}

/**
 * Returns a chat's rules, including changes that the server has not yet confirmed.
 * @param {Chat} chat
 * @returns {Chat['rules']}
 */
const rulesOf = ({ id, rules }) =>
  Object.assign(
    { ...rules },
    ...model.client.pending
      .filter(({ type, fields }) => type === 'chat.rules' && fields.chat === id)
      .map(({ fields }) => fields),
  );

/** @param {Chat} chat */
export function notifySection(chat) {
  if (!isSubscriber(chat)) return nothing;
  const setting = { id: 'notify', label: t.notifyAbout, now: chat.notify, options: Object.entries(t.notifyChoices) };
  return html`<section>${choice(setting, (value) => model.client.setNotify(chat.id, value))}</section>`;
}

/** @param {Chat} chat */
function slowMode(chat) {
  const now = rulesOf(chat).slowS ?? 0;
  const options = [...new Set([...SLOW_S, now])]
    .sort((a, b) => a - b)
    .map((seconds) => [String(seconds), seconds ? formatDuration(seconds) : t.off]);
  return choice({ id: 'slow', label: t.slowMode, now: String(now), options }, (value) =>
    model.client.setRules(chat.id, { slowS: Number(value) }),
  );
}

/** @param {Chat} chat @param {'join' | 'read'} rule */
function access(chat, rule) {
  const now = rulesOf(chat)[rule] === 'anyone' ? 'anyone' : 'members';
  const setting = { id: `access-${rule}`, label: t.access[rule], now, options: Object.entries(t.accessChoices[rule]) };
  return choice(setting, (value) => model.client.setRules(chat.id, { [rule]: value }));
}

/** @param {Chat} chat */
function subscriberList(chat) {
  const now = rulesOf(chat).listSubscribers ?? 'unset';
  // A channel cannot return to the tenant's policy once it has its own rule.
  const options = Object.entries(t.listSubscribersChoices).filter(([value]) => value !== 'unset' || value === now);
  return choice({ id: 'list-subscribers', label: t.listSubscribers, now, options }, (value) =>
    model.client.setRules(chat.id, { listSubscribers: value }),
  );
}

/** @param {Chat} chat @param {Event} e */
function confirmConvert({ id, channel }, e) {
  const run = () => model.client.convert(id, channel ? 'group' : 'channel').catch(showError);
  openMenu({ at: /** @type {Element} */ (e.currentTarget), title: channel ? t.toGroupAsk : t.toChannelAsk }, [
    { label: t.convert, run, isDanger: true },
  ]);
}

/** @param {Chat} chat */
export function settingsSection(chat) {
  const { id, channel, rules } = chat;
  const isOwner = chat.role === 'owner';
  const isPublic = rules.join === 'anyone' || (channel && rules.read === 'anyone');
  if (!isAdminOrOwner(chat) && !isPublic) return nothing;
  return html`<section aria-labelledby="access-title"><h3 id="access-title">${t.accessTitle}</h3>
    ${isAdminOrOwner(chat) ? slowMode(chat) : nothing}${isOwner ? access(chat, 'join') : nothing}${isOwner && channel ? [access(chat, 'read'), subscriberList(chat)] : nothing}
    <button id="public-link" class="plain wide" type="button" ?hidden=${!isPublic} @click=${() => copyLink(linkTo({ chat: id }))}>${t.copyPublicLink}</button>
    <button id="convert" class="plain wide" type="button" aria-haspopup="menu" ?hidden=${!isOwner || chat.encrypted} @click=${(/** @type {Event} */ e) => confirmConvert(chat, e)}>${channel ? t.toGroup : t.toChannel}</button></section>`;
}
