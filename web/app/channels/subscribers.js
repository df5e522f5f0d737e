// Keeps the loaded member lists of channels up to date. Channels need this because, unlike groups, they do not report
// each join and leave as a chat entry.

/** @typedef {import('../view_model.js').Model} Model */

/**
 * Reloads the member list when the open channel is converted to a group, because a group's member count is derived from
 * that list.
 */
export function startSubscribers(/** @type {Model} */ model) {
  let channel = ''; // ID of the open chat if it is a channel; otherwise ''
  model.onChange(() => {
    const { chat } = model;
    if (chat?.id === channel && !chat.channel) model.loadMembers();
    channel = chat?.channel ? chat.id : '';
  });
}
