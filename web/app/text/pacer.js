// Limits how often an open stream is rendered. Each piece renders the whole text again, so a sender could otherwise keep
// the readers' pages busy with tiny pieces after a long one. Does not use the DOM.

const FREE_COST = 5000; // a cheaper text is rendered for every piece
const MARK_COST = 10; // of punctuation and line breaks, which can create elements; any other character costs 1
const COST_PER_MS = 100;
const PAUSE_MAX_MS = 2000;

export class Pacer {
  /** Changes when a pause has held back text, which must now be rendered. */
  version = 0;
  /** @type {Map<string, {text: string, drawn: unknown, isBehind?: boolean}>} The streams that are in a pause. */
  #paused = new Map();
  #model;

  /** @param {Pick<import('../view_model.js').Model, 'after' | 'changed'>} model */
  constructor(model) {
    this.#model = model;
  }

  /**
   * Returns the result of `draw`, or during a pause its result for an earlier part of the text.
   * @param {string} key Identifies the stream, and whatever else the result depends on.
   * @param {string} text
   * @param {() => unknown} draw
   */
  draw(key, text, draw) {
    const earlier = this.#paused.get(key);
    if (earlier && text.startsWith(earlier.text)) {
      earlier.isBehind ||= text !== earlier.text;
      return earlier.drawn;
    }
    const shown = { text, drawn: draw(), isBehind: false };
    const cost = text.length + (MARK_COST - 1) * text.replace(/[\p{L}\d ,.]+/gu, '').length;
    if (cost < FREE_COST) return shown.drawn;
    this.#paused.set(key, shown);
    const resume = () => {
      this.#paused.delete(key);
      if (!shown.isBehind) return;
      this.version++;
      this.#model.changed();
    };
    // The pause starts when the current render has ended.
    queueMicrotask(() => this.#model.after(Math.min(cost / COST_PER_MS, PAUSE_MAX_MS), resume));
    return shown.drawn;
  }
}
