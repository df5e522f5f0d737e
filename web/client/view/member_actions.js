// What the user may do with another member. It is apart from actions.js, because web pages load it on demand.
import { formatDuration } from './format.js';
import { isAdminOrOwner } from './roles.js';
import { t } from './texts.js';

const PERIODS_S = [3600, 86400, 7 * 86400];

/**
 * @param {import('../index.js').Chat} chat
 * @param {import('../index.js').Role} [role] The other member's role, if it is known.
 */
export function memberActions(chat, role) {
  const isOwner = chat.role === 'owner';
  return {
    makeAdmin: isOwner && role === 'member',
    makeMember: isOwner && role === 'admin',
    makeOwner: isOwner,
    remove: isAdminOrOwner(chat) && role !== 'owner',
  };
}

/**
 * Returns the items of the menu that mutes or bans a user. Call it when the menu opens, because the periods start now.
 * @param {import('../index.js').Chat} chat
 * @param {boolean} mute
 * @returns {{label: string, options: import('../index.js').BanOptions, isDanger?: boolean}[]}
 */
export function banChoices({ rules }, mute) {
  const periods = PERIODS_S.map((seconds) => ({
    label: formatDuration(seconds),
    options: { mute, untilMs: Date.now() + seconds * 1000 },
  }));
  const andDelete = { label: t.banAndDelete, options: { deleteMessages: true }, isDanger: true };
  return [
    ...periods,
    { label: t.permanently, options: { mute } },
    ...(mute || rules.locks?.deleting ? [] : [andDelete]),
  ];
}
