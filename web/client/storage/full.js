// Recognizes a full disk. It is not in errors.js, because an open tab of an earlier release loads the current encryption
// modules, and has its own version of that file.

// SQLite reports an I/O error if the disk fills during a sync. The encryption library hides why a commit was aborted.
const FULL = /QuotaExceeded|ENOSPC|EDQUOT|NO_SPACE|disk is full|disk I\/O error|to be committed, but it was aborted/;
const SERVER_CODES_FROM = 100;

/** Returns true if this device's disk or quota is full. @param {any} error */
export const isFull = (error) => !(error?.code >= SERVER_CODES_FROM) && FULL.test(`${error?.code} ${error}`);
