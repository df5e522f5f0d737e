// The recipient's side of a key that did not arrive: replaces broken Olm sessions, and reminds senders of missing keys.
import { backoff } from '../../backoff.js';
import { isNoAccess } from '../../errors.js';
import { matrix } from '../libraries.js';
import { objectOf, OLM_MESSAGE, PROBE } from './format.js';

/**
 * @typedef {import('../internal.js').Received} Received
 * @typedef {import('../internal.js').Repaired} Repaired
 */

const DUMMY = 'm.dummy';
const REMINDER = 'parley.keys_wanted';
const RETRY_MS = 4000;
const RETRY_CAP_MS = 3600 * 1000;
const LIST_MAX = 1000; // unfinished repairs, wanted sessions and remembered reminders, each

/** @param {Error} error */
function ignoreNoAccess(error) {
  if (!isNoAccess(error) && error.name !== 'invalid') throw error;
}

export class Repair {
  #olm;
  #sender;
  /** @type {Repaired[] | undefined} The row `broken`: the repairs that no mailbox has accepted yet. */
  #broken;
  /** @type {Map<string, {attempts: number, dueMs: number}>} By Curve25519 key. A success also counts as an attempt. */
  #backoffs = new Map();
  /** @type {Map<string, {chat: string, sender: string}>} By session. */
  #wanted = new Map();

  /**
   * @param {import('./olm.js').Olm} olm
   * @param {{reminded: (chat: string, user: string) => Promise<void>,
   *   repaired: (peer: Repaired) => Promise<void>}} sender Receives the reminders and repairs of peers.
   */
  constructor(olm, sender) {
    this.#olm = olm;
    this.#sender = sender;
  }

  /**
   * Handles a mailbox page before it is acknowledged.
   * @param {Received[]} messages
   * @param {matrix.ProcessedToDeviceEvent[]} results
   */
  async review(messages, results) {
    for (const { type, chat, sender } of messages)
      if (type === REMINDER && chat) await this.#sender.reminded(chat, sender);
    const [broken, repaired] = [new Set(), new Set()];
    for (const result of results) {
      const { type, content } = objectOf(result.rawEvent);
      if (result instanceof matrix.UTDToDeviceEvent) broken.add(content?.sender_key);
      if (result instanceof matrix.DecryptedToDeviceEvent && type === DUMMY)
        repaired.add(result.encryptionInfo.senderCurve25519Key);
    }
    // An unreadable message may be a repair that this device decrypted just before it stopped.
    const peers = await this.#peers(messages, new Set([...broken, ...repaired]));
    for (const peer of peers) await this.#sender.repaired(peer);
    const added = peers.filter(({ key }) => broken.has(key));
    if (added.length > 0) await this.#saveBroken([...(await this.#loadBroken()), ...added]);
  }

  /** @returns {Promise<Repaired[]>} */
  async #loadBroken() {
    this.#broken ??= /** @type {Repaired[]} */ ((await this.#olm.context.host.load('broken')) ?? []);
    return this.#broken;
  }

  /** @param {Repaired[]} peers */
  async #saveBroken(peers) {
    this.#broken = [...new Map(peers.map((peer) => [`${peer.chat} ${peer.key}`, peer])).values()].slice(-LIST_MAX);
    await this.#olm.context.host.save('broken', this.#broken);
  }

  /**
   * Returns the cross-signed devices with these Curve25519 keys, once for each chat in which they sent a message.
   * @param {Received[]} messages
   * @param {Set<string>} keys
   */
  async #peers(messages, keys) {
    const { directory } = this.#olm;
    const sent = messages.filter(({ content }) => keys.has(content.sender_key));
    await directory.querySenders(sent);
    const unique = new Map(sent.map((one) => [`${one.chat} ${one.sender} ${one.content.sender_key}`, one]));
    const peers = [];
    for (const { chat, sender: user, content } of unique.values()) {
      const device = (await directory.signedDevices(user)).find(({ key }) => key === content.sender_key);
      if (chat && device) peers.push({ chat, user, device: device.id, key: device.key });
    }
    return peers;
  }

  /** Sends one device's repairs and one sender's reminder. Returns the delay in ms until the next call, or Infinity. */
  async advance(now = performance.now()) {
    await this.#remind();
    for (const [key, { dueMs }] of this.#backoffs) if (now > dueMs + RETRY_CAP_MS) this.#backoffs.delete(key);
    const broken = await this.#loadBroken();
    const key = broken.find((peer) => (this.#backoffs.get(peer.key)?.dueMs ?? 0) <= now)?.key;
    if (key) {
      const { attempts = 0 } = this.#backoffs.get(key) ?? {};
      this.#backoffs.set(key, { attempts: attempts + 1, dueMs: now + backoff(attempts, RETRY_MS, RETRY_CAP_MS) });
      const left = await this.#repair(broken.filter((peer) => peer.key === key));
      await this.#saveBroken([...broken.filter((peer) => peer.key !== key), ...left]);
    }
    return key || this.#wanted.size > 0 ? 0 : broken.length > 0 ? RETRY_MS : Infinity;
  }

  /**
   * Returns the repairs that must be tried again. The library's own repair covers only a session that it has had for an
   * hour, and does not know which chat allows the requests.
   * @param {Repaired[]} peers One device in several chats.
   */
  async #repair(peers) {
    const olm = this.#olm;
    let isClaimed = false;
    const fails = async (/** @type {Repaired} */ { chat, user, device }) => {
      await olm.directory.query(chat, [user]);
      if ((await olm.directory.signedDevices(user, [device])).length === 0) return false;
      if ((await olm.post(chat, [{ user, device, type: PROBE, content: {} }])).refused.length > 0) return true;
      if (!isClaimed) await olm.claim(chat, [{ user, device }]);
      isClaimed = true;
      const content = await olm.encrypt(user, device, DUMMY);
      return !content || (await olm.post(chat, [{ user, device, type: OLM_MESSAGE, content }])).refused.length > 0;
    };
    await olm.context.save({}); // the library's store has no fence, but this fails in a replaced tab
    const left = [];
    for (const peer of peers) if (await fails(peer).catch((error) => void ignoreNoAccess(error))) left.push(peer);
    if (isClaimed) await olm.advance();
    return left;
  }

  /** @param {import('../internal.js').Ciphertext[]} messages Their keys are neither in the mailbox nor in the backup. */
  want(messages) {
    for (const { session, chat, sender } of messages)
      if (this.#wanted.size < LIST_MAX) this.#wanted.set(session, { chat, sender });
  }

  /** Reminds one sender, once per session. */
  async #remind() {
    const { context, directory } = this.#olm;
    const [first] = this.#wanted.values();
    if (!first) return;
    /** @type {string[]} */
    const reminded = (await context.host.load('reminded')) ?? [];
    const sessions = [];
    for (const [session, { chat, sender }] of this.#wanted) {
      if (chat !== first.chat || sender !== first.sender) continue;
      this.#wanted.delete(session);
      if (!reminded.includes(session)) sessions.push(session);
    }
    if (sessions.length > 0) {
      await directory.querySenders([first]);
      const devices = (await directory.signedDevices(first.sender)).filter(({ isDehydrated }) => !isDehydrated);
      const messages = devices.map(({ id }) => ({ user: first.sender, device: id, type: REMINDER, content: {} }));
      await this.#olm.post(first.chat, messages).catch(ignoreNoAccess);
      await context.host.save('reminded', [...reminded, ...sessions].slice(-LIST_MAX));
    }
  }
}
