// Joining a group or channel: the links that invite to it, and the bar that replaces the composer until the user joins.
import { openChat } from '../open.js';
import { canRead } from '../../client/view/roles.js';
import { showError, showToast } from '../text.js';
import { t } from '../../client/view/texts.js';

/** @typedef {import('../view_model.js').Model} Model */

/**
 * @typedef {import('../../client/index.js').Chat} Chat
 * @typedef {import('../../client/index.js').JoinTarget} JoinTarget
 */

export class Invitations {
  /** @type {Map<string, JoinTarget>} Chat ID -> the invite link with which the user is watching it. */
  byChat = new Map();
  tenant = 'default';
}

/** @param {Model} model @param {Error} error */
export function showLinkError(model, error) {
  if (error.name === 'not_found') showToast(model, t.linkInvalid);
  else if (error.name === 'denied') showToast(model, t.cannotJoin);
  else showError(model, error);
}

/** @param {Model} model @param {JoinTarget} target */
export async function join(model, target) {
  try {
    const { id } = await model.client.join(target);
    model.state(Invitations).byChat.delete(id);
    if (model.openId !== id) openChat(model, id);
  } catch (error) {
    showLinkError(model, /** @type {Error} */ (error));
  }
}

/**
 * Returns the text and button that replace the composer in a channel that the user has not joined.
 * @param {Model} model
 * @param {Chat} chat
 * @returns {import('../types.js').PostingRestriction}
 */
export function joinBar(model, chat) {
  const target = chat.rules.join === 'anyone' ? { chat: chat.id } : model.state(Invitations).byChat.get(chat.id);
  const words = canRead(model, chat) ? t.watching : t.notInChannel;
  return { words, actions: target && canRead(model, chat) ? { [t.joinChannel]: () => join(model, target) } : {} };
}
