// Starts direct chats: the input above the chat list, and the menu with "New chat", "New group" and "New channel".
import { followLink, isAppLink } from '../channels/links.js';
import { withEncryption } from '../encryption/start.js';
import { icon } from '../icons.js';
import { html } from '../lit.js';
import { model } from '../model.js';
import { openUnknownUser } from '../open.js';
import { messageUser } from '../people.js';
import { openConfirm, openMenu, openPopup } from '../popup.js';
import { $ } from '../text.js';
import { t } from '../texts.js';
import { openSearch } from '../threads/search.js';
import { isKnown, missing } from './directory.js';
import { openNewGroup } from './new_group.js';
import { PeopleBox } from './people_box.js';
import { copyProfileLink } from './profile_link.js';

/**
 * Opens the direct chat with a user. For an unknown ID, shows a placeholder until the first message creates the chat.
 * @param {string} user
 */
export function startChat(user) {
  if (isKnown(user)) messageUser(user);
  else if (missing.has(user))
    openUnknownUser(user); // warns that the ID does not exist and suggests similar users
  else confirmUnknown(user, () => openUnknownUser(user));
}

/** @param {string} user */
function startEncryptedChat(user) {
  const start = () => withEncryption(model, (ui) => ui.startDirect(user));
  if (isKnown(user)) start();
  else confirmUnknown(user, start);
}

/** @param {string} user @param {() => void} start */
const confirmUnknown = (user, start) =>
  openConfirm({ title: t.startAsk(user), text: `${t.neverSeen([user])} ${t.checkId}`, action: t.start }, start);

/**
 * Creates a PeopleBox (an input that suggests users) that starts chats. It also accepts an invite or profile link.
 * @param {{id: string, list: string, placeholder: string, isInline?: boolean}} options
 */
function chatBox(options, start = startChat) {
  // A link would open an unencrypted chat.
  const isOwnText = (/** @type {string} */ text) => start === startChat && isAppLink(text);
  /** @type {PeopleBox} */
  const box = new PeopleBox({
    ...options,
    label: t.startWith,
    isLeftOut: (user) => user === model.me && box.text.trim() !== user,
    isOwnText,
    take: (user) => {
      $('popup').close();
      start(user);
    },
  });
  const submit = (/** @type {Event} */ e) => {
    e.preventDefault();
    if (!isOwnText(box.text)) return;
    $('popup').close();
    followLink(box.text);
    box.clear();
  };
  return { box, submit };
}

function openNewChat(title = t.newDirect, start = startChat) {
  const { box, submit } = chatBox(
    { id: 'pick-who', list: 'pick-list', placeholder: t.nameOrId, isInline: true },
    start,
  );
  openPopup(
    { title },
    () => html`<form class="picker" @submit=${submit}><div class="new">${box.view()}</div>
      <p class="problem" role="alert">${box.problem}</p>
      <div class="actions"><button class="plain" type="button" @click=${() => $('popup').close()}>${t.cancel}</button></div></form>`,
  );
}

const openKinds = () =>
  openMenu({ at: $('new-menu') }, [
    { label: t.newDirect, icon: 'message-square', run: openNewChat },
    { label: t.newGroup, icon: 'users', run: () => openNewGroup('group') },
    { label: t.newChannel, icon: 'megaphone', run: () => openNewGroup('channel') },
    isSecureContext && {
      label: t.newEncrypted,
      icon: 'lock',
      run: () => openNewChat(t.newEncrypted, startEncryptedChat),
    },
    { label: t.copyProfileLink, icon: 'link', run: copyProfileLink },
  ]);

/** @type {ReturnType<typeof chatBox> | undefined} Created on first use, because the modules import each other. */
let sidebar;

export function newChatForm() {
  sidebar ??= chatBox({ id: 'new-who', list: 'people', placeholder: t.talkTo });
  const { box, submit } = sidebar;
  return html`<form id="new-form" class="new" @submit=${submit}>
    ${box.view()}
    <button id="new-menu" class="quiet" type="button" aria-haspopup="menu" title=${t.newAny} aria-label=${t.newAny} @click=${openKinds}>${icon('square-pen')}</button>
    <button id="find-all" class="quiet" type="button" title=${t.search} aria-label=${t.searchAll} @click=${() => openSearch(false)}>${icon('search')}</button>
  </form>
  <p id="new-error" class="problem" role="alert">${box.problem}</p>`;
}
