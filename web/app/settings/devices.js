// Settings > Devices: installing the app, and logging out this device or others.
import { fetchLoginOptions } from '../accounts.js';
import { describeDevice, loadOtherDevices, logoutQuestion } from '../../client/view/devices.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { logOutEverywhere } from '../login.js';
import { model } from '../model.js';
import { openConfirm } from '../popup.js';
import { t } from '../../client/view/texts.js';
import { action, caption, report } from './controls.js';
import { leave } from './profile_menu.js';
import { installer } from './start.js';

/** @typedef {import('../../client/protocol.js').ListedDevice} Device */

/** @type {Device[]} */
let others = [];
let hasAccounts = false; // a server without accounts cannot log out all devices at once

/** Fetches the user's other devices. */
export async function loadDevices() {
  const [listed, { accounts }] = await Promise.all([loadOtherDevices(model.client), fetchLoginOptions()]);
  hasAccounts = Boolean(accounts);
  others = listed;
}

/** @param {Device} one */
function deviceRow(one) {
  const { name, detail, isPhone } = describeDevice(one);
  const run = () => report(model, model.client.logOutDevice(one.device).then(loadDevices));
  const ask = () => openConfirm(model, { ...logoutQuestion(one), isDanger: true }, run);
  return html`<li class="setting">${icon(isPhone ? 'smartphone' : 'monitor')}
    ${caption(name, detail)}${action(t.logOut, ask, true)}</li>`;
}

/** @param {Element} at */
const askLogOutEverywhere = (at) =>
  openConfirm(model, { title: t.logOutEverywhereAsk, text: t.logOutLoses, action: t.logOut, isDanger: true }, () =>
    leave(at, () => report(model, logOutEverywhere())),
  );

function installation() {
  if (matchMedia('(display-mode: standalone)').matches) return nothing;
  const { prompt } = installer;
  return html`<div class="setting">${icon('download')}${caption(t.installApp, prompt ? t.installHelp : t.installManually)}
    ${prompt ? action(t.install, () => report(model, prompt())) : nothing}</div>`;
}

export const devices = () => html`
  <div class="setting">${icon('monitor-smartphone')}${caption(t.thisDevice, '')}${action(t.logOut, leave, true)}</div>
  ${installation()}
  <h4>${t.otherDevices}</h4><p class="help">${t.otherDevicesHelp}</p>
  ${others.length > 0 ? html`<ul id="devices">${others.map(deviceRow)}</ul>` : nothing}
  ${hasAccounts ? html`<div class="buttons">${action(t.logOutEverywhere, askLogOutEverywhere, true)}</div>` : nothing}`;
