// Joining a group or channel, and the links that invite to it.
import { openChat } from '../open.js';
import { showError, showToast } from '../text.js';
import { t } from '../../client/view/texts.js';

/** @typedef {import('../view_model.js').Model} Model */

/** @typedef {import('../../client/index.js').JoinTarget} JoinTarget */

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
