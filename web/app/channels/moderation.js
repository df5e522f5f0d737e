// The invite links and the bans of a group or channel: their sections in the info panel, and their menus.
import { formatDeadline, formatDuration } from '../format.js';
import { html, nothing } from '../lit.js';
import { copy } from '../menus.js';
import { model } from '../model.js';
import { openMenu } from '../popup.js';
import { isAdminOrOwner } from '../roles.js';
import { showError, showToast } from '../text.js';
import { t } from '../texts.js';
import { linkTo } from './links.js';
import { forgetMember } from './subscribers.js';

/**
 * @typedef {import('../../client/index.js').Chat} Chat
 * @typedef {import('../../client/index.js').Invite} Invite
 * @typedef {import('../../client/index.js').Ban} Ban
 */

const PERIODS_S = [3600, 86400, 7 * 86400, 0]; // 0 means no end
const USES = [1, 10, 100, 0]; // 0 means no limit

const at = (/** @type {Event} */ e) => /** @type {Element} */ (e.currentTarget);
const endOf = (/** @type {number} */ seconds) => seconds && Date.now() + seconds * 1000;

// ---- the lists of the chat whose panel is open ----

const noLists = (chat = '') => ({
  chat,
  invites: /** @type {Invite[]} */ ([]),
  bans: /** @type {Ban[]} */ ([]),
  hasMoreBans: false,
});
let lists = noLists();
/** @type {Map<string, string>} Invite ID -> URL. The server returns a secret only once, so a reload loses these. */
const urls = new Map();

async function loadInvites() {
  const into = lists;
  if (into.chat) into.invites = await model.client.invites(into.chat);
  model.changed();
}
/** @param {string} [after] */
async function loadBans(after) {
  const into = lists;
  if (!into.chat) return;
  const { bans = [], hasMore = false } = await model.client.bans(into.chat, { after });
  const earlier = after ? into.bans.filter(({ user }) => user <= after) : [];
  Object.assign(into, { bans: [...earlier, ...bans], hasMoreBans: hasMore });
  model.changed();
}

/** Loads the lists of invite links and bans whenever an admin opens the info panel while online. */
export function startModeration() {
  model.onChange(() => {
    const { chat, panel, client } = model;
    const id = chat && panel === 'group' && isAdminOrOwner(chat) && client.connection.live ? chat.id : '';
    if (id === lists.chat) return;
    lists = noLists(id);
    // Ignore errors, because the panel is usable without the lists.
    if (id) Promise.all([loadInvites(), loadBans()]).catch(() => {});
  });
}

// ---- invite links ----

/** @param {string} url */
export const copyLink = (url) => copy(url).then(() => showToast(t.linkCopied));

/** @param {string} chat @param {number} seconds @param {number} uses */
async function createInvite(chat, seconds, uses) {
  const { inviteId, invite } = await model.client.createInvite(chat, { untilMs: endOf(seconds), uses });
  urls.set(inviteId, linkTo({ invite }));
  await loadInvites();
}

/** @param {Chat} chat @param {Element} button */
function askInvite({ id }, button) {
  const askUses = (/** @type {number} */ seconds) =>
    openMenu(
      { at: button, title: t.linkUses },
      USES.map((n) => ({ label: t.usesLimit(n), run: () => createInvite(id, seconds, n).catch(showError) })),
    );
  openMenu(
    { at: button, title: t.linkExpires },
    PERIODS_S.map((seconds) => ({ label: seconds ? formatDuration(seconds) : t.never, run: () => askUses(seconds) })),
  );
}

/** @param {Invite} invite */
function inviteRow({ inviteId, creator = '', untilMs, uses = 0, used = 0 }) {
  const { chat } = lists;
  const url = urls.get(inviteId);
  const revoke = () => model.client.revokeInvite(chat, inviteId).then(loadInvites).catch(showError);
  const end = untilMs ? t.until(formatDeadline(untilMs)) : t.noExpiry;
  return html`<li><div class="row"><span class="who"><b dir="auto">${t.linkBy(model.names.of(creator))}</b><span class="state">${t.usedOf(used, uses)} · ${end}</span></span>
    <button class="plain danger" type="button" @click=${revoke}>${t.revoke}</button></div>${
      url
        ? html`<div class="row"><input readonly dir="ltr" aria-label=${t.inviteLink} .value=${url}><button class="plain" type="button" @click=${() => copyLink(url)}>${t.copyLink}</button></div>
      <p class="note">${t.linkShownOnce}</p>`
        : nothing
    }</li>`;
}

/** @param {Chat} chat */
export function invitesSection(chat) {
  if (!isAdminOrOwner(chat)) return nothing;
  return html`<section aria-labelledby="invites-title"><div class="row"><h3 id="invites-title">${t.inviteLinks}</h3>
    <button id="new-invite" class="plain" type="button" aria-haspopup="menu" @click=${(/** @type {Event} */ e) => askInvite(chat, at(e))}>${t.newLink}</button></div>
    <ul id="invites" class="entries">${lists.chat === chat.id ? lists.invites.map(inviteRow) : nothing}</ul></section>`;
}

// ---- bans and mutes ----

/**
 * Returns the items of a member's menu for muting and banning.
 * @param {Chat} chat
 * @param {string} user
 * @param {Element} button
 */
export function banItems({ id }, user, button) {
  const name = model.names.of(user);
  /** @param {import('../../client/index.js').BanOptions} options */
  const ban = (options) => () =>
    model.client
      .ban(id, user, options)
      .then(() => options.mute || forgetMember(id, user))
      .then(() => loadBans())
      .catch(showError);
  const periods = (/** @type {boolean} */ mute) =>
    PERIODS_S.map((seconds) => ({
      label: seconds ? formatDuration(seconds) : t.permanently,
      run: () => ban({ mute, untilMs: endOf(seconds) })(),
    }));
  const andDelete = { label: t.banAndDelete, run: ban({ deleteMessages: true }), isDanger: true };
  return [
    { label: t.muteAsk, icon: 'bell-off', run: () => openMenu({ at: button, title: t.muteFor(name) }, periods(true)) },
    {
      label: t.banAsk,
      icon: 'ban',
      run: () => openMenu({ at: button, title: t.banFor(name) }, [...periods(false), andDelete]),
      isDanger: true,
    },
  ];
}

/** @param {Ban} ban */
function banRow({ user, untilMs, mute }) {
  const { chat } = lists;
  const lift = () =>
    model.client
      .unban(chat, user)
      .then(() => loadBans())
      .catch(showError);
  const end = untilMs ? t.until(formatDeadline(untilMs)) : t.noExpiry;
  return html`<li class="row"><span class="who"><b dir="auto">${model.names.of(user)}</b><span class="state">${mute ? t.isMuted : t.isBanned} · ${end}</span></span>
    <button class="plain" type="button" @click=${lift}>${mute ? t.unmute : t.unban}</button></li>`;
}

/** @param {Chat} chat */
export function bansSection({ id }) {
  const { chat, bans, hasMoreBans } = lists;
  if (chat !== id || bans.length === 0) return nothing;
  return html`<section aria-labelledby="bans-title"><h3 id="bans-title">${t.bannedUsers}</h3><ul id="bans" class="entries">${bans.map(banRow)}</ul>
    <button class="plain wide" type="button" ?hidden=${!hasMoreBans} @click=${() => loadBans(bans.at(-1)?.user).catch(showError)}>${t.more}</button></section>`;
}
