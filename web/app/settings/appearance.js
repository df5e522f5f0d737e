// Settings > Theme and Settings > Language. Both are stored in this browser. boot.js applies the theme, and texts.js
// selects the language.
import { html } from '../lit.js';
import { model } from '../model.js';
import { browserStorage, hasStorage, tabStorage } from '../storage.js';
import { LANGUAGES, selectLanguage, language as current, t } from '../../client/view/texts.js';
import { radios, savePushSettings } from './controls.js';
import { REOPEN } from './start.js';

// A language change reloads the app. The reload waits at most this long for the server to store the new language for
// push notifications.
const SAVE_MS = 500;

/**
 * @param {string} key
 * @param {string} value 'auto' removes the stored choice.
 */
const store = (key, value) => (value === 'auto' ? browserStorage.removeItem(key) : browserStorage.setItem(key, value));

/** @param {string} value */
function chooseTheme(value) {
  store('theme', value);
  // The browser sends the `storage` event only to other tabs, so dispatch it in this tab too.
  dispatchEvent(new StorageEvent('storage', { key: 'theme', newValue: value }));
  model.changed();
}

export const theme = () =>
  radios(
    { name: 'theme', legend: t.themeHelp, choices: t.themes, value: browserStorage.getItem('theme') ?? 'auto' },
    chooseTheme,
  );

/**
 * Reloads the app if the language changes, because modules read their strings when they load.
 * @param {string} value
 */
async function chooseLanguage(value) {
  store('language', value);
  if (selectLanguage([value, ...navigator.languages]) === current) return model.changed();
  const saved = savePushSettings(model, { locale: value === 'auto' ? navigator.language : value }).catch(() => {});
  await Promise.race([saved, new Promise((done) => setTimeout(done, SAVE_MS))]);
  tabStorage.setItem(REOPEN, 'language');
  location.reload();
}

const nativeName = (/** @type {string} */ tag) => new Intl.DisplayNames(tag, { type: 'language' }).of(tag);

export function language() {
  if (!hasStorage) return html`<p class="help">${t.languageNeedsStorage}</p>`;
  const names = LANGUAGES.map((tag) => [tag, html`<bdi lang=${tag}>${nativeName(tag)}</bdi>`]);
  const choices = { auto: t.browserLanguage, ...Object.fromEntries(names) };
  const value = browserStorage.getItem('language') ?? 'auto';
  return radios({ name: 'language', legend: t.languageHelp, choices, value }, chooseLanguage);
}
