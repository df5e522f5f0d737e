// Runs the libraries of extras.js on the nodes of formulas and code, in slices that leave the page responsive.
import { OnDemand } from './on_demand.js';
import { selectionModule } from './streaming.js';

/** @typedef {(node: HTMLElement, detail: string) => void} Painter Replaces the text in a node. */

const SLICE_MS = 25; // after this much work, the page gets to handle input before the work continues

export class Queue {
  #painter;
  /** @type {Map<HTMLElement, string>} */
  #waiting = new Map();
  #spentMs = 0;
  #isScheduled = false;

  /** @param {(query: string) => Promise<Painter>} load */
  constructor(load) {
    this.#painter = new OnDemand(load);
  }

  /** Paints a node at once if possible, so that a streamed text does not flicker. @type {Painter} */
  add(node, detail) {
    this.#waiting.set(node, detail);
    this.#paint(node, detail);
    this.resume();
  }

  /** @type {Painter} */
  #paint(node, detail) {
    if (!this.#painter.value || this.#spentMs > SLICE_MS) return;
    this.#waiting.delete(node);
    const start = performance.now();
    try {
      this.#painter.value(node, detail);
    } catch {
      // The text is not valid, and stays as typed.
    }
    this.#spentMs += performance.now() - start;
  }

  async resume() {
    if (this.#isScheduled || (this.#waiting.size === 0 && this.#spentMs === 0)) return;
    this.#isScheduled = true;
    await Promise.all([this.#painter.load(), selectionModule.load()]);
    await new Promise((done) => setTimeout(done));
    this.#isScheduled = false;
    this.#spentMs = 0;
    const roots = new Set([...this.#waiting.keys()].map((node) => node.getRootNode()));
    const selections = [...roots].map((root) => selectionModule.value?.saveSelection(root));
    // The newest messages are last, and are most likely in view.
    for (const [node, detail] of [...this.#waiting].reverse())
      if (node.isConnected) this.#paint(node, detail);
      else this.#waiting.delete(node);
    for (const restore of selections) restore?.();
    if (this.#painter.value) this.resume();
  }
}
