// Settings > Devices: installing the app, and logging out this device or others.
import { fetchLoginOptions } from '../accounts.js';
import { formatMoment } from '../../client/view/format.js';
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

/** A server lists no devices until its upgrade is finalized. @param {import('../../client/index.js').Client} client */
async function loadOtherDevices(client) {
  if (client.connection.server?.features?.includes('devices') === false) return [];
  return (await client.devices()).filter(({ device }) => device !== client.connection.device);
}

/** Fetches the user's other devices, the most recently used first. */
export async function loadDevices() {
  const [listed, { accounts }] = await Promise.all([loadOtherDevices(model.client), fetchLoginOptions()]);
  hasAccounts = Boolean(accounts);
  others = listed;
}

/** The server knows the kind of a device only from its push registration. @param {Device} one */
function deviceRow({ device, platform = 'none', usedMs }) {
  const [name, detail] = [t.platforms[platform], t.lastUsed(formatMoment(usedMs))];
  const isPhone = platform === 'apns' || platform === 'fcm';
  const run = () => report(model, model.client.logOutDevice(device).then(loadDevices));
  const text = `${name} (${detail}): ${t.logOutLoses}`; // names are not unique
  const ask = () => openConfirm(model, { title: t.logOutDeviceAsk, text, action: t.logOut, isDanger: true }, run);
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
