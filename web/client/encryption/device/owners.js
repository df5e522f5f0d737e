// Remembers who has proven to own each Megolm session. The library stores that with its copy of the key, and loses it
// when it takes another copy: from the dehydrated device, from the same mailbox page, or from the device that this one
// replaces. A session's ID is the public key that signs its messages, so the proof holds for every copy.
//
// A member who passes off another's key becomes an owner too, but cannot write a message of that session.
import { isSignedBy } from './format.js';

/**
 * @typedef {import('./olm.js').Olm} Olm
 * @typedef {import('../../index.js').Identity} Identity
 * @typedef {object} Proof
 * @property {string} session
 * @property {string} sender
 * @property {string} [identity] The signer, if it had replaced a verified identity. The proof ends with it.
 */

const ROW_PROOFS = 25; // there are 4,096 rows; a full one forgets its oldest proof

/** @param {string} session */
const nameOf = (session) => `owners/${session.slice(0, 2)}`;

/** Returns the Curve25519 keys of the devices that a user's identity signs now. @param {Olm} olm @param {string} user */
const signedKeysOf = async ({ directory }, user) => (await directory.signedDevices(user)).map(({ key }) => key);

/**
 * The library does not say which identity has signed a key's device. Its word is enough unless one may have been forged.
 * @param {Olm} olm @param {string} user
 */
const trustsLibrary = async ({ context }, user) => user === context.user || !(await context.identities.isDoubted(user));

export class Owners {
  #host;
  /** @type {Map<string, Proof[]>} By name. Oldest first. */
  #rows = new Map();

  /** @param {import('../internal.js').Host} host */
  constructor(host) {
    this.#host = host;
  }

  /** @param {string} session @param {Identity} pin The sender's. */
  async has(session, { user, identity }) {
    const name = nameOf(session);
    if (!this.#rows.has(name)) {
      const stored = await this.#host.load(name);
      if (!this.#rows.has(name)) this.#rows.set(name, stored ?? []);
    }
    const row = this.#rows.get(name) ?? [];
    return row.some((one) => one.session === session && one.sender === user && (one.identity ?? identity) === identity);
  }

  /**
   * Records the owners of the keys that the library has just received in Olm messages.
   * @param {Olm} olm
   * @param {import('../internal.js').Received[]} messages
   * @param {import('./format.js').SharedKey[]} keys
   */
  async received(olm, messages, keys) {
    for (const sender of new Set(messages.map((one) => one.sender))) {
      const devices = new Set(messages.filter((one) => one.sender === sender).map(({ content }) => content.sender_key));
      const shared = keys.filter(({ senderKey }) => devices.has(senderKey));
      if (shared.length === 0) continue;
      const pin = await olm.context.identities.get(sender);
      const signedKeys = await signedKeysOf(olm, sender);
      const isTrusted = await trustsLibrary(olm, sender);
      for (const key of shared) {
        // Only the library can judge a device that is not in the directory, because its message has the signature.
        if (signedKeys.includes(key.senderKey) || (isTrusted && (await isSignedBy(olm.machine, key, sender))))
          await this.#add(olm, key.session, pin);
      }
    }
  }

  /**
   * Records the owner of a key that the library regards as signed. Returns false if that proves nothing.
   * @param {Olm} olm @param {string} session @param {string} senderKey
   * @param {Identity} pin The sender's, from before the library was asked.
   */
  async confirm(olm, session, senderKey, pin) {
    const isSigned = (await trustsLibrary(olm, pin.user)) || (await signedKeysOf(olm, pin.user)).includes(senderKey);
    return isSigned && this.#add(olm, session, pin);
  }

  /**
   * The caller does not wait for the write, and the host reports a failure of its storage.
   * @param {Olm} olm @param {string} session @param {Identity} pin
   */
  async #add({ directory }, session, pin) {
    const { user, identity, verified, changed } = pin;
    // The library gets a new identity before the pin does.
    if ((verified || changed) && (await directory.identityOf(user)) !== identity) return false;
    if (await this.has(session, pin)) return true;
    const name = nameOf(session);
    const proof = { session, sender: user, ...(changed && { identity }) };
    const row = [...(this.#rows.get(name) ?? []), proof].slice(-ROW_PROOFS);
    this.#rows.set(name, row);
    this.#host.save(name, row).catch(() => {});
    return true;
  }
}
