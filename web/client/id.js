/**
 * Returns a random unique ID for a request, device or browser tab.
 * @returns {string}
 */
export const newId = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => byte.toString(16).padStart(2, '0')).join('');
