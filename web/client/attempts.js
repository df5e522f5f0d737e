// Knows whether the server may have an outbox item. The item can be cancelled only if it cannot have been executed.

const NOT_EXECUTED = /^(out_of_order|busy|rate_limited|disk_full)$/;

export class Attempts {
  #open; // the attempts that the server has not refused

  /** @param {boolean} [isTried] An earlier run of the client may have sent the item. */
  constructor(isTried) {
    this.#open = isTried ? 1 : 0;
  }

  get isInDoubt() {
    return this.#open > 0;
  }

  sent() {
    this.#open++;
  }

  /** A final error also settles the earlier attempts. @param {import('./internal.js').Frame} error */
  failed({ name, retry = 'no' }) {
    if (retry === 'no') this.#open = 0;
    else if (NOT_EXECUTED.test(name)) this.#open--;
  }
}
