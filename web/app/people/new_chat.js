// Starts direct chats: the input above the chat list, and the menu with "New chat", "New group" and "New channel".
import { followLink, isAppLink } from '../channels/links.js';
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
  else
    openConfirm({ title: t.startAsk(user), text: `${t.neverSeen([user])} ${t.checkId}`, action: t.start }, () =>
      openUnknownUser(user),
    );
}

/**
 * Creates a PeopleBox (an input that suggests users) that starts chats. It also accepts an invite or profile link.
 * @param {{id: string, list: string, placeholder: string, isInline?: boolean}} options
 */
function chatBox(options) {
  /** @type {PeopleBox} */
  const box = new PeopleBox({
    ...options,
    label: t.startWith,
    isLeftOut: (user) => user === model.me && box.text.trim() !== user,
    isOwnText: isAppLink,
    take: (user) => {
      $('popup').close();
      startChat(user);
    },
  });
  const submit = (/** @type {Event} */ e) => {
    e.preventDefault();
    if (!isAppLink(box.text)) return;
    $('popup').close();
    followLink(box.text);
    box.clear();
  };
  return { box, submit };
}

function openNewChat() {
  const { box, submit } = chatBox({ id: 'pick-who', list: 'pick-list', placeholder: t.nameOrId, isInline: true });
  openPopup(
    { title: t.newDirect },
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
