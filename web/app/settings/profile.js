// Settings > Profile: photo, name and status.
import { chooseOwnAvatar, removeOwnAvatar } from './own_avatar.js';
import { html, nothing } from '../lit.js';
import { model } from '../model.js';
import { sanitizeName } from '../../client/view/names.js';
import { copyProfileLink } from '../people/profile_link.js';
import { avatar, limitTo } from '../text.js';
import { t } from '../../client/view/texts.js';
import { action, caption, report } from './controls.js';
import { openStatus, statusNow } from './profile_menu.js';

const NAME_MAX = 64;

/** @param {string} name */
async function saveName(name) {
  if (!name) throw new Error(t.emptyName);
  await model.client.setName(name);
  model.names.learn(model.me, name);
}

/** @param {SubmitEvent} e */
function submitName(e) {
  e.preventDefault();
  const name = new FormData(/** @type {HTMLFormElement} */ (e.target)).get('name');
  report(model, saveName(sanitizeName(String(name))), t.saved);
}

/** @param {string} name */
function nameField(name) {
  if (!model.allows('changeName')) return html`<div class="setting">${caption(t.yourName, name)}</div>`;
  return html`<form class="field" @submit=${submitName}><label for="my-name">${t.yourName}</label>
    <input id="my-name" name="name" dir="auto" autocomplete="name" value=${name} @input=${limitTo(NAME_MAX)}>
    <button type="submit">${t.save}</button></form>`;
}

export function profile() {
  const { me, names } = model;
  const { show, text } = statusNow();
  const status = [t.shows[show], text].filter(Boolean).join(': ');
  return html`<div class="portrait">${avatar(model, { id: me, name: names.of(me) })}<div class="buttons">
      ${action(t.choosePicture, () => report(model, chooseOwnAvatar(model)))}
      ${names.avatarUrl(me) ? action(t.removePicture, () => report(model, removeOwnAvatar(model)), true) : nothing}</div></div>
    ${nameField(names.of(me))}
    <div class="setting">${caption(t.userId, me)}${action(t.copyAddress, () => report(model, copyProfileLink(model), t.linkCopied))}</div>
    <div class="setting">${caption(t.yourStatus, status)}${action(t.yourStatusAsk, openStatus)}</div>`;
}
