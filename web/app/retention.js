// The message retention setting of a chat. In a group only the owner can change it; in a direct chat either user can.

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */

/** A shorter period would delete the peer's history too. @param {Model} model @param {Chat} chat */
export const canShortenRetention = (model, { kind, peer }) =>
  model.allows('disappearingMessages') && (kind !== 'direct' || peer === model.me);

/** An existing period can always be lengthened. @param {Model} model @param {Chat} chat */
export const canSetRetention = (model, chat) =>
  (canShortenRetention(model, chat) || Boolean(chat.rules.keepDays)) &&
  !chat.request &&
  !chat.rules.locks?.deleting &&
  (chat.kind === 'direct' ? chat.role !== 'none' : chat.role === 'owner');
