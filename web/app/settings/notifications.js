// Settings > Notifications: this device, the sound, message previews and quiet hours.
import { isSoundOn, setSound } from '../alerts/sound.js';
import { html, nothing } from '../lit.js';
import { model } from '../model.js';
import { hasWebPush, notificationsEnabled, offersNotifications } from '../notify.js';
import { t } from '../../client/view/texts.js';
import { pushSettings, report, savePushSettings, toggle } from './controls.js';
import { dailyPeriods, dailyTimes } from './daily.js';
import { chooseNotifications } from './offer.js';

const NIGHT = { from: '22:00', to: '07:00' };

/** @param {import('../../client/index.js').QuietHours[]} quiet */
const saveQuiet = (quiet) => savePushSettings(model, { quiet, zone: Intl.DateTimeFormat().resolvedOptions().timeZone });

/** @param {SubmitEvent} e */
function submitTimes(e) {
  e.preventDefault();
  const form = new FormData(/** @type {HTMLFormElement} */ (e.target));
  const [from, to] = [String(form.get('from')), String(form.get('to'))];
  report(model, from === to ? Promise.reject(new Error(t.sameTimes)) : saveQuiet(dailyPeriods({ from, to })), t.saved);
}

/** @param {import('./daily.js').Times} times */
const timesForm = ({ from, to }) => html`<form class="times" @submit=${submitTimes}>
  <label>${t.quietFrom}<input type="time" name="from" value=${from} required></label>
  <label>${t.quietTo}<input type="time" name="to" value=${to} required></label>
  <button type="submit">${t.save}</button></form>`;

export function notifications() {
  const { previews = false, previewChoice, quiet = [] } = pushSettings(model);
  const byDefault = previewChoice === 'default' && Boolean(model.client.connection.server?.defaultPreviews);
  const times = dailyTimes(quiet);
  const isDisabled = !offersNotifications();
  const here = {
    label: t.notifyHere,
    help: isDisabled ? t.cannotNotify : '',
    isOn: notificationsEnabled(),
    isDisabled,
  };
  const preview = { label: t.previews, help: t.previewsHelp, isOn: previews || byDefault };
  const hours = { label: t.quietHours, help: quiet.length > 0 && !times ? t.quietCustom : t.quietHelp };
  return html`${toggle(model, here, chooseNotifications)}
    ${toggle(model, { label: t.messageSound, isOn: isSoundOn() }, setSound)}
    ${hasWebPush() ? toggle(model, preview, (on) => savePushSettings(model, { previews: on, previewChoice: previewChoice && 'off' })) : nothing}
    ${toggle(model, { ...hours, isOn: quiet.length > 0 }, (on) => saveQuiet(on ? dailyPeriods(NIGHT) : []))}
    ${times ? timesForm(times) : nothing}`;
}
