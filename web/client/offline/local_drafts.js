// Stores the drafts that only this device has (react/drafts.js) in the rows `d/`, so that a logout deletes them too.

export class LocalDrafts {
  #call;
  /** @type {Map<string, unknown>} */
  #unsaved = new Map();
  #isSaving = false;

  /** @param {import('../internal.js').ClientCalls['call']} call */
  constructor(call) {
    this.#call = call;
  }

  /** @returns {Promise<any[]>} */
  load() {
    return this.#call('localDrafts');
  }

  /**
   * One write runs at a time, so that fast typing on a slow disk does not delay messages. It never rejects.
   * @param {string} key @param {unknown} draft Undefined deletes it.
   */
  async save(key, draft) {
    this.#unsaved.set(key, draft);
    if (this.#isSaving) return;
    this.#isSaving = true;
    while (this.#unsaved.size > 0) {
      const drafts = [...this.#unsaved];
      this.#unsaved.clear();
      await this.#call('saveLocalDrafts', drafts).catch(() => {}); // the drafts are still in memory
    }
    this.#isSaving = false;
  }
}
