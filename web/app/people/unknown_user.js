// Handles user IDs that may be typos. A new chat with an unknown ID is a placeholder that exists only in this tab. The
// first message creates the chat on the server. A warning above the composer suggests similar users.
import { moveDraft } from '../composer.js';
import { icon } from '../icons.js';
import { html, live, nothing } from '../lit.js';
import { model } from '../model.js';
import { similarUsers } from '../names.js';
import { openChat } from '../open.js';
import { openDirectChat } from '../people.js';
import { avatar, showError, showToast } from '../text.js';
import { t } from '../texts.js';
import { lookUp, missing } from './directory.js';

/** @typedef {import('../../client/index.js').Chat} Chat */

const NEAR = 3; // maximum suggestions per ID

/** @type {Set<string>} IDs that were already looked up on the server. */
const asked = new Set();

/**
 * Renders the warning with its "did you mean" suggestions.
 * @param {string} user The unknown ID.
 * @param {(user: string) => Promise<void>} choose
 */
function warning(user, choose) {
  if (model.client.connection.live && !asked.has(user)) {
    asked.add(user);
    for (const id of new Set([user, user.toLowerCase()])) lookUp(id); // "Bob" may mean bob
  }
  const near = similarUsers(model.names, user)
    .filter((one) => one !== model.me)
    .slice(0, NEAR)
    .map(
      (one) => html`<button class="plain" type="button"
    data-user=${one} @click=${() => choose(one).catch(showError)}>${model.names.of(one)} (${one})</button>`,
    );
  const words = missing.has(user) ? t.nobodyHasId(user) : t.neverSeen([user]);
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
  // The peer's display name arrives with the member list. Until that list has loaded, a missing name does not mean that
  // the peer is unknown.
  const isAsked = model.members.has(id);
  if (
    kind !== 'direct' ||
    peer === model.me ||
    last?.kind === 'text' ||
    !isAsked ||
    model.names.isKnown(peer) ||
    Object.hasOwn(model.client.me.contacts, peer) ||
    model.pending.length > 0
  )
    return nothing;
  return warning(peer, (right) => turnFrom(chat, right));
}

// ---- the placeholder chat ----

let draft = { user: '', text: '' }; // the typed text, which is carried over to the real chat

/** @param {string} user */
async function turnTo(user) {
  await openDirectChat(user);
  const chat = model.client.directWith(user);
  if (chat) moveDraft(draft, chat);
  draft.text = '';
}

/** @param {string} user */
async function send(user) {
  const from = draft;
  const body = from.text.trim();
  if (!body) return;
  from.text = '';
  model.changed();
  try {
    await model.client.send({ to: user, body });
  } catch (error) {
    from.text = [body, from.text].filter(Boolean).join('\n');
    if (/** @type {Error} */ (error).name === 'no_such_user') showToast(t.nobodyHasId(user));
    else showError(error);
  }
}

export function unknownUserChat() {
  const user = model.nobody;
  if (draft.user !== user) draft = { user, text: '' };
  if ((model.client.directWith(user)?.role ?? 'none') !== 'none')
    queueMicrotask(() => model.nobody === user && turnTo(user).catch(showError));
  const submit = (/** @type {Event} */ e) => {
    e.preventDefault();
    send(user);
  };
  const pressed = (/** @type {KeyboardEvent} */ e) => {
    const sends = e.ctrlKey || e.metaKey || !(e.shiftKey || matchMedia('(pointer: coarse)').matches);
    if (e.key === 'Enter' && sends && !e.isComposing) submit(e);
  };
  const unsent = model.client.pending
    .filter(({ type, fields, error }) => type === 'send' && fields.to === user && !error)
    .map(
      ({ fields }) => html`<div class="bubble mine"><div class="body" dir="auto">${fields.body}</div>
        <div class="meta"><span class="mark sending" role="img" aria-label=${t.marks.sending}>${icon('clock')}</span></div></div>`,
    );
  return html`<main id="conversation" class="conversation">
    <header class="bar"><button id="back" class="quiet back" type="button" aria-label=${t.back} @click=${() => openChat('')}>${icon('arrow-left')}</button>
      ${avatar({ id: user, name: user })}<div class="who"><h2 id="chat-title" dir="auto">${user}</h2></div></header>
    <div id="messages" class="messages">${unsent}</div>
    ${warning(user, turnTo)}
    <form id="composer" class="composer" @submit=${submit}><textarea id="text" rows="1" placeholder=${t.message} aria-label=${t.message} dir="auto"
      .value=${live(draft.text)} @input=${(/** @type {Event} */ e) => (draft.text = /** @type {HTMLTextAreaElement} */ (e.target).value)} @keydown=${pressed}></textarea>
      <button type="submit" aria-label=${t.send}>${icon('send-horizontal')}</button></form>
  </main>`;
}
