// The "New group" and "New channel" dialogs: a name and a people picker.
import { truncate } from '../../client/text.js';
import { errorMessage } from '../../client/view/format.js';
import { html, nothing } from '../lit.js';
import { sanitizeName } from '../../client/view/names.js';
import { createAndOpen, leaveChat } from '../open.js';
import { TITLE_MAX } from '../people.js';
import { openPopup } from '../popup.js';
import { limitTo, showError } from '../text.js';
import { t } from '../../client/view/texts.js';
import { Picker } from './picker.js';

/** @typedef {import('../view_model.js').Model} Model */

/** @param {Model} model @param {'group' | 'channel'} kind */
export function openNewGroup(model, kind) {
  const isChannel = kind === 'channel';
  const picker = new Picker(model, { id: 'pick-who', list: 'pick-list', isInline: true });
  const label = isChannel ? t.channelName : t.groupName;
  const memberNames = () => [model.me, ...picker.chosen].map((user) => model.names.publicOf(user)).join(', ');
  let isBusy = false;
  let encrypted = false;
  const encryptBox = html`<label class="encrypt"><input type="checkbox" @change=${() => (encrypted = !encrypted)}>${t.encrypted}</label>`;

  /** @param {HTMLElement} form */
  async function create(form) {
    const { client } = model;
    const typed = sanitizeName(/** @type {HTMLInputElement} */ (model.dom.byId('pick-name')).value);
    if (isChannel && !typed) return model.dom.byId('pick-name').focus();
    const name = typed || truncate(memberNames(), TITLE_MAX);
    const isShown = () => form.isConnected && model.dom.byId('popup').open;
    // While online, the dialog stays open until the server answers, so that an error does not lose the selection.
    if (!client.connection.live) {
      model.dom.byId('popup').close();
      leaveChat(model);
    }
    isBusy = true;
    model.changed();
    try {
      await createAndOpen(model, async () => {
        const sent = await (isChannel
          ? client.createChannel(name, picker.chosen)
          : client.createGroup(name, picker.chosen, encrypted ? { encrypted } : {}));
        if (isShown()) model.dom.byId('popup').close();
        return sent;
      });
    } catch (error) {
      isBusy = false;
      if (isShown()) picker.box.setProblem(errorMessage(/** @type {Error} */ (error)));
      else if (Object(error).name !== 'cancelled') showError(model, error); // the user has discarded it
    }
  }
  const submit = (/** @type {Event} */ e) => {
    e.preventDefault();
    if (picker.box.text.trim()) picker.box.submit();
    else if (!isBusy) create(/** @type {HTMLElement} */ (e.target));
  };

  openPopup(
    model,
    { title: isChannel ? t.newChannel : t.newGroup },
    () => html`<form class="picker" @submit=${submit}>
      ${isChannel ? html`<p class="note">${t.channelHelp}</p>` : nothing}
      <input id="pick-name" dir="auto" aria-label=${label} placeholder=${isChannel ? label : t.optional(label)} autocomplete="off" ?required=${isChannel} @input=${limitTo(TITLE_MAX)}>
      ${picker.view()}${isSecureContext && !isChannel && (encrypted || model.allows('encryptChats')) ? encryptBox : nothing}
      <div class="actions"><button class="plain" type="button" @click=${() => model.dom.byId('popup').close()}>${t.cancel}</button>
        <button id="pick-create" type="submit" aria-disabled=${isBusy}>${t.begin}</button></div></form>`,
  );
  model.dom.byId(isChannel ? 'pick-name' : 'pick-who').focus();
}
