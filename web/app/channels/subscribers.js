// Keeps the loaded member lists of channels current. A group reports each join and leave as a chat entry, but a
// channel does not.
import { model } from '../model.js';

/**
 * Removes a user from the loaded list without reloading it, so that a list of several pages keeps its position.
 * @param {string} chat
 * @param {string} user
 */
export function forgetMember(chat, user) {
  const members = new Map(model.members.get(chat));
  if (members.delete(user)) model.members.set(chat, members);
  model.changed();
}

/** Reloads the list of a channel that becomes a group, because a group's member count is derived from its list. */
export function startSubscribers() {
  let channel = ''; // ID of the open chat if it is a channel; otherwise ''
  model.onChange(() => {
    const { chat } = model;
    if (chat?.id === channel && !chat.channel) model.members.load(channel);
    channel = chat?.channel ? chat.id : '';
  });
}
