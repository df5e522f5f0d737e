// Opens the direct chat with a user. The elements load this module on demand, with the member menu.
import { createAndOpen, openChat } from '../open.js';
import { showError, showToast } from '../text.js';
import { t } from '../../client/view/texts.js';

/** @typedef {import('../view_model.js').Model} Model */

/**
 * Opens the direct chat with the user, creating it if needed.
 * @param {Model} model
 * @param {string} user
 */
export async function openDirectChat(model, user) {
  const chat = model.client.directWith(user);
  if (chat && (!model.canCreateChats || (chat.role !== 'none' && !chat.request))) openChat(model, chat.id);
  else if (!model.allows('createChats')) showToast(model, t.cannotStartChats);
  else await createAndOpen(model, () => model.client.createDirect(user));
}
/** @param {Model} model @param {string} user */
export const messageUser = (model, user) => openDirectChat(model, user).catch((error) => showError(model, error));
