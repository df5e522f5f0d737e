// Settings > Encryption: the recovery key, the user's identity, the devices that receive keys, and the reset.
import { formatLastSeen } from '../../client/view/format.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { action, caption, report } from '../settings/controls.js';
import { t } from '../../client/view/texts.js';
import { keyText, openForm } from './dialog.js';

/** @typedef {import('../../client/index.js').EncryptionDevice} Device */

export class EncryptionSettings {
  #model;
  #keys;
  #recovery;
  /** @type {Device[]} */
  #devices = [];
  #listedFor = ''; // the identity that the devices belong to

  /** @param {import('../view_model.js').Model} model @param {import('./recovery.js').Recovery} recovery */
  constructor(model, recovery) {
    this.#model = model;
    this.#keys = model.client.encryption;
    this.#recovery = recovery;
  }

  async load() {
    this.#listedFor = this.#recovery.identity;
    this.#devices = this.#listedFor ? await this.#keys.devices() : [];
  }

  view() {
    if (this.#listedFor !== this.#recovery.identity) report(this.#model, this.load()); // after an unlock or a reset
    const { state } = this.#keys;
    if (state === 'ready') return this.#unlocked();
    const setUp = { text: t.setUpHelp, action: t.setUp, run: () => report(this.#model, this.#keys.loaded()) };
    const { text, action: label, run } = this.#recovery.notice() ?? setUp;
    return html`<div class="setting">${icon('lock')}${caption(text, '')}${label && run ? action(label, run) : nothing}</div>`;
  }

  #unlocked() {
    const recovery = this.#recovery;
    const key = html`<div class="setting">${icon('key-round')}${caption(t.recoveryKey, recovery.key ? t.saveKeyNotice : t.keyElsewhere)}
      ${recovery.key ? action(t.showKey, () => report(this.#model, recovery.show())) : nothing}</div>`;
    return html`${this.#keys.recovery ? key : nothing}
      <h4>${t.yourIdentity}</h4>${keyText(recovery.identity)}
      <h4>${t.sections.devices}</h4><ul>${this.#devices.map((device) => this.#row(device))}</ul>
      <div class="buttons">${action(t.resetAsk, () => recovery.reset(), true)}</div>`;
  }

  /** @param {Device} device */
  #row({ id, current, approved, usedMs }) {
    const remove = () =>
      openForm(
        this.#model,
        { title: t.removeDeviceAsk, text: t.removeDeviceEffect, action: t.removeNow, isDanger: true },
        () => this.#keys.removeDevice(id).then(() => report(this.#model, this.load())),
      );
    const name = current ? t.thisDevice : approved ? t.otherDevice : t.lockedDevice;
    return html`<li class="setting">${icon('monitor')}${caption(name, usedMs && !current ? `${id} · ${t.lastSeen(formatLastSeen(usedMs))}` : id)}${current ? nothing : action(t.removeNow, remove, true)}</li>`;
  }
}
