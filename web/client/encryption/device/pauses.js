// Pauses the missed keys of a user whose mailboxes stay full, as those of an abandoned device do. The pauses are stored,
// because the backoff of a chat begins again with each start. A device that returns asks for its keys.

const ROW = 'pauses';
const REFUSALS = 3; // the first pause follows this many refusals in a row
const PAUSE_MS = 3600 * 1000;
const PAUSE_CAP_MS = 30 * 24 * 3600 * 1000;

export class Pauses {
  #host;
  /** @type {Map<string, {count: number, lastMs: number}>} The refusals, by user. */
  #refusals = new Map();

  /** @param {import('../internal.js').Host} host */
  constructor(host) {
    this.#host = host;
  }

  async load() {
    this.#refusals = new Map(await this.#host.load(ROW));
  }

  /** @param {string} user */
  has(user) {
    const { count = 0, lastMs = 0 } = this.#refusals.get(user) ?? {};
    if (count < REFUSALS) return false;
    return Math.abs(Date.now() - lastMs) < Math.min(PAUSE_MS * 2 ** (count - REFUSALS), PAUSE_CAP_MS);
  }

  /**
   * Counts an attempt that has found only full mailboxes. One during a pause does not prolong it.
   * @param {string} user
   */
  async refused(user) {
    if (this.has(user)) return;
    this.#refusals.set(user, { count: (this.#refusals.get(user)?.count ?? 0) + 1, lastMs: Date.now() });
    await this.#host.save(ROW, [...this.#refusals]);
  }

  /**
   * Ends the pauses, and forgets the refusals, of the users that match.
   * @param {(user: string) => boolean} matches
   */
  async end(matches) {
    const users = [...this.#refusals.keys()].filter(matches);
    for (const user of users) this.#refusals.delete(user);
    if (users.length > 0) await this.#host.save(ROW, [...this.#refusals]);
  }
}
