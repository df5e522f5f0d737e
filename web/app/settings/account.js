// Settings > Account, for users who logged in with a password: changing it, and deleting the account.
import { withEncryption } from '../encryption/start.js';
import { mustSaveKey } from '../encryption/unsaved_key.js';
import { PASSWORD_MIN } from '../form.js';
import { errorMessage } from '../../client/view/format.js';
import { html } from '../lit.js';
import { changePassword, deleteAccount } from '../login.js';
import { model } from '../model.js';
import { openMenu } from '../popup.js';
import { openPasswordPrompt } from '../popup_views.js';
import { tabStorage } from '../storage.js';
import { t } from '../../client/view/texts.js';
import { action, caption } from './controls.js';
import { NEW_PASSWORD } from './start.js';

const WRONG = /** @type {Record<string, string>} */ ({ denied: t.wrongPassword, rate_limited: t.tooManyTries });

/** @param {Promise<void>} done */
const inWords = (done) =>
  done.catch((error) => {
    throw new Error(WRONG[error.name] ?? errorMessage(error));
  });

/** @param {Element} at */
const askNewPassword = (at) =>
  openPasswordPrompt(
    model,
    { at, title: t.newPassword },
    [
      { id: 'old-password', label: t.oldPassword },
      { id: 'new-password', label: t.theNewOne, isNew: true },
    ],
    {
      action: t.changeIt,
      run: async ([before, fresh]) => {
        if (new TextEncoder().encode(fresh).length < PASSWORD_MIN) throw new Error(t.shortPassword(PASSWORD_MIN));
        await inWords(changePassword(before, fresh));
        tabStorage.setItem(NEW_PASSWORD, 'yes');
      },
    },
  );

/**
 * Until its upgrade is finalized, and it lists `devices`, a server removes every device at a password change. This one
 * then forgets the recovery key.
 * @param {Element} at
 */
async function startPasswordChange(at) {
  const keepsKeys = model.client.connection.server?.features?.includes('devices');
  if (keepsKeys || !(await mustSaveKey(model))) return askNewPassword(at);
  openMenu(model, { at, title: t.keyUnsaved }, [
    { label: t.showKey, run: () => withEncryption(model, (ui) => ui.recovery.show()) },
    { label: t.changePassword, run: () => askNewPassword(at), isDanger: true },
  ]);
}

/** @param {Element} at */
const askDelete = (at) =>
  openPasswordPrompt(model, { at, title: t.deleteAccountAsk }, [{ id: 'old-password', label: t.yourPassword }], {
    action: t.deleteForEver,
    isDanger: true,
    run: ([password]) => inWords(deleteAccount(password)),
  });

export const account = () => html`<div class="setting">${caption(t.userName, model.me)}</div>
  <div class="buttons">${action(t.changePassword, startPasswordChange)}${action(t.deleteAccount, askDelete, true)}</div>`;
