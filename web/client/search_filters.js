// The filters of a search (docs/guides/search.md).

/** The filters as fields of the request `search`. */
export const SEARCH_FILTERS = ['sender', 'sinceMs', 'untilMs', 'hasFile', 'exclude'];

/** @param {import('./index.js').SearchFilters} options */
export const hasFilter = ({ sender, since, until, hasFile, exclude }) =>
  Boolean(sender || since || until || hasFile || exclude);
