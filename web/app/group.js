// A chat's info panel: name and photo, pinned messages and files, and a group's members, roles and permissions.
import { addMembersForm, toggleAddMembers } from './people/add_members.js';
import { bansSection, invitesSection } from './channels/moderation.js';
import { notifySection, settingsSection } from './channels/settings.js';
import { addStyles } from './elements/styles.js';
import { uploadsEnabled } from './media/files.js';
import { gallerySection } from './media/gallery.js';
import { openSearch } from './threads/open_search.js';
import { retentionSection, timerSection } from './group_lifetime.js';
import { guard, html, live, nothing, repeat } from './lit.js';
import { isRemoved, muteItems } from './menus.js';
import { shownOf } from '../client/view/shown.js';
import { canForget, tagsAfterDeletion } from '../client/view/deleted_chats.js';
import { sanitizeName } from '../client/view/names.js';
import { openChat } from './open.js';
import { confirmLeave, TITLE_MAX } from './people.js';
import { openMember } from './people/member_menu.js';
import { openConfirm, openMenu } from './popup.js';
import { openPrompt } from './popup_views.js';
import { pickImage, cropSquare } from './media/square_pictures.js';
import { isAdminOrOwner, isPermitted, RANKS } from '../client/view/roles.js';
import { avatar, avatarOf, showError } from './text.js';
import { t } from '../client/view/texts.js';
import { topicButton, topicNotes } from './topic.js';
import { senderLabel, presenceText, formatTimestamp } from '../client/view/format.js';

export { findBan } from '../client/view/member_actions.js';
export { successionText } from '../client/view/succession.js';
export { lift, openBanMenu } from './channels/moderation.js';
export { followGroup } from './group_refresh.js';
export { openMember };

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Role} Role */

const STYLES = `
.panel .face { display: grid; justify-items: center; gap: .6rem; text-align: center; }
.panel .face .avatar { width: 72px; height: 72px; font-size: 1.8rem; }
.panel .face .avatar.group { border-radius: 20px; }
.panel .face h3 { font-size: 1.15rem; }
.panel .face .plain { padding: 0 .75rem; }
.panel .danger { color: var(--bad); }
.panel .row { display: flex; align-items: center; justify-content: space-between; gap: .6rem; min-height: 44px; }
.panel select { font: inherit; font-size: .9rem; color: inherit; background: var(--paper); border: 1px solid var(--line); border-radius: 10px; min-height: 40px; max-width: 10rem; padding: 0 .5rem; }
.panel [role=switch] { flex: none; width: 1.25rem; height: 1.25rem; accent-color: var(--strong); }
.entries .who { min-width: 0; display: grid; }
.entries .state { white-space: normal; }
.entries .row + .row { margin-top: .3rem; }
.entries input { flex: 1; min-width: 0; }
.entries button { flex: none; }
.entries > li { padding: .3rem 0; }
.members li { content-visibility: auto; contain-intrinsic-size: auto 56px; }
.member { display: flex; align-items: center; gap: .7rem; min-height: 56px; padding: .3rem .2rem; }
.member .who { flex: 1; min-width: 0; display: grid; }
.member b { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.member .role { color: var(--strong); font-size: .8rem; }
.adder { display: grid; gap: .5rem; padding: .3rem 0 .7rem; }
.adder .new { padding: 0; }
.adder .people { inset-inline: 0; }`;

const MANY = 20; // groups with at least this many members get a search box
const FIND_PAGES = 10; // maximum pages of members to load for a search

const at = (/** @type {Event} */ e) => /** @type {Element} */ (e.currentTarget);

// ---- name and photo ----

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Element} button
 */
function rename(model, { id, title, channel }, button) {
  const save = (/** @type {string} */ name) =>
    sanitizeName(name) && model.client.rename(id, sanitizeName(name)).catch((error) => showError(model, error));
  openPrompt(
    model,
    { at: button, title: channel ? t.channelName : t.groupName },
    { label: t.name, action: t.save, max: TITLE_MAX, value: sanitizeName(title) },
    save,
  );
}

const SIDE = 256; // size of the group photo, in px

/** @param {Model} model @param {string} id */
async function choosePicture(model, id) {
  const square = await cropSquare(await pickImage(), SIDE);
  const file = await model.client.upload({ chat: id }, square, { name: '', encrypt: false });
  await model.client.setPicture(id, { ...file, width: SIDE, height: SIDE });
}
/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Element} button
 */
