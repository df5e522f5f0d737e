// Recognizes the encryption library's errors on a full disk. ../storage/full.js does that for the storages.

// The library hides why a commit was aborted.
const FULL = /QuotaExceeded|NO_SPACE|to be committed, but it was aborted/;
const SERVER_CODES_FROM = 100;

/** Returns true if the library's databases have failed because the disk or quota is full. @param {any} error */
export const isFull = (error) => !(error?.code >= SERVER_CODES_FROM) && FULL.test(`${error}`);
