// Encrypts and decrypts messages, and gives each session's key to the members' cross-signed devices.
import { ParleyError } from '../../errors.js';
import { matrix } from '../libraries.js';
import { addressOf, objectOf, roomIdOf, userIdOf } from './format.js';

/**
 * @typedef {import('../internal.js').Ciphertext} Ciphertext
 * @typedef {{startedMs: number, sharedMs: number, count: number, epoch?: string}} Session `epoch` is
 *   set while all devices of that epoch have the key.
 */

const EVENT_TYPE = 'parley.message';
const SESSION_MESSAGES = 100;
const SESSION_MS = 7 * 24 * 3600 * 1000;
const { MissingRoomKey, UnknownMessageIndex } = matrix.DecryptionErrorCode;

/**
 * The library panics if it encrypts with an expired session, and it treats a session from the future as expired. So this
 * module ends each session first, also when the clock is set back.
 * @param {Session} session
 */
const isUsable = ({ startedMs, sharedMs, count }, now = Date.now()) =>
  now >= sharedMs && now < startedMs + SESSION_MS && count < SESSION_MESSAGES;

function sharingSettings() {
  const settings = new matrix.EncryptionSettings();
  settings.sharingStrategy = matrix.CollectStrategy.identityBasedStrategy();
  settings.rotationPeriodMessages = BigInt(2 * SESSION_MESSAGES);
  settings.rotationPeriod = BigInt(2 * SESSION_MS) * 1000n; // microseconds
  return settings;
}

const staleKeys = () => new ParleyError({ name: 'stale_keys', message: "the chat's keys changed during the send" });

export class Megolm {
  /** @type {Map<string, Session>} By chat. Not stored, so that a rollback cannot reuse a message key. */
  #sessions = new Map();
  #olm;
  #sync;

  /** @param {import('./olm.js').Olm} olm @param {() => Promise<unknown>} sync Advances the counter and the backup. */
  constructor(olm, sync) {
    this.#olm = olm;
    this.#sync = sync;
  }

  /**
   * Checks the recipients again before the chat's next message. Without `chat`, ends all sessions.
   * @param {string} [chat]
   */
  refresh(chat) {
    if (chat) delete this.#sessions.get(chat)?.epoch;
    else this.#sessions.clear();
  }

  /**
   * Returns a session whose key is in the mailbox of every recipient.
   * @param {string} chat
   */
  async prepare(chat) {
    let session = this.#sessions.get(chat);
    if (session?.epoch && isUsable(session)) return session;
    await this.#olm.context.save({}); // the library's store has no fence, but this fails in a replaced tab
    if (!session || !isUsable(session)) {
      await this.#olm.machine.invalidateGroupSession(await roomIdOf(chat));
      session = { startedMs: Date.now(), sharedMs: 0, count: 0 };
    }
    const { epoch, members } = await this.#olm.directory.query(chat);
    if (!epoch) throw new ParleyError({ name: 'invalid', message: 'the server denies that the chat is encrypted' });
    await this.#checkRecipients(chat, members);
    await this.#reportRecipients(chat, members);
    this.#sessions.delete(chat); // a session that fails to be shared is not used again
    const isStale = await this.#share(chat, members, session);
    await this.#sync();
    this.#sessions.set(chat, session);
    if (isStale) throw staleKeys();
    return Object.assign(session, { epoch });
  }

  /** @param {string} chat @param {string[]} members @param {Session} session */
  async #share(chat, members, session) {
    await this.#olm.connect({ chat, members });
    const [room, users] = [await roomIdOf(chat), await Promise.all(members.map(userIdOf))];
    const beforeMs = Date.now();
    const requests = await this.#olm.machine.shareRoomKey(room, users, sharingSettings());
    session.sharedMs = Math.max(session.sharedMs, beforeMs, Date.now());
    let isStale = false;
    for (const request of requests) if (await this.#olm.send(request, { chat, members })) isStale = true;
    return isStale;
  }

  /** @param {string} chat @param {string[]} members */
  async #checkRecipients(chat, members) {
    const { context, directory } = this.#olm;
    for (const user of members.filter((one) => one !== context.user)) {
      if ((await context.identities.get(user)).changed)
        throw new ParleyError({ name: 'identity_changed', message: `${user} has a new identity; verify it to send` });
      if (chat.startsWith('d:') && !directory.loaded.get(user)?.hasKeys)
        throw new ParleyError({ name: 'no_keys', message: `${user} has no encryption keys yet` });
    }
  }

  /** @param {string} chat @param {string[]} members */
  async #reportRecipients(chat, members) {
    const { host } = this.#olm.context;
    /** @type {string[]} */
    const before = (await host.load(`recipients/${chat}`)) ?? [];
    const added = members.filter((user) => !before.includes(user));
    const removed = before.filter((user) => !members.includes(user));
    if (added.length + removed.length === 0) return;
    await host.emit('recipients', { chat, added, removed });
    await host.save(`recipients/${chat}`, members);
  }

  /**
   * Returns the fields of `send` or `message.edit`.
   * @param {string} chat
   * @param {import('../internal.js').Payload} payload
   */
  async encrypt(chat, payload) {
    const session = await this.prepare(chat);
    const room = await roomIdOf(chat);
    if (!isUsable(session)) throw staleKeys();
    session.count++;
    const content = JSON.parse(await this.#olm.machine.encryptRoomEvent(room, EVENT_TYPE, JSON.stringify(payload)));
    return { epoch: session.epoch, body: `${content.session_id}.${content.ciphertext}` };
  }

  /**
   * Decrypts with the keys that the device holds. The caller must compare the payload with the entry.
   * @param {Ciphertext} message
   * @returns {Promise<import('../internal.js').Decrypted>}
   */
  async decrypt({ chat, sender, session, ciphertext }) {
    // A malformed ID would make `keys.restore` fail for the other messages of the page too.
    if (!/^[A-Za-z0-9+/]{43}$/.test(session)) return { reason: 'invalid' };
    const event = JSON.stringify({
      type: 'm.room.encrypted',
      event_id: '$unused',
      origin_server_ts: 0,
      sender: await addressOf(sender),
      content: { algorithm: 'm.megolm.v1.aes-sha2', session_id: session, ciphertext },
    });
    // A stricter requirement would reject restored keys, and keys from devices that have since logged out.
    const trust = new matrix.DecryptionSettings(matrix.TrustRequirement.Untrusted);
    const { changed } = await this.#olm.context.identities.get(sender);
    try {
      const result = await this.#olm.machine.decryptRoomEvent(event, await roomIdOf(chat), trust);
      const { code } = result.shieldState(false);
      const { type, content } = objectOf(result.event);
      result.free();
      if (type !== EVENT_TYPE || code === matrix.ShieldStateCode.MismatchedSender) return { reason: 'invalid' };
      const isSigned = code === undefined || code === matrix.ShieldStateCode.UnverifiedIdentity;
      return { payload: content, unverified: changed || !isSigned };
    } catch (error) {
      const { code } = /** @type {matrix.MegolmDecryptionError} */ (error);
      return { reason: code === MissingRoomKey || code === UnknownMessageIndex ? 'no_key' : 'invalid' };
    }
  }
}
