// The sidebar header, with the button that opens the settings and a short menu: status, contacts and logout.
import { connectionState } from '../connection.js';
import { withEncryption } from '../encryption/start.js';
import { mustSaveKey } from '../encryption/unsaved_key.js';
import { countUnsent } from '../media/files.js';
import { unsentText, formatMoment } from '../../client/view/format.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { logOut } from '../login.js';
import { model } from '../model.js';
import { openKeyList } from '../navigation/keys.js';
import { stopNotifying } from '../notify.js';
import { openMenu } from '../popup.js';
import { openList, openPrompt } from '../popup_views.js';
import { hasStorage } from '../storage.js';
import { avatar, showError } from '../text.js';
import { t } from '../../client/view/texts.js';
import { notificationOffer } from './offer.js';
import { openSettings } from './start.js';
import { messageUser } from '../people/direct_chat.js';

/** @typedef {import('../types.js').Task} Task */
/** @typedef {import('../../client/index.js').Status} Status */

const STATUS_MAX = 100;
const MINUTE_MS = 60000;

const nameOf = (/** @type {string} */ user) => model.names.of(user);

// ---- status ----

/**
 * Returns the current status. The server sends no event when a status expires, so expiry is checked here.
 * @returns {Required<Status>}
 */
export function statusNow() {
  const { show = 'auto', text = '', untilMs = 0 } = model.client.me.status;
  return untilMs && untilMs <= Date.now() ? { show: 'auto', text: '', untilMs: 0 } : { show, text, untilMs };
}
/** @param {Status} change */
const setStatus = (change) => model.client.setStatus(change).catch((error) => showError(model, error));

/** @param {Element} at */
export function openStatus(at) {
  const { show, text, untilMs } = statusNow();
  const shows = Object.entries(t.shows).map(([value, label]) => ({
    label,
    isOn: value === show,
    run: () => setStatus({ show: /** @type {Status['show']} */ (value) }),
  }));
  const ask = () =>
    openPrompt(
      model,
      { at, title: t.besideName },
      { label: t.text, action: t.save, max: STATUS_MAX, value: text },
      (words) => setStatus({ text: words.trim() }),
    );
  const ends = Object.entries(t.ends).map(([minutes, label]) => ({
    label,
    run: () => setStatus({ untilMs: Date.now() + Number(minutes) * MINUTE_MS }),
  }));
  const isSet = show !== 'auto' || text;
  openMenu(model, { at, title: t.yourStatus }, [
    ...shows,
    { label: text ? t.textIs(text) : t.textAsk, run: ask },
    isSet && {
      label: untilMs ? t.endsAt(formatMoment(untilMs)) : t.endsAsk,
      run: () =>
        openMenu(model, { at, title: t.statusEnds }, [
          ...ends,
          { label: t.never, run: () => setStatus({ untilMs: 0 }) },
        ]),
    },
    isSet && { label: t.clearStatus, run: () => setStatus({ show: 'auto', text: '', untilMs: 0 }) },
  ]);
}

// ---- menu ----

/** @param {Element} at */
function openContacts(at) {
  const users = Object.keys(model.client.me.contacts)
    .filter((user) => model.canMessage(user))
    .sort((a, b) => nameOf(a).localeCompare(nameOf(b)));
  if (users.length === 0) openList(model, { at, title: t.contacts }, [t.noContacts]);
  else
    openMenu(
      model,
      { at, title: t.contacts },
      users.map((user) => ({ label: model.names.labelOf(user), user, run: () => messageUser(model, user) })),
    );
}

/**
 * Logs out. That erases all local data, so it asks for confirmation if there are unsent messages or an unsaved
 * recovery key.
 * @param {Element} at
 * @param {Task} how
 */
export async function leave(at, how = logOut) {
  const isUnsaved = await mustSaveKey(model);
  const unsent = countUnsent(model);
  const run = async () => {
    await stopNotifying().catch(() => {});
    await how().catch((error) => showError(model, error));
  };
  const title = [unsent > 0 && unsentText(unsent), isUnsaved && t.keyUnsaved].filter(Boolean).join(' ');
  if (!title) return run();
  openMenu(model, { at, title }, [
    isUnsaved && { label: t.showKey, run: () => withEncryption(model, (ui) => ui.recovery.show()) },
    { label: t.logOutAnyway, run, isDanger: true },
  ]);
}

/** @param {Element} at */
const openProfileMenu = (at) =>
  openMenu(model, { at }, [
    { label: t.yourStatusAsk, icon: 'smile', run: () => openStatus(at) },
    { label: t.contacts, icon: 'users', run: () => openContacts(at) },
    {
      label: t.readAll,
      icon: 'check-check',
      run: () => model.client.readAll().catch((error) => showError(model, error)),
    },
    matchMedia('(any-pointer: fine)').matches && { label: t.keyList.title, icon: 'keyboard', run: openKeyList },
    { label: t.logOut, icon: 'log-out', run: () => leave(at) },
  ]);

/** Renders the sidebar header. */
export function profileHeader() {
  const { show, text } = statusNow();
  const state = connectionState(model);
  const shown = show === 'auto' ? 'online' : show;
  const isTold = state === 'online' && (show !== 'auto' || text !== '');
  const name = nameOf(model.me);
  return html`<header class="bar">
    ${avatar(model, { id: model.me, name, state: state === 'online' ? shown : '' })}
    <div class="who"><h2 id="me" dir="auto" title=${model.me}>${name}</h2><span id="state" class="state ${state === 'online' ? '' : 'off'} ${model.wasOffline ? 'said' : ''}"
      ?hidden=${isTold}>${t.states[state]}</span><span id="my-status" class="state" ?hidden=${!isTold}>${isTold ? [t.states[shown], text].filter(Boolean).join(': ') : ''}</span></div>
    <button id="my-settings" class="quiet" type="button" title=${t.settings} aria-label=${t.settings} aria-haspopup="dialog" @click=${() => openSettings()}>${icon('settings')}</button>
    <button id="my-menu" class="quiet" type="button" title=${t.options} aria-label=${t.yourOptions} aria-haspopup="menu"
      @click=${(/** @type {Event} */ e) => openProfileMenu(/** @type {Element} */ (e.currentTarget))}>${icon('ellipsis-vertical')}</button>
  </header>${notificationOffer()}${hasStorage ? nothing : html`<p id="not-kept" class="lost" role="status">${t.nothingKept}</p>`}`;
}
