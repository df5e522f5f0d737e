import en from './en.js';

/** The strings of the phone screens, by the names of the shared tables. A missing string is English. */
export const TABLES = { en };
