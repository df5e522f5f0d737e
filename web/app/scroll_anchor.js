// Keeps the reader's position in a list of messages. Visible rows stay in place when content above or below changes. A
// list at its end follows new content, until the user scrolls up by any distance or selects text.

/** @typedef {import('./view_model.js').Model} Model */

const NEAR_PX = 80; // scrolling down to within this distance of the end resumes following
const VISIBLE_PX = 32; // the last row is in view within this distance of the end
const IDLE_MS = 700; // a gesture is over after this long without input or movement
const SPARE_ROWS = 8; // the rows that can replace an anchor that disappears

const endOf = (/** @type {HTMLElement} */ box) => box.scrollHeight - box.clientHeight;

/**
 * Returns the rows that must stay in place, starting with the one that the user is probably reading.
 * @param {HTMLElement} box
 */
function rowsInView(box) {
  const top = box.scrollTop + box.offsetTop;
  // A thread's earlier replies load below its root, which must then give way.
  const scope = box.querySelector(':scope > #thread-earlier') ? '#thread-earlier ~ *' : '';
  const all = /** @type {HTMLElement[]} */ ([...box.querySelectorAll(`${scope} [data-seq]`)]);
  const rows = all.filter((row) => row.offsetHeight); // a page can hide rows through their parts
  const first = rows.findIndex((row) => {
    const isRead = row.offsetTop >= top || row.hasAttribute('aria-busy') || row === rows.at(-1);
    return row.offsetTop + row.offsetHeight > top + (isRead ? 0 : box.clientHeight / 2);
  });
  return rows.slice(first, first + SPARE_ROWS);
}

export class ScrollAnchor {
  /** True while the list follows its end. */
  isPinned = true;
  /** @type {{row: HTMLElement, top: number, px: number}[]} The rows in view. `px` is the height above the view. */
  rows = [];
  #top = 0; // the last scroll position
  #end = -1; // the largest scroll position, when the list last caught up with it
  #wasHidden = false;
  #isScrolled = false; // by the user, since takeView() and the app's last move
  #gesture = 0; // the timer that ends the user's gesture
  /** @type {HTMLElement | undefined} */
  #box;
  #model;
  #id;

  /** @param {Model} model @param {string} id The ID of the scrolling element. */
  constructor(model, id) {
    this.#model = model;
    this.#id = id;
    model.onClose(() => clearTimeout(this.#gesture));
  }

  /** The scrolling element, or undefined while it is absent, hidden or collapsed. */
  get box() {
    const box = this.#model.dom.byId(this.#id);
    const frame = this.#model.dom.byId('frame');
    return box?.clientHeight && (!frame || frame.clientHeight * frame.clientWidth) ? box : undefined;
  }

  /** True if the last row is in view. */
  get isAtEnd() {
    const { box } = this;
    return box !== undefined && endOf(box) - box.scrollTop < VISIBLE_PX;
  }

  /**
   * Returns the seqs of the nearest rows outside the view, and whether the user has scrolled since the last call. A row
   * is below the view until its end shows.
   */
  takeView() {
    const { box } = this;
    if (!box) return undefined;
    const top = box.scrollTop + box.offsetTop;
    const bottom = this.isAtEnd ? Infinity : top + box.clientHeight;
    const rows = /** @type {HTMLElement[]} */ ([...box.querySelectorAll('[data-seq]')]).filter(
      (row) => row.offsetHeight,
    );
    const above = rows.findLast((row) => row.offsetTop + row.offsetHeight <= top)?.dataset;
    const below = rows.find((row) => row.offsetTop + row.offsetHeight > bottom)?.dataset;
    const isScrolled = this.#isScrolled;
    this.#isScrolled = false;
    return { after: Number(above?.seq ?? 0), before: Number(below?.from ?? below?.seq ?? Infinity), isScrolled };
  }

  /** Goes to the end with the next call of restore(), and follows it. */
  pin() {
    clearTimeout(this.#gesture);
    this.#gesture = 0;
    this.#box?.removeAttribute('data-scrolling');
    this.isPinned = true;
    this.#isScrolled = false;
    this.#end = -1;
  }

  /**
   * Pauses following. Setting the position would cancel a smooth scroll before it has moved the list, and would move
   * the text under a finger or a mouse button.
   */
  #hold() {
    clearTimeout(this.#gesture);
    this.#gesture = window.setTimeout(() => {
      this.#gesture = 0;
      this.#box?.removeAttribute('data-scrolling');
      this.#model.changed();
    }, IDLE_MS);
  }

  /** @param {HTMLElement} box */
  #attach(box) {
    if (this.#box) this.pin();
    this.#box = box;
    // The button that stops a stream stays under the pointer only if the list keeps following.
    const hold = (/** @type {Event} */ e) => /** @type {Element} */ (e.target).closest('.stream') || this.#hold();
    for (const type of ['wheel', 'keydown', 'pointerdown', 'touchmove'])
      box.addEventListener(type, hold, { passive: true, signal: this.#model.signal });
  }

  /** Accounts for the user's scrolling, and for changes of the layout, since the last call of any method. */
  update() {
    const { box } = this;
    if (box && box === this.#box && !this.#wasHidden) {
      const below = endOf(box) - box.scrollTop;
      const moved = box.scrollTop - Math.min(this.#top, endOf(box)); // a list that shrinks moves by itself
      this.#top += moved;
      if (moved && (below > 1 || moved > 1)) {
        this.isPinned = moved > 0 && (this.isPinned || below < NEAR_PX);
        this.#isScrolled = true;
        box.setAttribute('data-scrolling', ''); // shows the floating date
        this.#hold();
      }
    }
    this.restore();
  }

  /** Restores the position after a synchronous change of the page, before which the caller has called update(). */
  restore() {
    const { box } = this;
    this.#wasHidden = !box;
    if (!box) return;
    if (box !== this.#box) this.#attach(box);
    const end = endOf(box);
    if (this.#end >= 0 && end > this.#end && this.#model.dom.hasSelection(box)) this.isPinned = false;
    let top = this.#top;
    if (this.isPinned && !this.#gesture) {
      if (end !== this.#end) top = end + 1; // scrollHeight is rounded
    } else {
      const anchor = this.rows.find(({ row }) => row.offsetHeight);
      if (anchor) top += anchor.row.offsetTop - anchor.top;
    }
    if (top !== box.scrollTop) box.scrollTop = top;
    if (!this.isPinned || !this.#gesture) this.#end = end;
    this.#record(box);
  }

  /** Scrolls the list on the app's behalf. @param {(box: HTMLElement) => void} scroll */
  move(scroll) {
    this.pin();
    this.restore();
    const { box } = this;
    if (!box) return;
    scroll(box);
    this.isPinned = false;
    this.#record(box);
  }

  /** @param {HTMLElement} box */
  #record(box) {
    this.#top = box.scrollTop;
    this.isPinned ||= endOf(box) - box.scrollTop <= 1;
    this.rows = rowsInView(box).map((row) => ({
      row,
      top: row.offsetTop,
      px: box.scrollTop + box.offsetTop - row.offsetTop,
    }));
  }
}
