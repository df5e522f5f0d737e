// The word list and the link rule. Libraries know the spellings and link forms that a regular expression misses.
import { LinkifyIt } from 'linkify-it';
import {
  asteriskCensorStrategy,
  englishDataset,
  englishRecommendedTransformers,
  RegExpMatcher,
  TextCensor,
} from 'obscenity';

const ALLOWED_DOMAINS = ['example.com']; // with their subdomains

const words = new RegExpMatcher({ ...englishDataset.build(), ...englishRecommendedTransformers });
const censor = new TextCensor().setStrategy(asteriskCensorStrategy());
// fuzzyLink also finds spam.com without a scheme. With urlAuth, https://example.com@spam.com is one link to spam.com.
const links = new LinkifyIt({ fuzzyLink: true, fuzzyEmail: false, urlAuth: true }).add('mailto:', null);

/** @param {string} text */
export const hasProfanity = (text) => words.hasMatch(text);

/** Replaces each listed word with asterisks. @param {string} text */
export const mask = (text) => censor.applyTo(text, words.getAllMatches(text));

/** @param {{ url: string }} link */
function isAllowed({ url }) {
  const absolute = url.startsWith('//') ? `https:${url}` : url;
  if (!URL.canParse(absolute)) return false;
  const { hostname } = new URL(absolute);
  return ALLOWED_DOMAINS.some((domain) => hostname === domain || hostname.endsWith(`.${domain}`));
}

/** @param {string} text */
export const hasForeignLink = (text) => !(links.match(text) ?? []).every(isAllowed);
