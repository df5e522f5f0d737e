// Who may do what in a chat. Pure.

/** @typedef {import('../client/index.js').Chat} Chat */

export const RANKS = { owner: 1, admin: 2, member: 3, none: 4 };

/** @param {Chat} chat */
export const isChief = ({ kind, role }) => kind === 'group' && (role === 'owner' || role === 'admin');
/** May the user do it here? @param {Chat} chat @param {'add' | 'rename' | 'pin' | 'post'} action */
export const may = ({ kind, role, rules }, action) =>
  kind === 'direct' || RANKS[role] <= RANKS[rules[action] ?? 'admin'];
