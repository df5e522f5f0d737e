// A browser has no secure store. Any script on the page's origin can read these values.

/** @type {typeof import('./secrets.js').readSecret} */
export const readSecret = async (key) => localStorage.getItem(`parley.${key}`);

/** @type {typeof import('./secrets.js').writeSecret} */
export const writeSecret = async (key, value) => localStorage.setItem(`parley.${key}`, value);
