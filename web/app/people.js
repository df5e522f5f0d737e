// Actions on other users: message requests, contacts, blocking and leaving a chat.
import { Invitations, join } from './channels/joining.js';
import { isRemoved } from './menus.js';
import { canClearChat, canDeleteChat } from '../client/view/actions.js';
import { prepareClear, removalOf } from '../client/view/deleted_chats.js';
import { openChat, openPanel } from './open.js';
import { groupModule } from './panel.js';
import { openConfirm } from './popup.js';
import { loadPart, showError } from './text.js';
import { importModule, OnDemand } from './text/on_demand.js';
import { t } from '../client/view/texts.js';
import { restrictionOf } from '../client/view/posting.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */

export const TITLE_MAX = 128;

/** @type {OnDemand<typeof import('./contact_name.js')>} */
const contactName = new OnDemand((query) => importModule(() => import('./contact_name.js'), query));

const nameOf = (/** @type {Model} */ model, /** @type {string} */ user) => model.names.labelOf(user);

// ---- chats in which the user cannot post ----

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {boolean} accept
 */
async function answer(model, { id, kind, peer }, accept, block = false) {
  const { client } = model;
  await client.answer(id, accept);
  if (accept) return;
  if (model.openId === id) openChat(model, '');
  if (block) await client.block(peer);
  if (kind === 'group') await client.archiveChat(id); // a declined group stays readable, so hide it in the archive
}

/**
 * Returns the text and buttons that replace the composer, or undefined if the user can post.
 * @param {Model} model
 * @param {Chat} chat
 * @returns {import('./types.js').PostingRestriction | undefined}
 */
export function postingRestriction(model, chat) {
  const { client } = model;
  const invitation = model.state(Invitations).byChat.get(chat.id);
  const restriction = restrictionOf(model, chat, Boolean(invitation));
  if (!restriction) return;
  /** @type {import('./types.js').Actions} */
  const actions = {};
  if (restriction.canAccept) actions[t.accept] = () => answer(model, chat, true);
  if (restriction.canDecline) actions[t.decline] = () => answer(model, chat, false);
  if (restriction.canBlock && !isRemoved(model, 'block', chat))
    actions[t.block] = async () => confirmBlock(model, chat.peer, () => answer(model, chat, false, true));
  if (restriction.canUnblock) actions[t.unblock] = () => client.block(chat.peer, false);
  if (restriction.canStartAgain) actions[t.startAgain] = () => client.createDirect(chat.peer);
  if (restriction.canDeleteChat && !isRemoved(model, 'delete-chat', chat))
    actions[t.deleteChat] = async () => confirmDeleteChat(model, chat);
  if (restriction.canJoin)
    actions[t.joinChannel] = () => join(model, (chat.rules.join !== 'anyone' && invitation) || { chat: chat.id });
  return { words: restriction.words, actions };
}

// ---- user actions ----

/** @param {Model} model @param {Chat} chat @param {string} user @param {Element} at */
export async function openProfile(model, chat, user, at) {
  (await loadPart(model, groupModule))?.openMember(model, chat, user, at);
}

/**
 * @param {Model} model
 * @param {string} user
 * @param {() => Promise<unknown>} block
 */
const confirmBlock = (model, user, block) =>
  openConfirm(
    model,
    {
      title: t.blockAsk(nameOf(model, user)),
      text: t.blockEffectEverywhere,
      action: t.block,
      isDanger: true,
    },
    () => block().catch((error) => showError(model, error)),
  );

/** @param {Model} model @param {string} user */
export function blockItem(model, user) {
  const isOn = model.client.me.blocked.includes(user);
  return {
    id: 'block',
    label: isOn ? t.unblock : t.blockName(nameOf(model, user)),
    icon: 'ban',
    run: () =>
      isOn
        ? model.client.block(user, false).catch((error) => showError(model, error))
        : confirmBlock(model, user, () => model.client.block(user)),
    isDanger: !isOn,
  };
}

/**
 * Returns an admin's items for muting and banning a user, and for lifting the user's `ban`.
 * @param {Model} model
 * @param {Chat} chat
 * @param {string} user
 * @param {Element} at
 * @param {import('../client/index.js').Ban} [ban]
 */
