// The "Add members" form in the group panel.
import { errorMessage } from '../format.js';
import { html, nothing } from '../lit.js';
import { model } from '../model.js';
import { $ } from '../text.js';
import { t } from '../texts.js';
import { Picker } from './picker.js';

/**
 * @typedef {import('../../client/index.js').Chat} Chat
 * @typedef {{chat: string, picker: Picker, isBusy: boolean}} Form
 */

/** @type {Form | null} */
let open = null;

/** @param {Chat} chat */
export function toggleAddMembers({ id }) {
  const isMember = (/** @type {string} */ user) => Boolean(model.members.get(id)?.has(user));
  if (open?.chat === id) open = null;
  else open = { chat: id, picker: new Picker({ id: 'add-who', list: 'add-list' }, isMember), isBusy: false };
  model.changed();
  setTimeout(() => $('add-who')?.focus());
}

/** @param {Form} form */
async function add(form) {
  const { chat, picker } = form;
  form.isBusy = true;
  picker.box.setProblem('');
  try {
    await model.client.addMembers(chat, picker.chosen);
    // A channel sends no chat entry when subscribers are added, so reload the member list.
    if (model.client.chat(chat)?.channel) model.members.load(chat);
    if (open === form) open = null;
    $('add-people')?.focus();
  } catch (error) {
    picker.box.setProblem(errorMessage(/** @type {Error} */ (error)));
  }
  form.isBusy = false;
  model.changed();
}

/** @param {Chat} chat */
export function addMembersForm(chat) {
  const form = open;
  if (form?.chat !== chat.id) return nothing;
  const { box, chosen } = form.picker;
  const submit = (/** @type {Event} */ e) => {
    e.preventDefault();
    if (box.hasInput) box.submit();
    else add(form);
  };
  return html`<form id="adder" class="adder" @submit=${submit}>${form.picker.view()}
    <button type="submit" ?disabled=${form.isBusy || (!box.hasInput && chosen.length === 0)}>${box.hasInput || chosen.length === 0 ? t.choose : t.addThem(chosen.length)}</button></form>`;
}
