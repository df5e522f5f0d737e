// Settings > Devices: installing the app, and logging out this device or others. The server lists only the devices that
// are registered for push notifications.
import { fetchLoginOptions } from '../accounts.js';
import { formatMoment } from '../../client/view/format.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { accountRequest, logOutEverywhere } from '../login.js';
import { model } from '../model.js';
import { openConfirm } from '../popup.js';
import { t } from '../../client/view/texts.js';
import { action, caption, report } from './controls.js';
import { leave } from './profile_menu.js';
import { installer } from './start.js';

/** @typedef {import('../../client/protocol.js').RungDevice} Device */

/** @type {Device[]} */
let others = [];
let hasAccounts = false; // a server without accounts cannot log out other devices

/** Fetches the user's other devices. */
export async function loadDevices() {
  const [{ devices: all = [] }, { accounts }] = await Promise.all([model.client.pushes(), fetchLoginOptions()]);
  hasAccounts = Boolean(accounts);
  others = all.filter(({ device }) => device !== model.client.connection.device);
}

/** @param {Device} one */
function deviceRow({ device, platform = 'none', registeredMs = 0 }) {
  const name = t.platforms[platform];
  const run = () => report(model, accountRequest('account.logout', { device }).then(loadDevices));
  const text = `${name}: ${t.logOutLoses}`;
  const ask = () => openConfirm(model, { title: t.logOutDeviceAsk, text, action: t.logOut, isDanger: true }, run);
  return html`<li class="setting">${icon(platform === 'web' ? 'monitor' : 'smartphone')}
    ${caption(name, t.registered(formatMoment(registeredMs)))}${hasAccounts ? action(t.logOut, ask, true) : nothing}</li>`;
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
