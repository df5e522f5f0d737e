// Copies and opens links to a user's profile (#user=ID). channels/links.js parses these links as well as invite links.
import { copy } from '../menus.js';
import { model } from '../model.js';
import { openConfirm } from '../popup.js';
import { messageUser } from '../people.js';
import { showToast } from '../text.js';
import { t } from '../texts.js';
import { isKnown, lookUp } from './directory.js';
import { startChat } from './new_chat.js';

/** Copies the link with which others can start a chat with this user. */
export async function copyProfileLink() {
  showToast(t.linkCopied); // copy() replaces the toast if it fails
  await copy(`${location.origin}${location.pathname}#${new URLSearchParams({ user: model.me })}`);
}

/**
 * Opens the direct chat with the user. If the chat does not exist yet, asks for confirmation first, because the other
 * user will see the new chat.
 * @param {string} user
 */
export async function openProfileLink(user) {
  await model.client.live();
  await lookUp(user);
  if (!isKnown(user) || model.client.directWith(user)?.role === 'member') return startChat(user);
  const name = model.names.of(user);
  openConfirm({ title: t.startAsk(name === user ? user : t.withId(name, user)), action: t.start }, () =>
    messageUser(user),
  );
}
