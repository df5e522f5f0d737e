// Encrypts and decrypts messages, and gives each session's key to the members' cross-signed devices.
import { ParleyError } from '../../errors.js';
import { matrix } from '../libraries.js';
import { createProof } from './carrier.js';
import { deviceName, isSessionId, openEvent, roomIdOf, sealEvent, userIdOf } from './format.js';
import { audienceOf, loadKept, saveKept } from './kept.js';
import { checkSize, openPayload, payloadOf } from './payload.js';

/**
 * @typedef {import('../internal.js').Ciphertext} Ciphertext
 * @typedef {object} Session
 * @property {number} startedMs
 * @property {number} sharedMs
 * @property {number} count The messages so far.
 * @property {string} [epoch] Set while all devices of that epoch have the key, or are in `missed`.
 * @property {string} [id] The ID in the last message. The library replaces its session after a removal.
 * @property {Set<string>} reached The devices whose mailbox has accepted the key.
 * @property {Map<string, {user: string, device: string}>} added Those reached since the last message, by Curve25519 key.
 * @property {import('./missed.js').Recipient[]} missed
 * @property {string} [audience] The recipients at the last share of the key, in the form of audienceOf().
 * @property {boolean} [isResumed] A resumed session lacks `reached` and `missed`.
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

/** True if the session may continue after a change of the recipients. @param {Session} session */
const canBeShared = (session) => isUsable(session) && session.missed.length === 0 && !session.isResumed;

/** @returns {Session} */
const newSession = () => ({
  startedMs: Date.now(),
  sharedMs: 0,
  count: 0,
  reached: new Set(),
  added: new Map(),
  missed: [],
});

function sharingSettings() {
  const settings = new matrix.EncryptionSettings();
  settings.sharingStrategy = matrix.CollectStrategy.identityBasedStrategy();
  settings.rotationPeriodMessages = BigInt(2 * SESSION_MESSAGES);
  settings.rotationPeriod = BigInt(2 * SESSION_MS) * 1000n; // microseconds
  return settings;
}

const staleKeys = () => new ParleyError({ name: 'stale_keys', message: "the chat's keys changed during the send" });

export class Megolm {
  /** @type {Map<string, Session>} By chat. By default not stored, so that a rollback cannot reuse a message key. */
  #sessions = new Map();
  #olm;
  #missed;
  #sync;

  /**
   * @param {import('./olm.js').Olm} olm
   * @param {import('./missed.js').Missed} missed
   * @param {() => Promise<unknown>} sync Advances the counter and the backup.
   */
  constructor(olm, missed, sync) {
    this.#olm = olm;
    this.#missed = missed;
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

  /** @param {import('../internal.js').Repaired} peer A device that could not decrypt this device's keys. */
  async repaired(peer) {
    this.#sessions.delete(peer.chat);
    await this.#olm.machine.invalidateGroupSession(await roomIdOf(peer.chat)); // it may be a kept one
    await this.#missed.lost(peer);
  }

  /**
   * Returns a session whose key is in the mailbox of every recipient who can receive it. The others later get the whole
   * session, so such a session neither starts before they miss it nor continues after a change of the recipients.
   * @param {string} chat
   * @returns {Promise<Session>}
   */
  async prepare(chat) {
    const current = this.#sessions.get(chat);
    if (current?.epoch && isUsable(current)) return current;
    await this.#olm.context.save({}); // the library's store has no fence, but this fails in a replaced tab
    const { epoch, members } = await this.#olm.directory.query(chat);
    if (!epoch)
      throw new ParleyError({ name: 'not_encrypted', message: 'the server denies that the chat is encrypted' });
    await this.#checkRecipients(chat, members);
    await this.#reportRecipients(chat, members);
    this.#sessions.delete(chat); // a session that fails to be shared is not used again
    const audience = await audienceOf(this.#olm, epoch, members);
    const session = current && canBeShared(current) ? current : await this.#resumeOrStart(chat, audience);
    let isStale = false;
    if (!session.isResumed) {
      session.audience = audience;
      isStale = await this.#share(chat, members, session);
      session.missed = await this.#missedBy(members, session);
      if (session.missed.length > 0 && session.count > 0) return this.prepare(chat);
    }
    await this.#missed.wakeUnlessPaused(chat);
    this.#sessions.set(chat, session);
    await this.#sync().catch((error) => {
      this.#sessions.delete(chat);
      throw error;
    });
    if (isStale || !this.#sessions.has(chat)) throw staleKeys(); // a repair may have ended the session
    return Object.assign(session, { epoch });
  }

  /** @param {string} chat @param {string} audience @returns {Promise<Session>} */
  async #resumeOrStart(chat, audience) {
    const kept = await loadKept(this.#olm, chat, audience);
    const resumed = kept && { ...newSession(), ...kept, isResumed: true };
    if (resumed && isUsable(resumed)) return resumed;
    await this.#olm.machine.invalidateGroupSession(await roomIdOf(chat));
    return newSession();
  }

  /** @param {string} chat @param {string[]} members @param {Session} session */
  async #share(chat, members, session) {
    await this.#olm.connect({ chat, members });
    const [room, users] = [await roomIdOf(chat), await Promise.all(members.map(userIdOf))];
    const beforeMs = Date.now();
    const requests = await this.#olm.machine.shareRoomKey(room, users, sharingSettings());
    session.sharedMs = Math.max(session.sharedMs, beforeMs, Date.now());
    // The library replaces its session if a device is no longer entitled to it.
    for (const [key, { user, device }] of session.added) {
      const [signed] = members.includes(user) ? await this.#olm.directory.signedDevices(user, [device]) : [];
      if (signed?.key !== key) session.added.delete(key);
    }
    let isStale = false;
    for (const request of requests) {
      const sent = await this.#olm.send(request, { chat, members });
      for (const one of sent.stored) {
        session.reached.add(deviceName(one));
        session.added.set(Object.keys(one.content.ciphertext)[0], one);
      }
      for (const one of sent.refused) session.reached.delete(deviceName(one));
      isStale ||= sent.isStale;
    }
    return isStale;
  }

