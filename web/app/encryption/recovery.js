// The recovery key: saving it, unlocking this browser with it, and replacing it through a reset.
import { errorMessage } from '../../client/view/format.js';
import { html } from '../lit.js';
import { copy } from '../menus.js';
import { browserStorage } from '../storage.js';
import { showToast } from '../text.js';
import { t } from '../../client/view/texts.js';
import { button, keyText, openForm } from './dialog.js';
import { savedKeyName, storedKeyOf } from './unsaved_key.js';

/** @param {string} name @param {string} text */
function download(name, text) {
  // Not a data: URL, which would leave the key in the browser's download history.
  const href = URL.createObjectURL(new Blob([text], { type: 'text/plain' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
}

export class Recovery {
  /** The recovery key, if this browser generated it. */
  key = '';
  /** The user's public identity, once this browser is unlocked. */
  identity = '';
  #model;
  #keys;
  #savedName;

  /** @param {import('../view_model.js').Model} model */
  constructor(model) {
    this.#model = model;
    this.#keys = model.client.encryption;
    this.#savedName = savedKeyName(model.owner);
    const refresh = () => model.keepLoading('recovery', () => this.refresh());
    model.listen('encryption', refresh);
    model.listen('connection', ({ live }) => live && refresh());
    addEventListener('storage', ({ key }) => key === this.#savedName && refresh(), { signal: model.signal });
    refresh();
  }

  async refresh() {
    this.#model.changed();
    if (this.#keys.state === 'loading') return; // the key stays known while the storage has failed
    const [key = '', own] =
      this.#keys.state === 'ready'
        ? await Promise.all([this.#keys.recoveryKey(), this.#keys.identity(this.#model.me)])
        : [];
    Object.assign(this, { key, identity: own?.identity ?? '' });
    this.#model.changed();
  }

  /** True if this browser may have the only copy of the recovery key. */
  get isUnsaved() {
    const saved = browserStorage.getItem(this.#savedName);
    return this.key ? saved !== this.identity : this.#isUnreadable && saved === null;
  }
  get #isUnreadable() {
    return Boolean(this.#model.client.connection.storageError);
  }

  /** Forgets the key on logout. */
  forget() {
    this.key = '';
    browserStorage.removeItem(this.#savedName);
  }

  /** Returns what the user must do or know about this browser. @returns {import('./ui.js').Notice | undefined} */
  notice() {
    const { state, error } = this.#keys;
    if (!isSecureContext) return { text: t.encryptionNeedsHttps };
    if (!this.#keys.enabled) return { text: t.encryptionUnavailable };
    if (state === 'locked') return { text: t.lockedNotice, action: t.unlock, run: () => this.unlock() };
    if (this.key && this.isUnsaved) return { text: t.saveKeyNotice, action: t.showKey, run: () => this.show() };
    return error && error.name !== 'offline' ? { text: t.encryptionFailed(errorMessage(error)) } : undefined;
  }

  async show() {
    await this.refresh(); // another tab may have replaced the key
    const { key, identity } = (await storedKeyOf(this.#model.client)) ?? this; // the library may not be ready
    if (!key && this.#isUnreadable) showToast(this.#model, t.storageFailed);
    if (!key) return;
    const content = html`${keyText(key)}<div>${button(this.#model, t.copyKey, () => copy(this.#model, key))}
      ${button(this.#model, t.downloadKey, () => download('parley-recovery-key.txt', `${key}\n`))}</div>`;
    openForm(this.#model, { title: t.recoveryKey, text: t.saveKeyHelp, content, action: t.savedKey }, () =>
      browserStorage.setItem(this.#savedName, identity),
    );
  }

  unlock() {
    const lost = html`<div>${button(this.#model, t.resetAsk, () => this.reset())}</div>`;
    if (!this.#keys.recovery) {
      const question = { title: t.unlockTitle, text: t.approval.help, content: lost, action: t.approval.request };
      return openForm(this.#model, question, () =>
        this.#keys.requestApproval().then(() => showToast(this.#model, t.approval.waiting)),
      );
    }
    const content = html`<input name="key" dir="ltr" aria-label=${t.recoveryKey} placeholder=${t.recoveryKey} required
      autocomplete="off" autocapitalize="none" autocorrect="off" spellcheck="false">${lost}`;
    openForm(this.#model, { title: t.unlockTitle, text: t.unlockHelp, content, action: t.unlock }, (values) =>
      this.#keys.unlock(String(values.get('key')).trim()),
    );
  }

  reset() {
    const text = `${t.resetEffect} ${this.#keys.state === 'ready' ? t.resetKeeps : t.resetLoses}`;
    openForm(this.#model, { title: t.resetTitle, text, action: t.resetNow, isDanger: true }, async () => {
      await this.#keys.reset();
      await this.show();
    });
  }
}
