// Keeps previews of the photos that this tab sent most recently, so that the app can show them without a download. Does
// not use the DOM.

export const PREVIEWS_MAX = 30;

/** @type {Map<string, string>} Ref -> data URL of the preview, oldest first. */
export const localPreviews = new Map();

/**
 * Keeps a preview, and evicts the oldest one beyond the limit. An evicted photo loads from the server like any other.
 * @param {string} ref
 * @param {string} address
 */
export function keepPreview(ref, address) {
  localPreviews.delete(ref);
  localPreviews.set(ref, address);
  const [oldest] = localPreviews.keys();
  if (localPreviews.size > PREVIEWS_MAX) localPreviews.delete(oldest);
}
