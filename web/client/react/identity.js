// The client returns new objects for unchanged data, for example after a reload. These functions keep the old objects,
// so that a memoized row does not render again.

/** Compares JSON values. An undefined field equals a missing one. @param {any} a @param {any} b @returns {boolean} */
function isEqual(a, b) {
  if (a === b) return true;
  if (!a || !b || typeof a !== 'object' || typeof b !== 'object' || Array.isArray(a) !== Array.isArray(b)) return false;
  return Object.keys({ ...a, ...b }).every((key) => isEqual(a[key], b[key]));
}

/**
 * Returns `items`, with each one that equals an old item replaced by that item. Returns `old` if nothing has changed.
 * @template T
 * @param {T[]} old @param {T[]} items @param {(item: T) => unknown} keyOf
 */
export function reusing(old, items, keyOf) {
  const known = new Map(old.map((item) => [keyOf(item), item]));
  const result = items.map((item) => {
    const before = known.get(keyOf(item));
    return before && isEqual(before, item) ? before : item;
  });
  return result.length === old.length && result.every((item, i) => item === old[i]) ? old : result;
}

/**
 * Returns a function that selects the messages of an outbox. Its result stays the same when other items change, such as
 * drafts and read positions.
 */
export function sendsSelector() {
  /** @type {import('../index.js').Pending[]} */
  let source = [];
  let sends = source;
  return (/** @type {{pending: typeof source}} */ { pending }) => {
    if (pending === source) return sends;
    source = pending;
    const messages = pending.filter(({ type }) => type === 'send');
    sends = reusing(sends, messages, ({ id }) => id);
    return sends;
  };
}