const openPicture = (model, { id, picture }, button) =>
  openMenu(model, { at: button, title: t.picture }, [
    { label: t.choosePicture, run: () => choosePicture(model, id).catch((error) => showError(model, error)) },
    picture && {
      label: t.removePicture,
      run: () => model.client.setPicture(id).catch((error) => showError(model, error)),
      isDanger: true,
    },
  ]);

/** @param {Model} model @param {Chat} chat */
function head(model, chat) {
  const name = model.titleOf(chat);
  const canRename = chat.kind === 'group' && isPermitted(chat, 'rename');
  const isMuted = chat.mutedUntilMs > Date.now();
  return html`<section class="face">${avatarOf(model, chat)}<h3 id="group-name" dir="auto">${name}</h3>${model.isEmbedded ? nothing : topicNotes(model, chat)}
    <div class="actions" ?hidden=${!canRename}>
      <button class="plain" type="button" @click=${(/** @type {Event} */ e) => rename(model, chat, at(e))}>${t.rename}</button>
      ${model.isEmbedded ? nothing : topicButton(model, chat)}
      <button class="plain" type="button" aria-haspopup="menu" ?hidden=${!uploadsEnabled(model)} @click=${(/** @type {Event} */ e) => openPicture(model, chat, at(e))}>${t.changePicture}</button>
    </div><div class="actions">
      <button class="plain" type="button" aria-haspopup="menu" ?hidden=${isRemoved(model, 'mute', chat)} @click=${(/** @type {Event} */ e) => openMenu(model, { at: at(e), title: t.notifications }, muteItems(model, chat))}>${isMuted ? t.isMuted : t.mute}</button>
      <button class="plain" type="button" ?hidden=${!model.has('search') || isRemoved(model, 'search', chat)} @click=${() => openSearch(model, true)}>${t.search}</button>
    </div></section>`;
}

// ---- pinned messages ----

/** @param {Model} model @param {Chat} chat */
function pinned(model, chat) {
  const all = chat.pinnedMessages.filter((seq) => !model.messageAt(chat.id, seq)?.hidden).reverse();
  const row = (/** @type {number} */ seq) => {
    const message = model.messageAt(chat.id, seq);
    const shown = message && shownOf(model, message);
    const words = shown
      ? html`<span class="top"><b dir="auto">${shown.author}</b> <time>${formatTimestamp(message.tsMs ?? 0)}</time></span><span class="text" dir="auto">${shown.text}</span>`
      : t.pinnedMessage;
    return html`<li><button type="button" class="found" data-found=${seq} @click=${() => openChat(model, chat.id, seq)}>${words}</button></li>`;
  };
  return all.length > 0
    ? html`<section aria-labelledby="pins-title"><h3 id="pins-title">${t.pinnedOnes}</h3><ul class="results">${all.map(row)}</ul></section>`
    : nothing;
}

// ---- members ----

class State {
  wanted = ''; // search text: a prefix of a member's name or ID
  wantedIn = ''; // the group that the search text belongs to
  /** @type {{of: unknown[], list: [string, Role][]}} The cached member list, and the inputs it was built from. */
  listed = { of: [], list: [] };
  counted = ''; // "<channel ID> <subscriber count>" as of the last check by followSubscribers()
}

/** @param {Model} model @param {Chat} chat */
function membersOf(model, chat) {
  const state = model.state(State);
  const of = [model.members.get(chat.id), model.members.ends.get(chat.id), model.names.version, state.wanted];
  if (of.some((one, i) => one !== state.listed.of[i])) state.listed = { of, list: listMembers(model, chat) };
  return state.listed.list;
}
/**
 * Returns the members that match the search. If the whole member list is loaded, sorts them by role and then by name.
 * @param {Model} model
 * @param {Chat} chat
 * @returns {[string, Role][]}
 */
