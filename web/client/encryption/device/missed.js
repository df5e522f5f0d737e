// Records which recipients have missed the key of one of this device's sessions, and sends it when they can receive it.
// Only these records decide who gets a key. A peer's request or the server's member list never adds a recipient.
import { backoff } from '../../backoff.js';
import { exportKeys, reachable, sendKeys } from './carrier.js';
import { Pauses } from './pauses.js';
import { restore } from './recovery.js';

/**
 * @typedef {import('./olm.js').Olm} Olm
 * @typedef {object} Recipient
 * @property {string} user
 * @property {string} identity The user's pinned identity when the message was sent, or else the first one seen since.
 * @property {string[]} [devices] Absent while none of the user's devices has the key.
 * @typedef {{chat: string, session: string, proof: string, key?: object, atMs: number, to: Recipient[],
 *   isDenied?: boolean}} Row `isDenied` is set while this user is known not to be a member.
 * @typedef {{sessions: {session: string, proof: string}[], counts: Record<string, number>}} Recent A chat's last
 *   sessions, newest first. `counts` says for each device how many of them it was sent from index 0.
 */

export const MISSED_MAX = 10000; // sessions
const RECENT_SESSIONS = 20;
const SESSIONS_PER_ATTEMPT = 30;
const CHATS_PER_POLL = 10;
const POLL_MS = 4000;
const POLL_CAP_MS = 3600 * 1000;

/** @param {{chat: string, session: string}} row */
const nameOf = ({ chat, session }) => `missed/${chat}/${session}`;

export class Missed {
  #olm;
  #context;
  #pauses;
  /** @type {Map<string, Row>} Oldest first. */
  #rows = new Map();
  /** @type {Map<string, {rows: Set<Row>, attempts: number, dueMs: number}>} */
  #chats = new Map();
  /** @type {Set<string>} The chats that do not wait for a poll. */
  #woken = new Set();
  #polledMs = -Infinity;
  #isLoaded = false;

  /** @param {Olm} olm */
  constructor(olm) {
    this.#olm = olm;
    this.#context = olm.context;
    this.#pauses = new Pauses(olm.context.host);
  }

  /**
   * Records a session before its first message is sent.
   * @param {{chat: string, session: string, proof: string}} started
   * @param {Map<string, {user: string}>} reached The devices that were sent the whole session, by Curve25519 key.
   * @param {Recipient[]} missed
   */
  async started({ chat, session, proof }, reached, missed) {
    const names = await Promise.all([...reached].map(([key, { user }]) => this.#holder(user, key)));
    const old = await this.#recent(chat);
    await this.#context.host.save(`recent/${chat}`, {
      sessions: [{ session, proof }, ...old.sessions].slice(0, RECENT_SESSIONS),
      counts: Object.fromEntries(names.map((name) => [name, (old.counts[name] ?? 0) + 1])),
    });
    const hasRoom = (/** @type {string} */ user) => [...reached.values()].some((one) => one.user === user);
    await this.#endPauses((user) => hasRoom(user) && !missed.some((one) => one.user === user));
    if (missed.length > 0) await this.#add(chat, [{ session, proof }], missed);
  }

  /**
   * Records that a device could not decrypt the keys that it was sent.
   * @param {import('../internal.js').Repaired} repaired
   */
  async lost({ chat, user, device, key }) {
    const { sessions, counts } = await this.#recent(chat);
    const count = counts[await this.#holder(user, key)];
    if (!count) return;
    const { identity } = await this.#context.identities.get(user);
    await this.#add(chat, sessions.slice(0, count), [{ user, identity, devices: [device] }]);
    await this.reminded(chat, user);
  }

  /**
   * Reacts to a device that asks for its keys.
   * @param {string} chat @param {string} user
   */
  async reminded(chat, user) {
    await this.#endPauses((one) => one === user);
    this.wake(chat);
  }

  /** @param {(user: string) => boolean} matches */
  async #endPauses(matches) {
    await this.#load();
    await this.#pauses.end(matches);
  }

