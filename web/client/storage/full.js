// SQLite reports an I/O error if the disk fills during a sync.
const FULL = /QuotaExceeded|ENOSPC|EDQUOT|NO_SPACE|disk is full|disk I\/O error/;

/** Returns true if a storage has failed because this device's disk or quota is full. @param {any} error */
export const isFull = (error) => FULL.test(`${error?.code} ${error}`);
