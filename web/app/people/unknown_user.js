// Handles user IDs that may be typos. For an unknown ID the chat still opens, and a warning above the composer suggests
// similar users. If the server reports that the user does not exist, the app shows a placeholder chat in which nothing
// can be sent.
import { moveDraft } from '../composer.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { model } from '../model.js';
import { similarUsers } from '../names.js';
import { openChat } from '../open.js';
import { openDirectChat } from '../people.js';
import { avatar, showError } from '../text.js';
import { t } from '../texts.js';

/** @typedef {import('../../client/index.js').Chat} Chat */

const NEAR = 3; // maximum suggestions per ID

/**
 * Returns true if the user is a contact or has a known display name.
 * @param {string} user
 */
export const isKnown = (user) => model.names.isKnown(user) || Object.hasOwn(model.client.me.contacts, user);

/** @type {Set<string>} IDs that were already looked up on the server. */
const asked = new Set();
/**
 * Looks up the lowercase form of the ID, because "Bob" may mean bob.
 * @param {string} user
 */
async function lookUpLowercase(user) {
  const id = user.toLowerCase();
  if (id === user || asked.has(id) || isKnown(id)) return;
  asked.add(id);
  const { name } = await model.client.request('card', { user: id });
  if (!name) return;
  model.names.learn(id, name);
  model.changed();
}

/**
 * Renders the warning with its "did you mean" suggestions.
 * @param {string} words
 * @param {string[]} users The unknown IDs.
 * @param {(wrong: string, right: string) => void} choose
 */
export function unknownUserWarning(words, users, choose) {
  const offer = (/** @type {string} */ user) =>
    similarUsers(model.names, user)
      .filter((one) => one !== model.me)
      .slice(0, NEAR)
      .map(
        (one) => html`<button class="plain" type="button"
    data-user=${one} @click=${() => choose(user, one)}>${model.names.of(one)} (${one})</button>`,
      );
  const near = users.flatMap(offer);
  // A lookup that fails while offline is removed from `asked`, so a later render retries it.
  for (const user of users)
    lookUpLowercase(user).catch(({ name }) => name === 'offline' && asked.delete(user.toLowerCase()));
  return html`<div class="doubt" role="status"><p>${words}${near.length > 0 ? ` ${t.didYouMean}` : nothing}</p>${near}</div>`;
}

// ---- an empty chat with an unknown user ----

/**
 * Switches to the chat with `user`, moves the draft there, and leaves the mistaken chat.
 * @param {Chat} chat
 * @param {string} user
 */
async function turnFrom(chat, user) {
  await openDirectChat(user);
  const right = model.client.directWith(user);
  // Read the chat again, because `chat` is a copy from before the `await` and lacks any draft saved since then.
  if (right) moveDraft(model.client.chat(chat.id) ?? chat, right);
  await model.client.leave(chat.id);
}

/** @param {Chat} chat */
export function unknownPeerWarning(chat) {
  const { kind, peer, last, id } = chat;
  // The member list includes display names. Until it has loaded, a missing name does not mean that the user is
  // unknown.
  const isAsked = model.members.has(id);
  if (
    kind !== 'direct' ||
    peer === model.me ||
    last?.kind === 'text' ||
    !isAsked ||
    isKnown(peer) ||
    model.pending.length > 0
  )
    return nothing;
  return unknownUserWarning(t.neverSeen([peer]), [peer], (_, right) => void turnFrom(chat, right).catch(showError));
}

// ---- a user ID that does not exist ----

let text = ''; // the typed text, carried over if the user picks a suggestion

/** @param {string} user */
async function turnTo(user) {
  await openDirectChat(user);
  const chat = model.client.directWith(user);
  if (chat && text) moveDraft({ text }, chat);
  text = '';
}

/** Renders the placeholder chat. */
export function unknownUserChat() {
  const user = model.nobody;
  const words = t.nobodyHasId(user);
  const refuse = (/** @type {Event} */ e) => {
    e.preventDefault();
    showError({ name: 'no_such_user', message: words });
  };
  const pressed = (/** @type {KeyboardEvent} */ e) => e.key === 'Enter' && !e.shiftKey && !e.isComposing && refuse(e);
  return html`<main id="conversation" class="conversation">
    <header class="bar"><button id="back" class="quiet back" type="button" aria-label=${t.back} @click=${() => openChat('')}>${icon('arrow-left')}</button>
      ${avatar({ id: user, name: user })}<div class="who"><h2 id="chat-title" dir="auto">${user}</h2></div></header>
    <div id="messages" class="messages"></div>
    ${unknownUserWarning(words, [user], (_, right) => void turnTo(right).catch(showError))}
    <form id="composer" class="composer" @submit=${refuse}><textarea id="text" rows="1" placeholder=${t.message} aria-label=${t.message} dir="auto"
      .value=${text} @input=${(/** @type {Event} */ e) => (text = /** @type {HTMLTextAreaElement} */ (e.target).value)} @keydown=${pressed}></textarea>
      <button type="submit" aria-label=${t.send}>${icon('send-horizontal')}</button></form>
  </main>`;
}
