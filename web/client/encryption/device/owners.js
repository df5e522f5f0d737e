// Remembers who has proven to own each Megolm session. The library stores that with its copy of the key, and loses it
// when it takes another copy: from the dehydrated device, or from the device that this one replaces. A session's ID is
// the public key that signs its messages, so the proof holds for every copy.

const ROW_SESSIONS = 25; // there are 4,096 rows; a full one forgets its oldest session

/** @param {string} session */
const nameOf = (session) => `owners/${session.slice(0, 2)}`;

export class Owners {
  #host;
  /** @type {Map<string, {session: string, sender: string}[]>} By name. Oldest first. */
  #rows = new Map();

  /** @param {import('../internal.js').Host} host */
  constructor(host) {
    this.#host = host;
  }

  /** @param {string} session @returns {Promise<string | undefined>} */
  async get(session) {
    const name = nameOf(session);
    if (!this.#rows.has(name)) {
      const stored = await this.#host.load(name);
      if (!this.#rows.has(name)) this.#rows.set(name, stored ?? []);
    }
    return this.#rows.get(name)?.find((one) => one.session === session)?.sender;
  }

  /**
   * Call it after get(). A message does not wait for the write, and the host reports a failure of its storage.
   * @param {{session: string, sender: string}} message
   */
  add({ session, sender }) {
    const name = nameOf(session);
    const known = this.#rows.get(name) ?? [];
    if (known.some((one) => one.session === session)) return;
    const row = [...known, { session, sender }].slice(-ROW_SESSIONS);
    this.#rows.set(name, row);
    this.#host.save(name, row).catch(() => {});
  }
}
