// Substitutes for the parts of Intl that Hermes lacks, as far as the shared view logic calls them. They cover the
// languages of the string tables, and use English for any other. An app's own polyfills take precedence, and no global
// is changed.
import { language, selectLanguage } from '../../view/texts.js';
import { WORDS } from './intl_words.js';

/** @typedef {import('./intl_words.js').Forms} Forms */

const wordsOf = (/** @type {string} */ tag) => WORDS[selectLanguage([tag])];

/**
 * Formats a count with the plural form that it needs.
 * @param {string} tag
 * @param {Forms} forms
 * @param {number} count
 * @param {Intl.NumberFormatOptions} [options]
 */
function formatCount(tag, forms, count, options) {
  const pattern = forms[wordsOf(tag).plural(count)] ?? forms.other;
  return pattern.replace('#', new Intl.NumberFormat(tag, options).format(count));
}

class PluralRules {
  /** @param {string} tag */
  constructor(tag) {
    this.select = wordsOf(tag).plural;
  }
}

class ListFormat {
  #words;

  /** @param {string} tag */
  constructor(tag) {
    this.#words = wordsOf(tag);
  }
  /** @param {string[]} items */
  format(items) {
    if (items.length < 2) return items.join('');
    const last = items[items.length - 1];
    return `${items.slice(0, -1).join(', ')} ${this.#words.and?.(last) ?? 'and'} ${last}`;
  }
}

/** Formats only minutes in the past, which is all that "last seen" needs. */
class RelativeTimeFormat {
  #tag;

  /** @param {string} tag */
  constructor(tag) {
    this.#tag = tag;
  }
  /** @param {number} minutes Negative. */
  format(minutes) {
    return formatCount(this.#tag, wordsOf(this.#tag).minutesAgo, -minutes);
  }
}

/** Formats only the style 'unit'. */
class UnitFormat {
  #tag;
  #options;

  /**
   * @param {string | []} tag An empty list selects the language of the screens.
   * @param {{unit: import('./intl_words.js').Unit, maximumFractionDigits?: number}} options
   */
  constructor(tag, options) {
    this.#tag = typeof tag === 'string' ? tag : language;
    this.#options = options;
  }
  /** @param {number} value */
  format(value) {
    const { unit, maximumFractionDigits = 3 } = this.#options;
    // The plural form depends on the number that is shown.
    const rounded = Number(value.toFixed(maximumFractionDigits));
    return formatCount(this.#tag, wordsOf(this.#tag).units[unit], rounded, { maximumFractionDigits });
  }
}

/** @type {[script: string, languages: RegExp][]} */
const RIGHT_TO_LEFT = [
  ['Arab', /^(ar|ckb|fa|ks|ps|sd|ug|ur)$/],
  ['Hebr', /^(he|iw|yi)$/],
  ['Nkoo', /^nqo$/],
  ['Rohg', /^rhg$/],
  ['Syrc', /^syr$/],
  ['Thaa', /^dv$/],
];

/** Knows the default script of right-to-left languages only, which is enough to choose the direction of the layout. */
class Locale {
  /** @param {string} tag In canonical form. */
  constructor(tag) {
    const [name, second = ''] = tag.split('-');
    this.script = /^[A-Z][a-z]{3}$/.test(second) ? second : RIGHT_TO_LEFT.find(([, names]) => names.test(name))?.[0];
  }
  maximize() {
    return this;
  }
}

// Hermes has NumberFormat, but leaves the style 'unit' to the operating system, and the result differs between the
// platforms and their versions. FormatJS marks its replacement as `polyfilled`.
const hasReliableUnits = () => !('HermesInternal' in globalThis) || 'polyfilled' in Intl.NumberFormat;

/** The argument for setIntl(). It looks up each class on use, because an app may install its polyfills late. */
export const phoneIntl = /** @type {typeof import('../../view/runtime.js').intl} */ ({
  get ListFormat() {
    return Intl.ListFormat ?? ListFormat;
  },
  get Locale() {
    return Intl.Locale ?? Locale;
  },
  get NumberFormat() {
    return hasReliableUnits() ? Intl.NumberFormat : UnitFormat;
  },
  get PluralRules() {
    return Intl.PluralRules ?? PluralRules;
  },
  get RelativeTimeFormat() {
    return Intl.RelativeTimeFormat ?? RelativeTimeFormat;
  },
});