  /** @param {string[]} members @param {Session} session */
  async #missedBy(members, { reached }) {
    const { context, directory } = this.#olm;
    const missed = [];
    for (const user of members) {
      const all = directory.loaded.get(user)?.devices ?? [];
      const others = all.filter((device) => !reached.has(deviceName({ user, device })));
      const devices = (await directory.signedDevices(user, others)).map(({ id }) => id);
      const { identity } = await context.identities.get(user);
      if (user !== context.user && others.length === all.length) missed.push({ user, identity });
      else if (devices.length > 0) missed.push({ user, identity, devices });
    }
    return missed;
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
   * @param {import('../internal.js').Content} content
   * @param {import('../internal.js').Binding} binding
   */
  async encrypt(chat, content, binding) {
    const payload = payloadOf(content, { ...binding, from: this.#olm.context.user });
    const session = await this.prepare(chat);
    const room = await roomIdOf(chat);
    if (!isUsable(session)) throw staleKeys();
    session.count++;
    const body = await sealEvent(this.#olm.machine, room, EVENT_TYPE, payload);
    const [id] = body.split('.');
    if (id !== session.id) {
      const proof = await createProof(this.#olm, room);
      await this.#missed.started({ chat, session: id, proof }, session.added, session.missed);
      session.id = id;
    }
    session.added.clear();
    await saveKept(this.#olm, chat, session);
    checkSize(body, payload);
    return { epoch: session.epoch, body };
  }

  /**
   * Decrypts with the keys that the device holds.
   * @param {Ciphertext} message
   * @returns {Promise<import('../internal.js').Decrypted>}
   */
  async decrypt(message) {
    // A malformed ID would make `keys.restore` fail for the other messages of the page too.
    if (!isSessionId(message.session)) return { reason: 'invalid' };
    const { identities, owners } = this.#olm.context;
    const pin = await identities.get(message.sender);
    const isOwner = await owners.has(message.session, pin);
    try {
      const event = await openEvent(this.#olm.machine, message, EVENT_TYPE, isOwner);
      const content = openPayload(event?.content, message);
      if (!event || !content) return { reason: 'invalid' };
      const isProven =
        isOwner || (event.isSigned && (await owners.confirm(this.#olm, message.session, event.senderKey, pin)));
      return { content, unverified: pin.changed || !isProven };
    } catch (error) {
      const { code } = /** @type {matrix.MegolmDecryptionError} */ (error);
      return { reason: code === MissingRoomKey || code === UnknownMessageIndex ? 'no_key' : 'invalid' };
    }
  }
}
