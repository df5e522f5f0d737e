// The shared titles, except for a deleted group. It has lost its name, and would be titled with its ID.
import { t } from '../../view/texts.js';
import * as shared from '../../view/titles.js';

export { typingText } from '../../view/titles.js';

/** @param {import('../../index.js').Chat} chat */
const isDeletedGroup = ({ kind, deleted }) => kind === 'group' && deleted;

/** @type {typeof shared.titleOf} */
export function titleOf(viewer, chat) {
  if (!isDeletedGroup(chat)) return shared.titleOf(viewer, chat);
  return chat.channel ? t.aChannel : t.groupOf(0);
}

/** @type {typeof shared.subtitleOf} */
export const subtitleOf = (viewer, chat, presence, memberCount) =>
  isDeletedGroup(chat) ? t.chatWasDeleted : shared.subtitleOf(viewer, chat, presence, memberCount);
