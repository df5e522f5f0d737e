// The sidebar header and the profile menu: name, photo, status, privacy, contacts, notifications, account and logout.
import { askNewChannel } from '../channels/settings.js';
import { connectionState } from '../connection.js';
import { chooseOwnAvatar, removeOwnAvatar } from '../avatars.js';
import { countUnsent } from '../media/files.js';
import { PASSWORD_MIN } from '../form.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { changePassword, deleteAccount, hasPassword, logOut, logOutEverywhere } from '../login.js';
import { model } from '../model.js';
import { sanitizeName } from '../names.js';
import { notificationsEnabled, offersNotifications, stopNotifying, setNotifications } from '../notify.js';
import { messageUser } from '../people.js';
import { openList, openMenu, openPasswordPrompt, openPrompt } from '../popup.js';
import { hasStorage } from '../storage.js';
import { avatar, showError } from '../text.js';
import { t } from '../texts.js';
import { errorMessage, unsentText, formatTimestamp } from '../format.js';

/** @typedef {import('../types.js').Task} Task */
/** @typedef {import('../../client/index.js').Shown} Shown */
/** @typedef {import('../../client/index.js').Status} Status */

const NAME_MAX = 64;
const STATUS_MAX = 100;
// Maximum length of the input that lists the exceptions to a privacy setting; enough for 100 user IDs.
const EXCEPT_MAX = 25600;
const MINUTE_MS = 60000;

const nameOf = (/** @type {string} */ user) => model.names.of(user);

// ---- status ----

/**
 * Returns the current status. The server sends no event when a status expires, so expiry is checked here.
 * @returns {Required<Status>}
 */
function statusNow() {
  const { show = 'auto', text = '', untilMs = 0 } = model.client.me.status;
  return untilMs && untilMs <= Date.now() ? { show: 'auto', text: '', untilMs: 0 } : { show, text, untilMs };
}
/** @param {Status} change */
const setStatus = (change) => model.client.setStatus({ ...statusNow(), ...change }).catch(showError);

/** @param {Element} at */
function openStatus(at) {
  const { show, text, untilMs } = statusNow();
  const shows = Object.entries(t.shows).map(([value, label]) => ({
    label,
    isOn: value === show,
    run: () => setStatus({ show: /** @type {Status['show']} */ (value) }),
  }));
  const ask = () =>
    openPrompt({ at, title: t.besideName }, { label: t.text, action: t.save, max: STATUS_MAX, value: text }, (words) =>
      setStatus({ text: words.trim() }),
    );
  const ends = Object.entries(t.ends).map(([minutes, label]) => ({
    label,
    run: () => setStatus({ untilMs: Date.now() + Number(minutes) * MINUTE_MS }),
  }));
  const isSet = show !== 'auto' || text;
  openMenu({ at, title: t.yourStatus }, [
    ...shows,
    { label: text ? t.textIs(text) : t.textAsk, run: ask },
    isSet && {
      label: untilMs ? t.endsAt(formatTimestamp(untilMs)) : t.endsAsk,
      run: () =>
        openMenu({ at, title: t.statusEnds }, [...ends, { label: t.never, run: () => setStatus({ untilMs: 0 }) }]),
    },
    isSet && { label: t.clearStatus, run: () => setStatus({ show: 'auto', text: '', untilMs: 0 }) },
  ]);
}

// ---- presence visibility ----

/**
 * @param {keyof typeof t.know} what
 * @returns {Required<Shown>}
 */
const visibilityOf = (what) => ({ to: 'known', except: [], ...model.client.me.audience[what] });
/**
 * @param {keyof typeof t.know} what
 * @param {Shown} change
 */
function saveVisibility(what, change) {
  const all = { online: visibilityOf('online'), lastSeen: visibilityOf('lastSeen') };
  Object.assign(all[what], change);
  model.client.setAudience(all).catch(showError);
}

/**
 * @param {keyof typeof t.know} what
 * @param {Element} at
 */
