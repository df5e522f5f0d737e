// The "Add members" form in the group panel. Users are picked by name. An unknown ID is looked up first, so that a typo
// does not add the wrong user.
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { model } from '../model.js';
import { PeopleBox } from './people_box.js';
import { USER_ID } from '../form.js';
import { $, avatar } from '../text.js';
import { t } from '../texts.js';
import { errorMessage } from '../format.js';

/** @typedef {import('../../client/index.js').Chat} Chat */

let chatId = ''; // the group that the form is open for
/** @type {string[]} */
let chosen = [];
let problem = '';
let isBusy = false;

const isIncluded = (/** @type {string} */ user) =>
  user === model.me || chosen.includes(user) || Boolean(model.members.get(chatId)?.has(user));
const box = new PeopleBox({
  id: 'add-who',
  list: 'add-list',
  label: t.nameOrId,
  placeholder: t.nameOrId,
  title: t.nameOrIdHelp,
  take: (user) => select(user),
  isLeftOut: isIncluded,
});

/** @param {{chosen?: string[], problem?: string, isBusy?: boolean}} change */
function set(change) {
  chosen = change.chosen ?? chosen;
  problem = change.problem ?? '';
  isBusy = change.isBusy ?? isBusy;
  model.changed();
}
/** @param {string} user */
function select(user) {
  box.close('');
  set({ chosen: [...chosen, user] });
}

/** @param {Chat} chat */
export function toggleAddMembers({ id }) {
  const isOpen = chatId === id;
  chatId = isOpen ? '' : id;
  box.close('');
  set({ chosen: [] });
  if (!isOpen) setTimeout(() => $('add-who')?.focus());
}

// ---- typed IDs ----

async function selectTyped() {
  const user = box.text.trim().replace(/^@/, '');
  if (!user) return;
  const named = model.names.users.filter(
    (one) => model.names.of(one).toLowerCase() === user.toLowerCase() && !isIncluded(one),
  );
  if (isIncluded(user)) return set({ problem: t.isInGroup(model.names.of(user)) });
  if (model.names.isKnown(user) || Object.hasOwn(model.client.me.contacts, user)) return select(user);
  if (named.length === 1) return select(named[0]);
  if (!USER_ID.test(user)) return set({ problem: t.nobodyCalled(user) });
  set({ isBusy: true });
  try {
    const { name } = await model.client.request('card', { user });
    model.names.learn(user, name);
    const words = model.names.isKnown(user) ? '' : t.addIfSure(user);
    select(user);
    set({ isBusy: false, problem: words });
  } catch (error) {
    const { name, message } = /** @type {Error} */ (error);
    set({ isBusy: false, problem: name === 'no_such_user' ? t.nobodyHasId(user) : errorMessage({ name, message }) });
  }
}

async function add() {
  const id = chatId;
  set({ isBusy: true });
  try {
    await model.client.addMembers(id, chosen);
    // In a channel, no entry lists the added subscribers, so reload the member list.
    if (model.client.chat(id)?.channel) model.loadMembers(id);
    chatId = '';
    set({ chosen: [], isBusy: false });
    document.getElementById('add-people')?.focus();
  } catch (error) {
    set({ isBusy: false, problem: errorMessage(/** @type {Error} */ (error)) });
  }
}

/** @param {Event} e */
function submit(e) {
  e.preventDefault();
  if (isBusy) return;
  if (box.chosen) select(box.chosen);
  else if (box.text.trim()) selectTyped();
  else if (chosen.length > 0) add();
}

// ---- view ----

/** @param {string} user */
const chip = (
  user,
) => html`<li>${avatar({ id: user, name: model.names.of(user) })}<span dir="auto">${model.names.of(user)}</span><button class="quiet" type="button"
  aria-label=${t.leaveOut(model.names.of(user))} @click=${() => set({ chosen: chosen.filter((one) => one !== user) })}>${icon('x')}</button></li>`;

/** @param {Chat} chat */
export function addMembersForm(chat) {
  if (chat.id !== chatId) return nothing;
  const isTyped = box.text.trim() !== '';
  return html`<form id="adder" class="adder" @submit=${submit}><ul class="chips" aria-label=${t.toBeAdded} ?hidden=${chosen.length === 0}>${chosen.map(chip)}</ul>
    <div class="new">${box.input(() => set({}))}${box.list()}</div><p class="problem" role="alert">${problem}</p>
    <button type="submit" ?disabled=${isBusy || (!isTyped && chosen.length === 0)}>${isTyped || chosen.length === 0 ? t.choose : t.addThem(chosen.length)}</button></form>`;
}
