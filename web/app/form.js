// The login and sign-up form. It accepts a token, and also a username and password if the server has accounts enabled.
// With edge.login_url, it has a button for single sign-on.
import { fetchLoginOptions, request } from './accounts.js';
import { showBadge } from './alerts/badge.js';
import { html, nothing, render } from './lit.js';
import { url } from './login_storage.js';
import { signOn } from './sign_on.js';
import { learnUser, userOf } from './token_user.js';
import { model } from './model.js';
import { USER_ID } from '../client/view/names.js';
import { limitTo } from './text.js';
import { t } from '../client/view/texts.js';
import { errorMessage } from '../client/view/format.js';

/** @typedef {import('./login.js').Login} Login */
/** @typedef {import('./accounts.js').ApiError} Refusal */

const OPTIONS_RETRY_MS = 5000;
export const PASSWORD_MIN = 8;
const ACCOUNTS_SETTING = '    accounts = on';

let problem = '';
let isBusy = false;
let isNew = false; // the form is in sign-up mode
/** @type {boolean | undefined} The server has passwords. Undefined if it has not responded. */
let accounts;
let signUp = false; // the server allows sign-up
let loginUrl = '';
/** @type {unknown} */
let invitation = nothing;
let start = (/** @type {Login} */ _) => {};

/** @param {{problem?: string, isBusy?: boolean, isNew?: boolean}} change */
function set(change) {
  problem = change.problem ?? problem;
  isBusy = change.isBusy ?? isBusy;
  isNew = change.isNew ?? isNew;
  draw();
}

/**
 * @param {number} seconds
 * @param {Refusal} why
 */
const showRetry = (seconds, { name }) =>
  set({ problem: name === 'rate_limited' ? t.waitsName(seconds) : t.waitsMany(seconds) });

/**
 * Validates the format of the credentials.
 * @param {string} user
 * @param {string} password
 * @returns {string} An error message, or '' if they are well-formed.
 */
function validate(user, password) {
  if (!USER_ID.test(user)) return t.wrongUser;
  return new TextEncoder().encode(password).length < PASSWORD_MIN ? t.shortPassword(PASSWORD_MIN) : '';
}

/** @param {Event} e */
async function submitPassword(e) {
  e.preventDefault();
  if (isBusy) return;
  const user = model.dom.byId('user').value.trim();
  const password = model.dom.byId('password').value;
  const name = model.dom.byId('name')?.value.trim() || undefined;
  set({ problem: validate(user, password) });
  if (problem) return model.dom.byId(USER_ID.test(user) ? 'password' : 'user').focus();
  set({ isBusy: true });
  try {
    const account = await request(
      isNew ? 'account.create' : 'account.login',
      { user, password, name },
      { waits: showRetry },
    );
    start({ user: account.user, token: account.token, hasPassword: true });
  } catch (error) {
    const refusal = /** @type {Refusal} */ (error);
    const kind = refusal.name;
    set({
      isBusy: false,
      problem: /** @type {Record<string, string>} */ (t.loginProblems)[kind] ?? errorMessage(refusal),
    });
    model.dom.byId(kind === 'conflict' ? 'user' : 'password').focus();
  }
}

/** @param {Event} e */
async function submitToken(e) {
  e.preventDefault();
  if (isBusy) return;
  const token = model.dom.byId('token').value.trim();
  isBusy = true;
  const refusal = await learnUser(url, token).then(() => t.notToken, errorMessage);
  const user = userOf(url, token);
  if (user) start({ user, token });
  else set({ isBusy: false, problem: refusal });
}

// ---- view ----

// A token is a single line, so the Enter key submits the form instead of starting a new line.
const tokenField = () => html`<label for="token">${t.yourToken}</label>
  <textarea id="token" name="token" rows="4" required spellcheck="false" autocomplete="off" autocapitalize="none"
    placeholder=${t.pasteToken} @keydown=${(/** @type {KeyboardEvent} */ e) => e.key === 'Enter' && submitToken(e)}></textarea>`;

const errorText = () => html`<p id="login-error" class="problem" role="alert">${problem}</p>`;

const tokenDetails = () =>
  html`<details><summary>${t.withToken}</summary><form id="token-form" @submit=${submitToken}>${tokenField()}<button type="submit">${t.logIn}</button></form></details>`;

