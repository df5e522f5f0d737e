// The "new chat" input above the chat list. One name or ID starts a direct chat; several start a group. Warnings about
// unknown IDs are in unknown_user.js.
import { truncate } from '../../client/text.js';
import { askNewChannel } from '../channels/settings.js';
import { openSearch } from '../threads/search.js';
import { USER_ID } from '../form.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { model } from '../model.js';
import { sanitizeName } from '../names.js';
import { createAndOpen, openUnknownUser } from '../open.js';
import { openDirectChat, TITLE_MAX } from '../people.js';
import { PeopleBox } from './people_box.js';
import { openMenu, openPrompt } from '../popup.js';
import { unknownUserWarning, isKnown } from './unknown_user.js';
import { $ } from '../text.js';
import { t } from '../texts.js';
import { errorMessage } from '../format.js';

/** @typedef {import('../types.js').Callback} Callback */
/** @typedef {import('../types.js').Task} Task */

let problem = '';
const box = new PeopleBox({
  id: 'new-who',
  list: 'people',
  label: t.startWith,
  placeholder: t.talkTo,
  title: t.talkToHelp,
  take: (user) => void talk(user),
  isLeftOut: (user) => user === model.me,
});

/** @param {string} words */
function setProblem(words) {
  problem = words;
  model.changed();
}

// ---- direct chats ----

/**
 * @param {Task} open
 * @param {(why: Error) => void} [refused]
 */
async function begin(open, refused = (why) => setProblem(errorMessage(why))) {
  const { text } = box;
  const done = () => void (box.text === text && box.close(''));
  try {
    await open();
    done();
    setProblem('');
  } catch (error) {
    const why = /** @type {Error} */ (error);
    if (why.name === 'no_such_user') done();
    refused(why);
  }
}
/** @param {string} user */
const talk = (user) =>
  begin(
    () => openDirectChat(user),
    (why) => (why.name === 'no_such_user' ? openUnknownUser(user) : setProblem(errorMessage(why))),
  );

/**
 * Returns the users with exactly this display name, such as "Ann Lee".
 * @param {string} words
 */
function usersNamed(words) {
  const name = sanitizeName(words).toLowerCase();
  return model.names.users.filter((user) =>
    [model.names.of(user), model.names.publicOf(user)].some((one) => one.toLowerCase() === name),
  );
}

/**
 * @param {string[]} users
 * @param {string[]} others
 */
function ask(users, others) {
  openMenu({ at: $('new-who'), title: t.whom }, [
    ...others.map((user) => ({ label: `${model.names.of(user)} (${user})`, user, run: () => talk(user) })),
    users.every((user) => USER_ID.test(user)) && { label: t.groupWith(users), run: () => startGroup(users) },
  ]);
}

// ---- groups ----

/**
 * Lookup results for IDs without a known name: false if the server says that the user does not exist.
 * @type {Map<string, boolean>}
 */
const userExists = new Map();
const NAMES_MS = 500; // how long to wait for the members' names, which form the default group name

/** @param {string} user */
async function lookUp(user) {
  try {
    const { name } = await model.client.request('card', { user });
    model.names.learn(user, name);
    userExists.set(user, true);
  } catch (error) {
    if (/** @type {Error} */ (error).name === 'no_such_user') userExists.set(user, false);
  }
  model.changed();
}

/** @param {string[]} users */
async function startGroup(users) {
  const { me, names } = model;
  const others = users.filter((user) => user !== me && !isKnown(user));
  if (model.client.connection.live)
    await Promise.race([Promise.all(others.map(lookUp)), new Promise((done) => setTimeout(done, NAMES_MS))]);
  const value = truncate([me, ...users].map((user) => names.publicOf(user)).join(', '), TITLE_MAX);
  const missing = () => others.filter((user) => userExists.get(user) === false);
  const note = () => {
    const unknown = others.filter((user) => userExists.has(user) && !isKnown(user));
    if (unknown.length === 0) return nothing;
    const words =
      missing().length > 0
        ? missing()
            .map((user) => t.nobodyHasId(user))
            .join(' ')
        : t.neverSeen(unknown);
    return unknownUserWarning(words, unknown, (wrong, right) =>
      startGroup([...new Set(users.map((user) => (user === wrong ? right : user)))]),
    );
  };
  const create = (/** @type {string} */ name) =>
    begin(
      () => createAndOpen(() => model.client.createGroup(sanitizeName(name) || value, users)),
      (why) =>
        setProblem(
          missing()
            .map((user) => t.nobodyHasId(user))
            .join(' ') || errorMessage(why),
        ),
    );
  openPrompt(
    { at: $('new-who'), title: t.newGroupWith(users.map((user) => names.of(user))) },
    { label: t.groupName, action: t.begin, max: TITLE_MAX, value, note },
    create,
  );
}

/**
 * Resolves one comma-separated part of an input such as "Ann Lee, Bob". A part is a known name, an ID, or several IDs.
 * @param {string} part
 * @returns {string[]}
 */
function resolveUsers(part) {
  const words = part
    .trim()
    .split(/\s+/)
    .map((one) => one.replace(/^@/, ''))
    .filter(Boolean);
  const called = words.length === 1 && isKnown(words[0]) ? [] : usersNamed(words.join(' '));
  if (called.length > 1) throw new Error(t.severalCalled(words.join(' '), called));
  return called.length > 0 ? called : words;
}
/**
 * @param {string} text
 * @returns {string[]}
 */
function usersIn(text) {
  // Take a known ID as it is, because an ID can contain a comma or start with @.
  if (isKnown(text.trim())) return [text.trim()];
  const parts = text.split(',').filter((part) => part.trim());
  return [
    ...new Set(
      parts.length > 1
        ? parts.flatMap(resolveUsers)
        : text
            .split(/[\s,]+/)
            .map((one) => one.replace(/^@/, ''))
            .filter(Boolean),
    ),
  ];
}

function offerKinds() {
  const at = $('new-who');
  openMenu({ at }, [
    { label: t.newChatOrGroup, run: () => at.focus() },
    { label: t.newChannel, run: () => askNewChannel(at) },
  ]);
}

/** @param {Event} e */
function submit(e) {
  e.preventDefault();
  if (!box.text.trim() && !box.chosen) return offerKinds();
  try {
    startWith();
  } catch (error) {
    setProblem(/** @type {Error} */ (error).message);
  }
}
function startWith() {
  const { text, chosen: user } = box;
  const users = user ? [] : usersIn(text);
  const others = users.length === 1 && USER_ID.test(users[0]) ? [] : usersNamed(text.trim().replace(/^@/, ''));
  const bad = others.length > 0 ? undefined : users.find((one) => !USER_ID.test(one));
  box.close();
  setProblem(!user && bad ? t.noId(bad) : '');
  if (user) talk(user);
  else if (others.length > 0) ask(users, others);
  else if (!bad && users.length === 1) talk(users[0]);
  else if (!bad && users.length > 1) startGroup(users);
}

// ---- view ----

export const newChatForm = () => html`<form id="new-form" class="new" @submit=${submit}>
    ${box.input(() => setProblem(''))}
    <button type="submit" class=${box.text.trim() ? '' : 'quiet'} aria-label=${t.start}>${icon('plus')}</button>
    <button id="find-all" class="quiet" type="button" title=${t.search} aria-label=${t.searchAll} @click=${() => openSearch(false)}>${icon('search')}</button>
    ${box.list()}
  </form>
  <p id="new-error" class="problem" role="alert">${problem}</p>`;