function listMembers(model, { id }) {
  const nameOf = (/** @type {string} */ user) => senderLabel(model.names, model.me, user);
  const all = [...(model.members.get(id) ?? [])];
  const begin = model.state(State).wanted.trim().toLowerCase();
  const isWanted = (/** @type {string} */ user) =>
    [user, nameOf(user)].some((name) => ` ${name.toLowerCase()}`.includes(` ${begin}`));
  const shown = begin ? all.filter(([user]) => isWanted(user)) : all;
  return model.members.ends.get(id)
    ? shown
    : shown.sort((a, b) => RANKS[a[1]] - RANKS[b[1]] || nameOf(a[0]).localeCompare(nameOf(b[0])));
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {string} text
 */
async function findMember(model, chat, text) {
  const state = model.state(State);
  state.wanted = text;
  model.changed();
  for (let i = 0; i < FIND_PAGES && text && text === state.wanted && model.members.ends.get(chat.id); i++)
    await model.members.loadMore(chat.id);
}

/** @param {Model} model @param {[string, Role]} member */
function member(model, [user, role]) {
  const person = model.presenceOf(user);
  const name = user === model.me ? t.You : model.names.listLabelOf(user);
  const rank = [t.roles[role], model.names.isGuest(user) && t.guest].filter(Boolean).join(' · ');
  const inside = html`${avatar(model, { id: user, name: model.names.of(user), state: person?.state })}<span class="who"><b dir="auto">${name}</b> <span class="state">${presenceText(person) || (name === user ? '' : user)}</span></span><span
    class="role">${rank}</span>`;
  if (user === model.me) return html`<li class="member">${inside}</li>`;
  return html`<li><button type="button" class="member" data-user=${user} aria-haspopup="menu" @click=${(/** @type {Event} */ e) => model.chat && openMember(model, model.chat, user, at(e))}>${inside}</button></li>`;
}

const PAGE = 200; // members per page

/**
 * Reloads a channel's member list when its subscriber count changes, because a channel sends no entries for joins
 * and leaves. If several pages are loaded, the list is not reloaded, so that it does not shrink while the user
 * scrolls through it. The user's role and the rule `listSubscribers` also change the list.
 * @param {Model} model
 * @param {Chat} chat
 */
function followSubscribers(model, { id, memberCount, role, rules }) {
  const state = model.state(State);
  const now = `${id} ${memberCount} ${role} ${rules.listSubscribers}`;
  if (now !== state.counted && (model.members.get(id)?.size ?? 0) <= PAGE) model.loadMembers();
  state.counted = now;
}

/** @param {Model} model @param {Chat} chat */
function members(model, chat) {
  const state = model.state(State);
  if (chat.channel) followSubscribers(model, chat);
  if (state.wantedIn !== chat.id) [state.wanted, state.wantedIn] = ['', chat.id];
  const all = membersOf(model, chat);
  const rest = model.members.ends.get(chat.id);
  const isPartial = model.members.partial.get(chat.id);
  const mayAdd = isPermitted(chat, 'add') && !model.isGuest;
  // Changes every minute, which forces a re-render of relative times such as "5 minutes ago".
  const minute = Math.floor(Date.now() / 60000);
  const look = (/** @type {[string, Role]} */ one) =>
    guard([...one, minute, model.names.version, model.presenceOf(one[0])], () => member(model, one));
  return html`<section aria-labelledby="members-title"><div class="row"><h3 id="members-title">${(chat.channel ? t.subscribers : t.members)(model.members.countOf(chat))}</h3>
      <button id="add-people" class="plain" type="button" ?hidden=${!mayAdd} @click=${() => toggleAddMembers(model, chat)}>${t.addPeople}</button></div>
    ${mayAdd ? addMembersForm(model, chat) : nothing}
    <input id="find-member" type="search" placeholder=${t.findMember} aria-label=${t.findMember} autocomplete="off" ?hidden=${isPartial || model.members.countOf(chat) < MANY} .value=${live(state.wanted)}
      @input=${(/** @type {Event} */ e) => findMember(model, chat, /** @type {HTMLInputElement} */ (e.target).value)}>
    <ul id="members" class="members">${repeat(all, ([user]) => user, look)}</ul>
    ${isPartial ? html`<p id="subscribers-hidden">${t.subscribersHidden}</p>` : nothing}
    <button id="more-members" class="plain wide" type="button" ?hidden=${!rest} @click=${() => model.members.loadMore(chat.id)}>${t.moreMembers}</button></section>`;
}

// ---- permissions ----

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {keyof typeof t.rules} rule
 */
function rule(model, chat, rule) {
  const waits = model.client.pending.findLast(
    ({ type, fields }) => type === 'chat.rules' && fields.chat === chat.id && fields[rule],
  );
  // Until a channel sets this rule, @all reaches only its admins. The rule cannot be unset.
  const isStaffOnly = rule === 'mentionAll' && chat.channel && !waits && !chat.rules.mentionAll;
  const now = isStaffOnly ? '' : (waits?.fields[rule] ?? chat.rules[rule] ?? 'admin');
  /** @type {Record<string, string>} */
  const circles = { ...(isStaffOnly && { '': t.notSet }), ...t.circles };
  const set = (/** @type {Event} */ e) =>
    model.client
      .setRules(chat.id, { [rule]: /** @type {HTMLSelectElement} */ (e.target).value })
      .catch((error) => showError(model, error));
  // Only the owner may change a rule to or from "owner".
  if (!isAdminOrOwner(chat) || (now === 'owner' && chat.role !== 'owner'))
    return html`<div class="row"><span>${t.rules[rule]}</span><span class="state">${circles[now]}</span></div>`;
  const roles = Object.entries(circles).filter(([role]) => role !== 'owner' || chat.role === 'owner');
  return html`<label class="row">${t.rules[rule]}<select data-rule=${rule} @change=${set}>${roles.map(([role, words]) => html`<option value=${role} .selected=${live(role === now)}>${words}</option>`)}</select></label>`;
}

/** @param {Model} model @param {Chat} chat */
function rules(model, chat) {
  const names = /** @type {(keyof typeof t.rules)[]} */ (Object.keys(t.rules));
  const rows = names.map((name) => rule(model, chat, name));
  return html`<section aria-labelledby="rules-title"><h3 id="rules-title">${t.whoMay}</h3>${rows}</section>`;
}

// ---- deletion ----

/**
 * Deletes a group or channel for everyone, and removes it from all lists, or else at least from the owner's.
 * @param {Model} model @param {Chat} chat
 */
async function deleteGroup(model, { id, tags }) {
  const forget = canForget(model.client);
  const last = await model.client.deleteChat(id, { forget });
  if (model.openId === id) openChat(model, '');
  if (!forget) await model.client.tagChat(id, tagsAfterDeletion({ tags, last }));
}

/** @param {Model} model @param {Chat} chat */
function deleteButton(model, chat) {
  if (!model.has('delete-group') || chat.role !== 'owner' || chat.rules.locks?.deleting) return nothing;
  const action = chat.channel ? t.deleteChannel : t.deleteGroup;
  const question = { title: t.deleteGroupAsk(model.titleOf(chat)), text: t.deleteGroupEffect, action, isDanger: true };
  const ask = () =>
    openConfirm(model, question, () => deleteGroup(model, chat).catch((error) => showError(model, error)));
  return html`<button id="delete-group" class="plain wide danger" type="button" @click=${ask}>${action}</button>`;
}

// ---- view ----

/**
 * @param {Model} model
 * @param {Event} e
 * @param {string} id
 */
function scrolled(model, e, id) {
  const box = at(e);
  if (box.scrollHeight - box.scrollTop - box.clientHeight < box.clientHeight && !model.state(State).wanted)
    model.members.loadMore(id);
}

/** @param {Model} model @param {Chat} chat */
export function groupInfo(model, chat) {
  addStyles(STYLES);
  if (chat.role === 'none')
    return html`<div class="inside">${head(model, chat)}<p class="note">${chat.channel ? t.notInChannel : t.notInGroup}</p></div>`;
  const settings = html`${rules(model, chat)}${settingsSection(model, chat)}${model.isEmbedded ? '' : invitesSection(model, chat)}${bansSection(model, chat)}${timerSection(model, chat)}${retentionSection(model, chat)}
    <button id="leave" class="plain wide danger" type="button" ?hidden=${isRemoved(model, 'leave', chat)} ?disabled=${Boolean(chat.rules.locks?.leaving)} @click=${() => confirmLeave(model, chat)}>${chat.channel ? t.leaveChannel : t.leaveThis}</button>${deleteButton(model, chat)}`;
  // In a channel, put the member list last. It loads more members as the user scrolls, so a section below it would
  // be hard to reach.
  const sections = chat.channel
    ? [notifySection(model, chat), settings, members(model, chat)]
    : [members(model, chat), settings];
  return html`<div id="group" class="inside" @scroll=${(/** @type {Event} */ e) => scrolled(model, e, chat.id)}>${head(model, chat)}${pinned(model, chat)}${gallerySection(model, chat)}${sections}</div>`;
}

/** @param {Model} model @param {Chat} chat */
export function directInfo(model, chat) {
  addStyles(STYLES);
  return html`<div class="inside">${head(model, chat)}${pinned(model, chat)}${gallerySection(model, chat)}</div>`;
}
