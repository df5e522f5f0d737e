// The settings screen: a modal dialog with a list of sections next to the open section. A phone shows either the list
// or the section.
import { withEncryption } from '../encryption/start.js';
import { icon } from '../icons.js';
import { html, render, repeat } from '../lit.js';
import { hasPassword } from '../login.js';
import { model } from '../model.js';
import { isWide } from '../open.js';
import { t } from '../../client/view/texts.js';
import { account } from './account.js';
import { language, theme } from './appearance.js';
import { outcome, report } from './controls.js';
import { devices, loadDevices } from './devices.js';
import { notifications } from './notifications.js';
import { privacy } from './privacy.js';
import { profile } from './profile.js';
import { ParleyError } from '../../client/errors.js';

/**
 * A section's optional `load` runs when the section opens, and fetches the data that it shows.
 * @typedef {{id: keyof typeof t.sections, icon: string, view: () => unknown, load?: () => Promise<unknown>}} Section
 * @type {Section[]}
 */
const SECTIONS = [
  { id: 'profile', icon: 'user', view: profile },
  { id: 'privacy', icon: 'lock', view: privacy },
  { id: 'notifications', icon: 'bell', view: notifications },
  { id: 'devices', icon: 'monitor-smartphone', view: devices, load: loadDevices },
  {
    id: 'encryption',
    icon: 'shield-check',
    view: () => model.encryption.value?.settings.view(),
    load: () => withEncryption(model, (ui) => ui.settings.load()),
  },
  { id: 'theme', icon: 'sun-moon', view: theme },
  { id: 'language', icon: 'languages', view: language },
  { id: 'account', icon: 'key-round', view: account },
];

const dialog = /** @type {HTMLDialogElement} */ (model.dom.byId('settings'));
let section = SECTIONS[0];
let isInSection = false; // on a phone: true to show the section, false to show the list

/** Shows an error, and also rejects with it. @param {Section} chosen */
async function loadSection(chosen) {
  if (!chosen.load || chosen !== section || !dialog.open) return;
  if (!model.client.connection.live) throw new ParleyError({ name: 'offline' });
  const loading = chosen.load();
  report(model, loading);
  await loading;
}

/** @param {Section} chosen */
function select(chosen) {
  [section, isInSection, outcome.text] = [chosen, true, ''];
  model.keepLoading('settings', () => loadSection(chosen));
  draw();
  model.dom.byId('settings-section').focus();
}

function showList() {
  isInSection = false;
  draw();
  model.dom.byId(`settings-${section.id}`).focus();
}

/** @param {Section} one */
const link = (one) => html`<li><button id="settings-${one.id}" type="button" aria-current=${one === section}
  @click=${() => select(one)}>${icon(one.icon)}${t.sections[one.id]}</button></li>`;

const closeButton = () =>
  html`<button class="quiet close" type="button" aria-label=${t.close} @click=${() => dialog.close()}>${icon('x')}</button>`;

const view = () => html`<div class="sheet ${isInSection ? 'in-section' : ''}">
  <nav aria-labelledby="settings-title"><div class="bar"><h2 id="settings-title">${t.settings}</h2>${closeButton()}</div>
    <ul>${SECTIONS.filter(({ id }) => id !== 'account' || hasPassword()).map(link)}</ul></nav>
  <section aria-labelledby="settings-section"><div class="bar">
      <button class="quiet back" type="button" aria-label=${t.backToSettings} @click=${showList}>${icon('arrow-left')}</button>
      <h3 id="settings-section" tabindex="-1">${t.sections[section.id]}</h3>${closeButton()}</div>
    ${repeat(
      [section],
      ({ id }) => id,
      (one) => html`<div class="content">${one.view()}</div>`,
    )}
    <p class="outcome ${outcome.isError ? 'problem' : ''}" role="status">${outcome.text}</p></section></div>`;

const draw = () => render(view(), dialog);

/** @param {string} [id] The section to open. */
export function show(id) {
  const wanted = SECTIONS.find((one) => one.id === id);
  [section, isInSection, outcome.text] = [SECTIONS[0], false, ''];
  render(null, dialog); // discard input that was not saved
  draw();
  dialog.showModal();
  if (wanted) select(wanted);
  else showList();
}

model.onChange(() => dialog.open && draw());
dialog.addEventListener('close', () => model.changed());
// Close the screen when the backdrop is pressed. `click` is not used, because it also fires when the user drags a text
// selection out of the dialog.
dialog.addEventListener('mousedown', (e) => e.target === dialog && dialog.close());
// On a phone, Escape and the system's Back gesture first return to the list.
dialog.addEventListener('cancel', (e) => {
  if (e.target !== dialog || !isInSection || isWide(model)) return;
  e.preventDefault();
  showList();
});
