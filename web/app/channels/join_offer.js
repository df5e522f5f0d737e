// Leads from a link or from the room directory into a chat.
import { canRead } from '../../client/view/roles.js';
import { t } from '../../client/view/texts.js';
import { openChat } from '../open.js';
import { openConfirm } from '../popup.js';
import { join } from './joining.js';

/**
 * Opens the chat if the user can read it. Otherwise asks whether to join.
 * @param {import('../view_model.js').Model} model
 * @param {import('../../client/index.js').Chat} chat From peek().
 * @param {import('../../client/index.js').JoinTarget} target
 */
export function openOrOfferToJoin(model, chat, target) {
  const known = model.client.chat(chat.id);
  if (known && (known.role !== 'none' || (known.channel && canRead(model, known)))) return openChat(model, chat.id);
  const size = chat.channel ? t.subscribers(chat.memberCount) : t.members(chat.memberCount);
  const action = chat.channel ? t.joinChannel : t.joinGroup;
  openConfirm(model, { title: t.joinAsk(model.titleOf(chat), size), action }, () => join(model, target));
}
