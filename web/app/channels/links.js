// Opens invite links (#invite=SECRET) and links to open rooms (#room=ID), and builds the bar for joining a channel.
import { model } from '../model.js';
import { openChat } from '../open.js';
import { openMenu } from '../popup.js';
import { canRead } from '../roles.js';
import { $, showError, showToast } from '../text.js';
import { t } from '../texts.js';

/**
 * @typedef {import('../../client/index.js').Chat} Chat
 * @typedef {import('../../client/index.js').JoinTarget} JoinTarget
 */

const home = () => `${location.origin}${location.pathname}`;

/** @param {JoinTarget} target */
export const linkTo = (target) =>
  `${home()}#${new URLSearchParams('invite' in target ? { invite: target.invite } : { room: target.chat })}`;

/** @param {string} hash @returns {JoinTarget | undefined} */
function targetOf(hash) {
  const fields = new URLSearchParams(hash.slice(1));
  const [invite, chat] = [fields.get('invite'), fields.get('room')];
  if (invite) return { invite };
  return chat ? { chat } : undefined;
}

/** @type {Map<string, JoinTarget>} Chat ID -> the invite link with which the user is watching it. */
const invitations = new Map();

/** @param {Error} error */
function showLinkError(error) {
  if (error.name === 'not_found') showToast(t.linkInvalid);
  else if (error.name === 'denied') showToast(t.cannotJoin);
  else showError(error);
}

/** @param {JoinTarget} target */
async function join(target) {
  try {
    const { id } = await model.client.join(target);
    invitations.delete(id);
    if (model.openId !== id) openChat(id);
  } catch (error) {
    showLinkError(/** @type {Error} */ (error));
  }
}

/** Opens the chat if the user can read it. Otherwise asks whether to join. @param {JoinTarget} target */
async function openLink(target) {
  await model.client.live();
  const chat = await model.client.peek(target);
  if ('invite' in target) invitations.set(chat.id, target);
  const known = model.client.chat(chat.id);
  if (known && (known.role !== 'none' || (known.channel && canRead(known)))) return openChat(chat.id);
  const size = chat.channel ? t.subscribers(chat.memberCount) : t.members(chat.memberCount);
  openMenu({ at: $('new-who'), title: t.joinAsk(model.titleOf(chat), size) }, [
    { label: chat.channel ? t.joinChannel : t.joinGroup, run: () => join(target) },
    { label: t.cancel, run: () => {} },
  ]);
}

function followAddress() {
  const target = targetOf(location.hash);
  if (!target) return;
  // Remove the link from the address bar, so that the invite secret does not stay in the browser's history.
  history.replaceState(history.state, '', location.pathname);
  openLink(target).catch(showLinkError);
}

/**
 * Opens a clicked invite or room link in this tab instead of in a new one.
 * @param {MouseEvent} e
 */
function followClick(e) {
  const link = /** @type {Element} */ (e.target).closest?.('a');
  const target = link?.href.startsWith(`${home()}#`) && targetOf(link.hash);
  if (!target) return;
  e.preventDefault();
  openLink(target).catch(showLinkError);
}

/** Must be called after `connect()`. */
export function startLinks() {
  followAddress();
  addEventListener('hashchange', followAddress);
  document.addEventListener('click', followClick);
}

/**
 * Returns the text and button that replace the composer in a channel that the user has not joined.
 * @param {Chat} chat
 * @returns {import('../types.js').PostingRestriction}
 */
export function joinBar(chat) {
  const target = chat.rules.join === 'anyone' ? { chat: chat.id } : invitations.get(chat.id);
  const words = canRead(chat) ? t.watching : t.notInChannel;
  return { words, actions: target && canRead(chat) ? { [t.joinChannel]: () => join(target) } : {} };
}