export function banItems(model, chat, user, at, ban) {
  const ask = (/** @type {boolean} */ mute) => async () =>
    (await loadPart(model, groupModule))?.openBanMenu(model, chat, user, at, mute);
  const lift = () => ban && groupModule.value?.lift(model, chat.id, ban);
  return [
    ban
      ? { id: 'restrict', label: ban.mute ? t.unmute : t.unban, icon: 'bell', run: lift }
      : { id: 'restrict', label: t.muteAsk, icon: 'bell-off', run: ask(true) },
    { id: 'restrict', label: t.banAsk, icon: 'ban', run: ask(false), isDanger: true },
  ];
}

/**
 * @param {Model} model
 * @param {string} user
 * @param {Element} at
 */
export function contactItems(model, user, at) {
  const { client } = model;
  if (!Object.hasOwn(client.me.contacts, user))
    return [
      {
        id: 'contact',
        label: t.addContact,
        icon: 'user-plus',
        run: () => client.addContact(user).catch((error) => showError(model, error)),
      },
    ];
  return [
    {
      id: 'contact',
      label: t.callThem,
      icon: 'pencil',
      run: async () => (await loadPart(model, contactName))?.askContactName(model, user, at),
    },
    {
      id: 'contact',
      label: t.removeContact,
      icon: 'user-minus',
      run: () => client.removeContact(user).catch((error) => showError(model, error)),
    },
  ];
}

// ---- chat menu ----

/** @param {Model} model @param {Chat} chat A group that the user has left. */
export function confirmDeleteChat(model, chat) {
  const { text, run } = removalOf(model.client, chat);
  const question = { title: t.deleteChatAsk(model.titleOf(chat)), text };
  openConfirm(model, { ...question, action: t.deleteNow, isDanger: true }, () => {
    if (model.openId === chat.id) openChat(model, '');
    run().catch((error) => showError(model, error));
  });
}

/** @param {Model} model @param {Chat} chat */
function confirmClear(model, chat) {
  prepareClear(model.client, chat.id);
  const question = { title: t.deleteChatAsk(model.titleOf(chat)), text: t.clearChatEffect };
  openConfirm(model, { ...question, action: t.deleteNow, isDanger: true }, () => {
    if (model.openId === chat.id) openChat(model, '');
    model.client.clearChat(chat.id).catch((error) => showError(model, error));
  });
}

/** @param {Model} model @param {Chat} chat */
export const clearItem = (model, chat) =>
  model.has('clear-chat') &&
  canClearChat(chat) && {
    id: 'clear-chat',
    label: t.clearChat,
    icon: 'trash',
    run: () => confirmClear(model, chat),
    isDanger: true,
  };

/** @param {Model} model @param {Chat} chat */
export async function confirmLeave(model, chat) {
  const name = model.titleOf(chat);
  const isOwner = chat.kind === 'group' && chat.role === 'owner';
  const text = isOwner ? await (await groupModule.load())?.successionText(model, chat) : '';
  const run = () =>
    model.client.leave(chat.id).then(
      () => void (model.openId === chat.id && openChat(model, '')),
      (error) => showError(model, error),
    );
  const title = chat.kind === 'direct' ? t.leaveDirect(name) : t.leaveGroup(name);
  openConfirm(model, { title, text, action: t.leave, isDanger: true }, run);
}

/**
 * Returns the chat menu's items for contacts, blocking, group info and leaving.
 * @param {Model} model
 * @param {Chat} chat
 * @param {Element} at
 */
export function peopleItems(model, chat, at) {
  const leaves = !chat.rules.locks?.leaving && {
    id: 'leave',
    label: t.leaveAsk,
    icon: 'log-out',
    run: () => confirmLeave(model, chat),
    isDanger: true,
  };
  if (chat.kind === 'direct')
    return chat.peer === model.me ? [] : [...contactItems(model, chat.peer, at), blockItem(model, chat.peer), leaves];
  if (chat.role === 'none')
    return [
      canDeleteChat(chat) && {
        id: 'delete-chat',
        label: t.deleteChat,
        icon: 'trash',
        run: () => confirmDeleteChat(model, chat),
        isDanger: true,
      },
    ];
  const about = () => {
    if (model.openId !== chat.id) openChat(model, chat.id);
    openPanel(model, 'group');
  };
  return [
    model.has('info') && { id: 'info', label: chat.channel ? t.aboutChannel : t.aboutGroup, icon: 'info', run: about },
    leaves,
  ];
}