function openVisibility(what, at) {
  const { to, except } = visibilityOf(what);
  // A user ID can contain a comma, so split at commas only if the word is not a known ID.
  const idsIn = (/** @type {string} */ word) =>
    except.includes(word) || model.names.isKnown(word) ? word : word.split(',');
  const save = (/** @type {string} */ text) =>
    saveVisibility(what, { except: text.split(/\s+/).flatMap(idsIn).filter(Boolean) });
  const question = { label: t.theirIds, action: t.save, max: EXCEPT_MAX, value: except.join(' '), isId: true };
  openMenu({ at, title: t.mayKnow(t.know[what]) }, [
    ...Object.entries(t.knownTo).map(([circle, label]) => ({
      label,
      isOn: circle === to,
      run: () => saveVisibility(what, { to: /** @type {Shown['to']} */ (circle) }),
    })),
    {
      label: except.length > 0 ? t.except(except.map(nameOf)) : t.exceptAsk,
      run: () => openPrompt({ at, title: t.allExcept }, question, save),
    },
  ]);
}

/** @param {Element} at */
const openAudience = (at) =>
  openMenu({ at, title: t.whoMayKnow }, [
    { label: t.knowAsk(t.know.online), run: () => openVisibility('online', at) },
    { label: t.knowAsk(t.know.lastSeen), run: () => openVisibility('lastSeen', at) },
  ]);

// ---- contacts and blocked users ----

/** @param {Element} at */
function openContacts(at) {
  const users = Object.keys(model.client.me.contacts).sort((a, b) => nameOf(a).localeCompare(nameOf(b)));
  if (users.length === 0) openList({ at, title: t.contacts }, [t.noContacts]);
  else
    openMenu(
      { at, title: t.contacts },
      users.map((user) => ({ label: nameOf(user), user, run: () => messageUser(user) })),
    );
}

/** @param {Element} at */
function openBlocked(at) {
  const { client } = model;
  if (client.me.blocked.length === 0) openList({ at, title: t.blockedPeople }, [t.nobody]);
  else
    openMenu(
      { at, title: t.unblock },
      client.me.blocked.map((user) => ({ label: nameOf(user), run: () => client.block(user, false).catch(showError) })),
    );
}

// ---- settings ----

/** @param {import('../../client/index.js').Settings} change */
function saveSetting(change) {
  const { hideRead = false, requests = false } = model.client.me.settings;
  model.client.saveSettings({ hideRead, requests, ...change }).catch(showError);
}

/** @param {Element} at */
function askName(at) {
  const save = async (/** @type {string} */ name) => {
    await model.client.setName(name);
    model.names.learn(model.me, name);
    model.changed();
  };
  openPrompt(
    { at, title: t.yourName },
    { label: t.name, action: t.save, max: NAME_MAX, value: nameOf(model.me) },
    (name) => sanitizeName(name) && save(sanitizeName(name)).catch(showError),
  );
}

/** @param {Element} at */
function openAvatarMenu(at) {
  if (!model.names.avatarUrl(model.me)) return void chooseOwnAvatar().catch(showError);
  openMenu({ at, title: t.picture }, [
    { label: t.choosePicture, run: () => chooseOwnAvatar().catch(showError) },
    { label: t.removePicture, run: () => removeOwnAvatar().catch(showError), isDanger: true },
  ]);
}

/**
 * Logs out. That erases all local data, so it asks for confirmation if there are unsent messages.
 * @param {Element} at
 * @param {Task} how
 */
function leave(at, how = logOut) {
  const unsent = countUnsent();
  const run = async () => {
    await stopNotifying().catch(() => {});
    await how().catch(showError);
  };
  if (unsent === 0) return run();
  openMenu({ at, title: unsentText(unsent) }, [{ label: t.logOutAnyway, run, isDanger: true }]);
}

// ---- password accounts ----

const WRONG = /** @type {Record<string, string>} */ ({ denied: t.wrongPassword, rate_limited: t.tooManyTries });

