// Pins each user's identity on first use, and reports changes. The pins are in the SDK's storage and not in the
// library's, so that they survive the replacement of the device.

/** @typedef {import('../../index.js').Identity} Identity */

export class Identities {
  #host;
  /** @type {Map<string, Identity>} */
  #pins = new Map();

  /** @param {import('../internal.js').Host} host */
  constructor(host) {
    this.#host = host;
  }

  /** @param {string} user @returns {Promise<Identity>} */
  async get(user) {
    if (!this.#pins.has(user)) {
      const stored = await this.#host.load(`identity/${user}`);
      if (stored && !this.#pins.has(user)) this.#pins.set(user, stored);
    }
    return this.#pins.get(user) ?? { user, identity: '', verified: false, changed: false };
  }

  /** @param {string} user @param {string} identity The identity that the library now uses. */
  async observe(user, identity) {
    const old = await this.get(user);
    if (identity === old.identity) return;
    if (old.changed) await this.#host.save(`doubted/${user}`, true);
    const pin = { user, identity, verified: false, changed: old.verified || old.changed };
    await this.put(pin);
    if (old.identity) await this.#host.emit('identity', pin);
  }

  /**
   * True if an identity has replaced a verified one, and has gone without being verified. It may have been forged.
   * @param {string} user
   */
  async isDoubted(user) {
    return Boolean(await this.#host.load(`doubted/${user}`));
  }

  /** @param {Identity} pin */
  put(pin) {
    this.#pins.set(pin.user, pin);
    return this.#host.save(`identity/${pin.user}`, pin);
  }
}