  /**
   * Names a device in `counts`. The name includes the identity, because a forged one could sign a real device.
   * @param {string} user @param {string} key
   */
  async #holder(user, key) {
    return `${(await this.#context.identities.get(user)).identity} ${key}`;
  }

  /** @param {string} chat @returns {Promise<Recent>} */
  async #recent(chat) {
    return (await this.#context.host.load(`recent/${chat}`)) ?? { sessions: [], counts: {} };
  }

  /** @param {string} chat @param {Recent['sessions']} sessions @param {Recipient[]} missed */
  async #add(chat, sessions, missed) {
    const { host, store } = this.#context;
    const keys = store ? undefined : await exportKeys(this.#olm, chat); // keys in memory do not survive a restart
    for (const { session, proof } of sessions) {
      const name = nameOf({ chat, session });
      const fresh = { chat, session, proof, key: keys?.get(session), atMs: Date.now(), to: [] };
      /** @type {Row} */
      const row = this.#rows.get(name) ?? (await host.load(name)) ?? fresh;
      const unique = new Map([...row.to, ...missed].map((one) => [`${one.user} ${one.devices}`, one]));
      await this.#save(row, [...unique.values()]);
    }
    await this.#report(chat, missed, 'waiting');
  }

  /** @param {Row} row @param {Recipient[]} to */
  async #save(row, to) {
    await this.#context.host.save(nameOf(row), to.length > 0 ? { ...row, to } : undefined);
    row.to = to;
    if (to.length > 0) return this.#index(row);
    this.#rows.delete(nameOf(row));
    const rows = this.#chats.get(row.chat)?.rows;
    if (rows?.delete(row) && rows.size === 0) this.#chats.delete(row.chat);
  }

  /** @param {Row} row */
  #index(row) {
    const chat = this.#chats.get(row.chat) ?? { rows: new Set(), attempts: 0, dueMs: 0 };
    this.#rows.set(nameOf(row), row);
    this.#chats.set(row.chat, chat);
    chat.rows.add(row);
  }

  /** @param {string} chat @param {{user: string}[]} to @param {import('../../index.js').MissedKeys['state']} state */
  #report(chat, to, state) {
    return this.#context.host.emit('missedKeys', { chat, users: [...new Set(to.map(({ user }) => user))], state });
  }

  /** @param {Row} row */
  async #drop(row) {
    await this.#report(row.chat, row.to, 'dropped');
    await this.#save(row, []);
  }

  /**
   * Includes the chat in the next resend().
   * @param {string} chat
   */
  wake(chat) {
    if (!this.#isLoaded || this.#chats.has(chat)) this.#woken.add(chat);
  }

  /** @param {string} chat */
  async wakeUnlessPaused(chat) {
    await this.#load();
    if (!this.#isPaused(chat)) this.wake(chat);
  }

  /** @param {string} chat */
  #isPaused(chat) {
    const rows = [...(this.#chats.get(chat)?.rows ?? [])];
    return rows.every(({ to }) => to.every(({ user }) => this.#pauses.has(user)));
  }

  /** Returns the chats that have rows. The one with the newest row is first, and paused ones are last. */
  async chats() {
    await this.#load();
    const chats = [...new Set([...this.#rows.values()].reverse().map(({ chat }) => chat))];
    return [...chats.filter((chat) => !this.#isPaused(chat)), ...chats.filter((chat) => this.#isPaused(chat))];
  }

  /**
   * Tries the chats that are due. Returns the delay in ms until the next call, or Infinity if no key waits or all are
   * paused.
   */
  async resend() {
    await this.#load();
    for (const row of this.#rows.values()) {
      if (this.#rows.size <= MISSED_MAX) break;
      await this.#drop(row);
    }
    this.#poll();
    const [chat] = this.#woken; // one at a time, because sends wait for this method
    await this.#attempt(chat);
    if (this.#woken.size > 0) return 0;
    return [...this.#chats.keys()].every((one) => this.#isPaused(one)) ? Infinity : POLL_MS;
  }

  /**
   * Sends all keys of the chat whose recipients can receive them now.
   * @param {string} chat
   */
  async flush(chat) {
    await this.#load();
    this.wake(chat);
    while (this.#woken.has(chat)) await this.#attempt(chat, { ignoresPauses: true });
  }

  /** @param {string} chat */
  async #attempt(chat, { ignoresPauses = false } = {}) {
    const waiting = this.#woken.delete(chat) && this.#chats.get(chat);
    if (!waiting) return;
    waiting.dueMs = performance.now() + backoff(waiting.attempts++, POLL_MS, POLL_CAP_MS);
    await this.#resendChat(chat, [...waiting.rows], ignoresPauses).catch(async (error) => {
      if (error.name === 'not_found') for (const row of waiting.rows) await this.#drop(row);
      else if (error.name === 'denied') await this.#setDenied(chat, [...waiting.rows], true);
      else {
        waiting.dueMs = performance.now() + POLL_MS;
        throw error;
      }
    });
  }

  /**
   * A former member cannot reach the chat's mailboxes, so its keys are reported as dropped, once. The records stay,
   * because the user may be added again.
   * @param {string} chat @param {Row[]} rows @param {boolean} isDenied
   */
  async #setDenied(chat, rows, isDenied) {
    const changed = rows.filter((row) => Boolean(row.isDenied) !== isDenied);
    const recipients = changed.flatMap(({ to }) => to);
    if (recipients.length > 0) await this.#report(chat, recipients, isDenied ? 'dropped' : 'waiting');
    for (const row of changed) await this.#save(Object.assign(row, { isDenied }), row.to);
  }

  async #load() {
    if (this.#isLoaded) return;
    /** @type {Row[]} */
    const rows = await this.#context.host.list('missed/');
    this.#rows.clear();
    this.#chats.clear();
    for (const row of rows.sort((a, b) => a.atMs - b.atMs)) this.#index({ ...row });
    const waiting = new Set(rows.flatMap(({ to }) => to.map(({ user }) => user)));
    await this.#pauses.load();
    await this.#pauses.end((user) => !waiting.has(user));
    this.#isLoaded = true;
  }

  #poll(now = performance.now()) {
    if (now < this.#polledMs + POLL_MS) return;
    this.#polledMs = now;
    const due = [...this.#chats].filter(([chat, { dueMs }]) => dueMs <= now && !this.#isPaused(chat));
    due.reverse(); // on a tie, the newest is first
    for (const [chat] of due.sort(([, a], [, b]) => a.dueMs - b.dueMs).slice(0, CHATS_PER_POLL)) this.wake(chat);
  }

  /** @param {string} chat @param {Row[]} rows @param {boolean} ignoresPauses */
  async #resendChat(chat, rows, ignoresPauses) {
    const { members } = await this.#olm.directory.query(chat);
    await this.#setDenied(chat, rows, false);
    const waiting = new Set(rows.flatMap(({ to }) => to.map(({ user }) => user)));
    for (const user of members.filter((one) => waiting.has(one) && (ignoresPauses || !this.#pauses.has(one))))
      if (this.#olm.directory.loaded.get(user)?.hasKeys) await this.#resendUser(chat, user, rows);
  }

  /** @param {string} chat @param {string} user @param {Row[]} rows */
  async #resendUser(chat, user, rows) {
    const pin = await this.#context.identities.get(user);
    const signed = await this.#olm.directory.signedDevices(user);
    if (pin.changed || signed.length === 0) return;
    /** @type {Map<string, {devices: string[], unsent: [Row, Recipient][]}>} */
    const groups = new Map();
    for (const row of rows) {
      if (row.to.some((one) => one.user === user && !one.identity))
        await this.#save(
          row,
          row.to.map((one) => (one.user === user && !one.identity ? { ...one, identity: pin.identity } : one)),
        );
      // Without this comparison, a server could refuse keys today and collect them with a forged identity later.
      for (const one of row.to.filter((one) => one.user === user && (one.identity === pin.identity || pin.verified))) {
        const devices = targetsOf(one, signed);
        const group = groups.get(devices.join(' ')) ?? { devices, unsent: [] };
        groups.set(devices.join(' '), group);
        group.unsent.push([row, one]);
      }
    }
    let isDropped = false;
    let areAllFull = groups.size > 0;
    for (const { devices, unsent } of groups.values()) {
      await this.#context.save({}); // the library's store has no fence, but this fails in a replaced tab
      const found = await reachable(this.#olm, { chat, user, devices });
      if (!found) continue;
      areAllFull = false;
      if (await this.#deliver({ chat, user, devices }, found, unsent)) isDropped = true;
    }
    if (areAllFull) return this.#pauses.refused(user);
    await this.#pauses.end((one) => one === user);
    if (isDropped) await this.#report(chat, [{ user }], 'dropped');
    else if (!rows.some(({ to }) => to.some((one) => one.user === user))) await this.#report(chat, [{ user }], 'sent');
  }

  /**
   * Returns true if it has given up, because a key or its recipient no longer exists.
   * @param {{chat: string, user: string, devices: string[]}} to
   * @param {string[]} devices Those of `to` that are reachable.
   * @param {[Row, Recipient][]} all
   */
  async #deliver(to, devices, all) {
    if (devices.length === 0 && to.devices.length > 0) return false;
    const unsent = all.slice(0, SESSIONS_PER_ATTEMPT);
    const keys = await keysOf(
      this.#olm,
      unsent.map(([row]) => row),
    );
    const reached = await sendKeys(
      this.#olm,
      { ...to, devices },
      keys.filter(({ key }) => key),
    );
    if (reached.length === 0 && to.devices.length > 0) return false;
    await this.#olm.advance();
    const left = to.devices.filter((device) => !reached.includes(device));
    for (const [i, [row, one]] of unsent.entries()) {
      const rest = keys[i].key && left.length > 0 ? [{ ...one, devices: left }] : [];
      await this.#save(row, [...row.to.filter((other) => other !== one), ...rest]);
    }
    if (all.length > unsent.length) this.wake(to.chat);
    return to.devices.length === 0 || keys.some(({ key }) => !key);
  }
}

/**
 * A device that is gone passes its claim to the user's other devices only if they share history, through a recovery key.
 * @param {Recipient} recipient
 * @param {import('../internal.js').SignedDevice[]} signed
 */
function targetsOf({ devices }, signed) {
  const all = signed.map(({ id }) => id);
  const listed = all.filter((id) => devices?.includes(id));
  return !devices || (listed.length < devices.length && signed.some(({ isDehydrated }) => isDehydrated)) ? all : listed;
}

/** @param {Olm} olm @param {Row[]} rows Of one chat. */
async function keysOf(olm, rows) {
  const wanted = new Map(rows.filter(({ key }) => !key).map(({ session, chat }) => [session, chat]));
  await restore(olm, wanted); // the library's store may have been wiped
  const keys = wanted.size > 0 ? await exportKeys(olm, rows[0].chat) : undefined;
  return rows.map(({ session, proof, key }) => ({ proof, key: key ?? keys?.get(session) }));
}
