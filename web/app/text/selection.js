// Keeps the user's selection while a message grows or is edited. The browser drops a selection if its text node
// changes, and Markdown that arrives in pieces also replaces whole elements, so the selection is saved as text offsets.

/** @typedef {[Node, number]} Point */

/**
 * Returns the anchor and the focus of the selection, if both are in this tree.
 * @param {Node} root
 * @returns {Point[]}
 */
function pointsIn(root) {
  // Chromium has a selection for each shadow root, and Safari reveals the nodes only through getComposedRanges().
  const own = /** @type {Partial<Document>} */ (root).getSelection?.();
  const selection = /** @type {any} */ (own ?? getSelection());
  if (!selection) return []; // Firefox has none in a hidden frame
  const { anchorNode, anchorOffset, focusNode, focusOffset } = selection;
  if (root.contains(anchorNode) && root.contains(focusNode))
    return [
      [anchorNode, anchorOffset],
      [focusNode, focusOffset],
    ];
  const [range] = (!own && selection.getComposedRanges?.(root)) || [];
  if (!root.contains(range?.startContainer ?? null) || !root.contains(range.endContainer)) return [];
  /** @type {Point[]} */
  const points = [
    [range.startContainer, range.startOffset],
    [range.endContainer, range.endOffset],
  ];
  return selection.direction === 'backward' ? points.reverse() : points;
}

/** @param {Point[]} points */
function isInOrder([first, second]) {
  const range = new Range();
  range.setStart(...first);
  return range.comparePoint(...second) >= 0;
}

/** Returns the message text that contains a point, and the point's offset in it. @param {Point} point */
function locate(point) {
  const [node] = point;
  const body = (node instanceof Element ? node : node.parentElement)?.closest('.body');
  if (!body) return undefined;
  const before = new Range();
  before.setStart(body, 0);
  before.setEnd(...point);
  return { body, offset: String(before).length, text: body.textContent ?? '' };
}

/**
 * @param {Element} body
 * @param {number} offset
 * @param {boolean} isStart Between two nodes, the start of a selection belongs to the second.
 * @returns {Point}
 */
function pointAt(body, offset, isStart) {
  const walker = document.createTreeWalker(body, NodeFilter.SHOW_TEXT);
  let rest = offset;
  while (walker.nextNode()) {
    const { length } = /** @type {Text} */ (walker.currentNode);
    if (rest + Number(isStart) <= length) return [walker.currentNode, rest];
    rest -= length;
  }
  return [body, body.childNodes.length];
}

/** @typedef {NonNullable<ReturnType<typeof locate>>} Place */

/**
 * Returns the offset of one end of the selection in the current text, or -1 if the selected text is gone.
 * @param {Place} place
 * @param {Place | undefined} other The other end.
 * @param {boolean} isStart
 */
function offsetNow({ body, offset, text }, other, isStart) {
  const limit = other?.body === body ? other.offset : isStart ? text.length : 0;
  const start = Math.min(offset, limit);
  const selected = text.slice(start, Math.max(offset, limit));
  const now = body.textContent ?? '';
  const found = now.startsWith(selected, start) ? start : now.indexOf(selected); // an edit may have moved the text
  return found < 0 ? -1 : offset + found - start;
}

/**
 * Records the selection before a render. A caret counts too, because a drag starts with one.
 * @param {Node} root The shadow root with the messages.
 * @returns {(() => void) | undefined} Call it after the render to select the same text again.
 */
export function saveSelection(root) {
  const points = pointsIn(root);
  const places = points.map(locate);
  if (!places.some(Boolean)) return undefined;
  const start = isInOrder(points) ? 0 : 1;
  return () => {
    const current = pointsIn(root);
    const wanted = places.map((place, i) => {
      if (!place?.body.isConnected) return current[i];
      const offset = offsetNow(place, places[1 - i], i === start);
      const kept = current[i] && locate(current[i]);
      const isKept = kept?.body === place.body && kept.offset === offset;
      return offset < 0 || isKept ? current[i] : pointAt(place.body, offset, i === start);
    });
    if (wanted.every(Boolean) && wanted.some((point, i) => point !== current[i]))
      getSelection()?.setBaseAndExtent(...wanted[0], ...wanted[1]);
  };
}

/**
 * Replaces the selected formulas with their source until the next frame. Call it in a `copy` event: the browser would
 * copy the symbols of a formula without their layout, so that a power becomes two numbers.
 * @param {Document | ShadowRoot} root
 */
export function showFormulaSources(root) {
  const points = pointsIn(root);
  if (points.length === 0) return;
  const [start, end] = isInOrder(points) ? points : [points[1], points[0]];
  const range = new Range();
  range.setStart(...start);
  range.setEnd(...end);
  const all = /** @type {NodeListOf<HTMLElement>} */ (root.querySelectorAll('.formula:has(> math)'));
  const formulas = range.collapsed ? [] : [...all].filter((node) => range.intersectsNode(node));
  if (formulas.length === 0) return;
  const [first, last] = [formulas[0], formulas[formulas.length - 1]];
  if (first.contains(range.startContainer)) range.setStartBefore(first);
  if (last.contains(range.endContainer)) range.setEndAfter(last);
  getSelection()?.setBaseAndExtent(range.startContainer, range.startOffset, range.endContainer, range.endOffset);
  // The messages keep their height, so that the list does not scroll.
  const bodies = [...new Set(formulas.map((node) => /** @type {HTMLElement} */ (node.closest('.body'))))];
  const heights = bodies.map((body) => getComputedStyle(body).height);
  for (const [i, body] of bodies.entries()) body.style.height = heights[i];
  const contents = formulas.map((node) => [...node.childNodes]);
  for (const node of formulas) node.textContent = node.dataset.source ?? '';
  requestAnimationFrame(() => {
    for (const [i, node] of formulas.entries()) node.replaceChildren(...contents[i]);
    for (const body of bodies) body.style.height = '';
  });
}
