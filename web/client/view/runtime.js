// The built-in APIs that phones lack in part. The shared modules call them through here, and never while they load, so
// that the phone screens can supply substitutes without changing an app's globals.

/** @type {Pick<typeof Intl, 'ListFormat' | 'Locale' | 'NumberFormat' | 'PluralRules' | 'RelativeTimeFormat'>} */
export let intl = Intl;

/** @param {typeof intl} substitute */
export function setIntl(substitute) {
  intl = substitute;
}

/** Parses an absolute URL, whose host is then in Punycode. Throws if the URL is invalid. @param {string} address */
export let parseUrl = (address) => new URL(address);

/** @param {typeof parseUrl} substitute */
export function setUrlParser(substitute) {
  parseUrl = substitute;
}

/**
 * `midnight` returns the start of a moment's calendar day, as a local time of Date. `hourCycle` overrides the region's.
 * @type {{midnight: (ms: number) => number, hourCycle?: 'h12' | 'h23'}}
 */
export let localTime = { midnight: (ms) => new Date(ms).setHours(0, 0, 0, 0) };

/** The formatters follow it when the language is applied again. @param {typeof localTime} substitute */
export function setLocalTime(substitute) {
  localTime = substitute;
}