/** @param {Promise<void>} done */
const inWords = (done) =>
  done.catch((error) => {
    throw new Error(WRONG[error.name] ?? errorMessage(error));
  });

/** @param {Element} at */
function openAccount(at) {
  const old = { id: 'old-password', label: t.yourPassword };
  const change = () =>
    openPasswordPrompt(
      { at, title: t.newPassword },
      [
        { ...old, label: t.oldPassword },
        { id: 'new-password', label: t.theNewOne, isNew: true },
      ],
      {
        action: t.changeIt,
        run: async ([before, fresh]) => {
          if (new TextEncoder().encode(fresh).length < PASSWORD_MIN) throw new Error(t.shortPassword(PASSWORD_MIN));
          await inWords(changePassword(before, fresh));
        },
      },
    );
  const end = () =>
    openPasswordPrompt({ at, title: t.deleteAccountAsk }, [old], {
      action: t.deleteForEver,
      isDanger: true,
      run: ([password]) => inWords(deleteAccount(password)),
    });
  openMenu({ at, title: t.accountOf(model.me) }, [
    { label: t.changePassword, run: change },
    { label: t.logOutEverywhere, run: () => leave(at, logOutEverywhere) },
    { label: t.deleteAccount, run: end, isDanger: true },
  ]);
}

/** @param {Element} at */
function openProfileMenu(at) {
  const { hideRead = false, requests = false } = model.client.me.settings;
  const turn = () =>
    setNotifications(!notificationsEnabled()).catch((error) =>
      openList({ at, title: t.noNotifications }, [errorMessage(error)]),
    );
  openMenu({ at }, [
    { label: t.yourStatusAsk, run: () => openStatus(at) },
    { label: t.yourNameAsk, run: () => askName(at) },
    { label: t.yourPicture, run: () => openAvatarMenu(at) },
    { label: t.newChannel, run: () => askNewChannel(at) },
    { label: t.contacts, run: () => openContacts(at) },
    { label: t.readAll, run: () => model.client.readAll().catch(showError) },
    offersNotifications() && { label: t.notifyHere, isOn: notificationsEnabled(), run: turn },
    { label: t.whoMayKnowAsk, run: () => openAudience(at) },
    { label: t.othersSeeRead, isOn: !hideRead, run: () => saveSetting({ hideRead: !hideRead }) },
    { label: t.strangersAsk, isOn: requests, run: () => saveSetting({ requests: !requests }) },
    { label: t.blockedPeople, run: () => openBlocked(at) },
    hasPassword() && { label: t.account, run: () => openAccount(at) },
    { label: t.logOut, run: () => leave(at) },
  ]);
}

/** Renders the sidebar header. */
export function profileHeader() {
  const { show, text } = statusNow();
  const state = connectionState();
  const shown = show === 'auto' ? 'online' : show;
  const isTold = state === 'online' && (show !== 'auto' || text !== '');
  const name = nameOf(model.me);
  return html`<header class="bar">
    ${avatar({ id: model.me, name, state: state === 'online' ? shown : '' })}
    <div class="who"><h2 id="me" dir="auto" title=${model.me}>${name}</h2><span id="state" class="state ${state === 'online' ? '' : 'off'} ${model.wasOffline ? 'said' : ''}"
      ?hidden=${isTold}>${t.states[state]}</span><span id="my-status" class="state" ?hidden=${!isTold}>${isTold ? [t.states[shown], text].filter(Boolean).join(': ') : ''}</span></div>
    <button id="my-menu" class="quiet" type="button" title=${t.options} aria-label=${t.yourOptions} aria-haspopup="menu"
      @click=${(/** @type {Event} */ e) => openProfileMenu(/** @type {Element} */ (e.currentTarget))}>${icon('ellipsis-vertical')}</button>
  </header>${hasStorage ? nothing : html`<p id="not-kept" class="lost" role="status">${t.nothingKept}</p>`}`;
}
