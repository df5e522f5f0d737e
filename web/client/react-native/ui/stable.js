// Hooks that keep values stable, so that props which an app writes inline do not render all rows again.
import { useInsertionEffect, useRef, useState } from 'react';

/**
 * Returns true for an array or an object literal. The results of `memo()` and `lazy()` look like literals, but React
 * compares them by identity.
 * @param {any} value
 */
const isData = (value) =>
  Array.isArray(value) || (Boolean(value) && Object.getPrototypeOf(value) === Object.prototype && !value.$$typeof);

/** @param {any} a @param {any} b @returns {boolean} */
function hasSameContent(a, b) {
  if (Object.is(a, b)) return true;
  if (!isData(a) || !isData(b)) return false;
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => key in b && hasSameContent(a[key], b[key]));
}

/**
 * Returns the same object as in the last render, unless its content has changed.
 * @template T
 * @param {T} value Must not be a function, or contain one that the calling component creates in each render.
 */
export function useStable(value) {
  const [kept, setKept] = useState(value);
  if (hasSameContent(kept, value)) return kept;
  setKept(value);
  return value;
}

/**
 * Returns a ref to the value of the last render, for event handlers that must keep their identity.
 * @template T
 * @param {T} value
 */
export function useLatest(value) {
  const latest = useRef(value);
  // An insertion effect runs before the layout effects of children, which may already call a handler.
  useInsertionEffect(() => {
    latest.current = value;
  });
  return latest;
}