const signOnButton = () =>
  html`<button id="sign-on" type="button" @click=${() => signOn(loginUrl)}>${t.withSignOn}</button>`;

// The `autocomplete` attributes tell password managers what to fill in and what to save.
const passwordForm = () => html`<form id="login-form" novalidate @submit=${submitPassword}>
    <h1>parley</h1>
    ${loginUrl ? signOnButton() : nothing}
    <label for="user">${t.userName}</label>
    <input id="user" name="username" autocomplete="username" autocapitalize="none" autocorrect="off" spellcheck="false" maxlength="255" aria-describedby="login-error">
    ${isNew ? html`<label for="name">${t.othersCall}</label><input id="name" name="name" autocomplete="name" @input=${limitTo(64)}>` : nothing}
    <label for="password">${t.password}</label>
    <input id="password" name="password" type="password" autocomplete=${isNew ? 'new-password' : 'current-password'} maxlength="1024" aria-describedby="login-error">
    ${errorText()}
    <button type="submit" aria-disabled=${isBusy}>${isNew ? t.signUp : t.logIn}</button>
    ${signUp ? html`<button id="other-way" class="plain" type="button" @click=${() => set({ isNew: !isNew, problem: '' })}>${isNew ? t.haveAccount : t.createAccount}</button>` : nothing}
  </form>
  ${tokenDetails()}`;

const signOnForm = () =>
  html`<form id="login-form"><h1>parley</h1>${errorText()}${signOnButton()}</form>${tokenDetails()}`;

const passwordHint = () =>
  html`<div id="passwords-off" class="passwords-off"><p>${t.passwordsOff}</p><pre dir="ltr">${ACCOUNTS_SETTING}</pre></div>`;

const tokenForm = () =>
  html`<form id="login-form" @submit=${submitToken}><h1>parley</h1>${tokenField()}${errorText()}<button type="submit">${t.logIn}</button></form>${accounts === false ? passwordHint() : nothing}`;

function draw() {
  showBadge(0);
  render(nothing, model.dom.byId('root'));
  const withoutPassword = loginUrl ? signOnForm : tokenForm;
  render(html`<div>${invitation}${accounts ? passwordForm() : withoutPassword()}</div>`, model.dom.byId('login'));
  model.dom.byId('login').hidden = false;
}

async function showInvitation() {
  const { hash } = location;
  const isCurrent = () => hash === location.hash && !model.dom.byId('login').hidden;
  if (!isCurrent()) return;
  const preview = /[#&]invite=/.test(hash) ? await import('./channels/invite_preview.js').catch(() => {}) : undefined;
  const card = (await preview?.invitePreview(model)) ?? nothing;
  if (!isCurrent()) return;
  invitation = card;
  draw();
}

/** Hides the form after login. */
export function hideForm() {
  render(errorText(), model.dom.byId('login'));
  model.dom.byId('login').hidden = true;
}

/**
 * Shows the form.
 * @param {(login: Login) => void} then Called after a successful login.
 * @param {{problem?: string, user?: string, renews?: boolean}} [options] `user` prefills the username. `renews` starts
 *   single sign-on, if the server has it.
 */
export async function showForm(then, options = {}) {
  start = then;
  ({ accounts, signUp, loginUrl } = await fetchLoginOptions());
  set({ problem: options.problem ?? '', isBusy: false, isNew: false });
  showInvitation();
  retryOptions();
  addEventListener('hashchange', showInvitation);
  if (accounts && options.user) model.dom.byId('user').value = options.user;
  const field = !accounts ? 'token' : options.user ? 'password' : 'user';
  model.dom.byId(loginUrl ? 'sign-on' : field).focus();
  if (loginUrl && options.renews) signOn(loginUrl);
}

/** Until the server responds, the form accepts only a token. It stays that way once the user has entered one. */
async function retryOptions() {
  while (accounts === undefined) {
    await new Promise((done) => setTimeout(done, OPTIONS_RETRY_MS));
    const options = await fetchLoginOptions();
    if (model.dom.byId('login').hidden || model.dom.byId('token')?.value !== '') return;
    ({ accounts, signUp, loginUrl } = options);
    draw();
    showInvitation();
  }
}
