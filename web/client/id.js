/** An id that nobody else has, for a request, a device or a tab of a browser. @returns {string} */
export const newId = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => byte.toString(16).padStart(2, '0')).join('');
