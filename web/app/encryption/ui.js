// The user interface of end-to-end encryption. The SDK holds all keys; these modules only display and ask.
import { isUserBusy } from '../focus.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { createAndOpen, openChat } from '../open.js';
import { openConfirm } from '../popup.js';
import { showError } from '../text.js';
import { encryptQuestion } from '../../client/view/encrypt_question.js';
import { t } from '../../client/view/texts.js';
import { showApproval } from './approval.js';
import { button } from './dialog.js';
import { DecryptedFiles } from './files.js';
import { Identities } from './identities.js';
import { Recovery } from './recovery.js';
import { EncryptionSettings } from './settings.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {{text: string, action?: string, run?: () => unknown}} Notice */

const actionOf = (/** @type {Model} */ model, /** @type {Notice} */ { action, run }) =>
  action && run ? button(model, action, run) : nothing;

export class EncryptionUi {
  #model;
  /** @type {Notice | undefined} Offers the dialog of an approval, which must not take the focus unasked. */
  #approval;

  /** @param {import('../view_model.js').Model} model */
  constructor(model) {
    this.#model = model;
    this.recovery = new Recovery(model);
    this.identities = new Identities(model);
    this.files = new DecryptedFiles(model);
    this.settings = new EncryptionSettings(model, this.recovery);
    model.listen('approval', (approval) => this.#onApproval(approval));
  }

  /** @param {import('../../client/index.js').Approval} approval */
  #onApproval(approval) {
    const model = this.#model;
    const { state } = approval;
    const keys = model.client.encryption;
    const run = () => showApproval(model, keys, approval);
    const isOffered = state === 'requested' ? keys.state === 'ready' : state === 'compare' && isUserBusy(model);
    // Of the elements that share the client, only one asks the user.
    const asker = [...model.siblings].find((one) => one.encryption.value && one.isOnScreen) ?? model;
    this.#approval = isOffered ? { text: t.approval.title, action: t.open, run } : undefined;
    if (!isOffered && asker === model) run();
    model.changed();
  }

  /** Renders what this device needs above the chat list, unless the open chat already shows it. */
  sidebarNotice() {
    const { chat, hasEncryptedChat } = this.#model;
    const notice = (!chat && this.#approval) || (hasEncryptedChat && !chat?.encrypted && this.recovery.notice());
    return notice
      ? html`<div class="offer">${icon('lock')}<p role="status">${notice.text}</p><div>${actionOf(this.#model, notice)}</div></div>`
      : nothing;
  }

  /** Renders the notices above the composer. @param {Chat} chat */
  chatNotices(chat) {
    const notices = chat.encrypted ? [this.recovery.notice() ?? [], ...this.identities.notices(chat)] : [];
    return [this.#approval ?? [], ...notices]
      .flat()
      .map(
        (notice) => html`<div class="doubt"><p role="status">${notice.text}</p>${actionOf(this.#model, notice)}</div>`,
      );
  }

  /** @param {Chat} chat */
  compare(chat) {
    return this.#model.client.encryption.state === 'locked' ? this.recovery.unlock() : this.identities.choose(chat);
  }

  /** Opens an encrypted chat with a user. Two users have only one direct chat, so an existing one is converted. */
  async startDirect(/** @type {string} */ user) {
    const { client, conversions, names } = this.#model;
    const old = client.directWith(user);
    const create = () => client.createDirect(user, { encrypted: true });
    if (!old || old.encrypted) return createAndOpen(this.#model, () => conversions.request({ to: user }, create));
    const convert = () => {
      // Rejoins the chat. Both requests enter the outbox now, and the second one reports a failure.
      if (old.role === 'none') client.createDirect(user).catch(() => {});
      return client.encryptChat(old.id);
    };
    const question = await encryptQuestion(t, client, { chat: old.id, user, name: names.labelOf(user) });
    openConfirm(this.#model, question, () => {
      conversions.request({ chat: old.id }, convert).catch((error) => showError(this.#model, error));
      openChat(this.#model, old.id);
    });
  }
}
