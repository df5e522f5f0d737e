// Follows the changes of a poll that cause no event: its end, and the votes on a channel's older posts.
import { refreshPoll } from '../../client/view/polls.js';
import { inView } from '../presence.js';

const SETTLE_MS = 300; // delay after scrolling or rendering
const REFRESH_MS = 25000; // just below the interval at which presence.js renders an idle page
const TIMER_MAX_MS = 2 ** 31 - 1;

export class PollUpdates {
  /** @type {Set<number>} The times for which a timer is running. */
  #deadlines = new Set();
  /** @type {Set<string>} "CHAT SEQ" of the polls that were recently reloaded. */
  #fresh = new Set();
  #isDue = false;
  #model;

  /** @param {import('../view_model.js').Model} model */
  constructor(model) {
    this.#model = model;
    model.onChange(() => this.#schedule());
    model.dom.on('scroll', () => this.#schedule(), true);
  }

  /** @param {number} untilMs By the server's clock. */
  renderAt(untilMs) {
    const model = this.#model;
    const left = untilMs - model.serverNow;
    if (left <= 0 || this.#deadlines.has(untilMs)) return;
    this.#deadlines.add(untilMs);
    model.after(Math.min(left, TIMER_MAX_MS), () => {
      this.#deadlines.delete(untilMs);
      this.renderAt(untilMs); // the timer may be early
      model.changed();
    });
  }

  #schedule() {
    if (this.#isDue || !this.#model.chat?.channel) return;
    this.#isDue = true;
    this.#model.after(SETTLE_MS, () => this.#refresh());
  }

  #refresh() {
    const model = this.#model;
    this.#isDue = false;
    if (document.hidden || !model.client.connection.live) return;
    for (const node of model.dom.all('.messages').flatMap((list) => inView(list, '.poll'))) {
      const message = model.find(Number(node.parentElement?.dataset.seq));
      const key = `${model.openId} ${message?.seq}`;
      if (!message || this.#fresh.has(key)) continue;
      this.#fresh.add(key);
      model.after(REFRESH_MS, () => this.#fresh.delete(key));
      refreshPoll(model.client, message);
    }
  }
}
