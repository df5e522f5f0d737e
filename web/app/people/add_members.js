// The "Add members" form in the group panel.
import { offerFocus } from '../focus.js';
import { errorMessage } from '../../client/view/format.js';
import { html, nothing } from '../lit.js';
import { t } from '../../client/view/texts.js';
import { Picker } from './picker.js';

/** @typedef {import('../view_model.js').Model} Model */

/**
 * @typedef {import('../../client/index.js').Chat} Chat
 * @typedef {{chat: string, picker: Picker, isBusy: boolean}} Form
 */

class State {
  /** @type {Form | null} */
  open = null;
}

/** @param {Model} model @param {Chat} chat */
export function toggleAddMembers(model, { id }) {
  const state = model.state(State);
  const isMember = (/** @type {string} */ user) => Boolean(model.members.get(id)?.has(user));
  if (state.open?.chat === id) state.open = null;
  else
    state.open = { chat: id, picker: new Picker(model, { id: 'add-who', list: 'add-list' }, isMember), isBusy: false };
  model.changed();
  setTimeout(() => model.dom.byId('add-who')?.focus());
}

/** @param {Model} model @param {Form} form */
async function add(model, form) {
  const state = model.state(State);
  const { chat, picker } = form;
  form.isBusy = true;
  picker.box.setProblem('');
  try {
    await model.client.addMembers(chat, picker.chosen);
    // A channel sends no chat entry when subscribers are added, so reload the member list.
    if (model.client.chat(chat)?.channel) model.members.load(chat);
    if (state.open === form) state.open = null;
    offerFocus(model, model.dom.byId('add-people'));
  } catch (error) {
    picker.box.setProblem(errorMessage(/** @type {Error} */ (error)));
  }
  form.isBusy = false;
  model.changed();
}

/** @param {Model} model @param {Chat} chat */
export function addMembersForm(model, chat) {
  const form = model.state(State).open;
  if (form?.chat !== chat.id) return nothing;
  const { box, chosen } = form.picker;
  const submit = (/** @type {Event} */ e) => {
    e.preventDefault();
    if (box.hasInput) box.submit();
    else add(model, form);
  };
  return html`<form id="adder" class="adder" @submit=${submit}>${form.picker.view()}
    <button type="submit" ?disabled=${form.isBusy || (!box.hasInput && chosen.length === 0)}>${box.hasInput || chosen.length === 0 ? t.choose : t.addThem(chosen.length)}</button></form>`;
}
