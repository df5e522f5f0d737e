// An id of whom nobody here has heard may be a mistake. The chat opens all the same, and a notice above the box for the text offers
// whom one may have meant. If the server says that there is no such user, there is no chat: what stands in its place takes no message.
import { moveDraft } from './composer.js';
import { html, nothing } from './lit.js';
import { model } from './model.js';
import { nearPeople } from './names.js';
import { openChat } from './open.js';
import { openPerson } from './people.js';
import { avatar, complain } from './text.js';
import { t } from './texts.js';

/** @typedef {import('../client/index.js').Chat} Chat */

const NEAR = 3; // people who are offered

/** Has somebody with this id a name here? @param {string} user */
export const isKnown = (user) => model.names.isKnown(user) || user in model.client.me.contacts;

/** @type {Set<string>} ids for which the server was asked */
const asked = new Set();
// Who writes an id as names are written, "Bob", may mean bob.
/** @param {string} user */
async function lookUpSmall(user) {
  const id = user.toLowerCase();
  if (id === user || asked.has(id) || isKnown(id)) return;
  asked.add(id);
  const { name } = await model.client.request('card', { user: id });
  if (!name) return;
  model.names.learn(id, name);
  model.changed();
}

/** @param {string} words @param {string[]} users who are not known @param {(wrong: string, right: string) => void} choose */
export function doubt(words, users, choose) {
  const offer = (/** @type {string} */ user) =>
    nearPeople(model.names, user)
      .filter((one) => one !== model.me)
      .slice(0, NEAR)
      .map(
        (one) => html`<button class="plain" type="button"
    data-user=${one} @click=${() => choose(user, one)}>${model.names.of(one)} (${one})</button>`,
      );
  const near = users.flatMap(offer);
  for (const user of users)
    lookUpSmall(user).catch(({ name }) => name === 'offline' && asked.delete(user.toLowerCase())); // a later drawing asks again
  return html`<div class="doubt" role="status"><p>${words}${near.length > 0 ? ` ${t.didYouMean}` : nothing}</p>${near}</div>`;
}

// ---- a chat in which nobody has written ----

/** What was typed goes along, and the chat with nobody goes. @param {Chat} chat @param {string} user */
async function turnFrom(chat, user) {
  await openPerson(user);
  const right = model.client.directWith(user);
  if (right) moveDraft(chat, right);
  await model.client.leave(chat.id);
}

/** @param {Chat} chat */
export function strangerIn(chat) {
  const { kind, peer, last, id } = chat;
  const isAsked = model.members.has(id); // the server has told their name, if they have one
  if (
    kind !== 'direct' ||
    peer === model.me ||
    last?.kind === 'text' ||
    !isAsked ||
    isKnown(peer) ||
    model.pending.length > 0
  )
    return nothing;
  return doubt(t.neverSeen([peer]), [peer], (_, right) => void turnFrom(chat, right).catch(complain));
}

// ---- an id that nobody has ----

let text = ''; // somebody wrote it, and may want it for another one

/** @param {string} user */
async function turnTo(user) {
  await openPerson(user);
  const chat = model.client.directWith(user);
  if (chat && text) moveDraft({ text }, chat);
  text = '';
}

/** In the place of the conversation. */
export function nobody() {
  const user = model.nobody;
  const words = t.nobodyHasId(user);
  const refuse = (/** @type {Event} */ e) => {
    e.preventDefault();
    complain({ name: 'no_such_user', message: words });
  };
  const pressed = (/** @type {KeyboardEvent} */ e) => e.key === 'Enter' && !e.shiftKey && !e.isComposing && refuse(e);
  return html`<main id="conversation" class="conversation">
    <header class="bar"><button id="back" class="quiet back" type="button" aria-label=${t.back} @click=${() => openChat('')}>‹</button>
      ${avatar({ id: user, name: user })}<div class="who"><h2 id="chat-title" dir="auto">${user}</h2></div></header>
    <div id="messages" class="messages"></div>
    ${doubt(words, [user], (_, right) => void turnTo(right).catch(complain))}
    <form id="composer" class="composer" @submit=${refuse}><textarea id="text" rows="1" placeholder=${t.message} aria-label=${t.message} dir="auto"
      .value=${text} @input=${(/** @type {Event} */ e) => (text = /** @type {HTMLTextAreaElement} */ (e.target).value)} @keydown=${pressed}></textarea>
      <button type="submit" aria-label=${t.send}>➤</button></form>
  </main>`;
}
