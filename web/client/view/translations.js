// Selects the text that a message shows: its translation, or else its body. docs/guides/annotations.md has the format.
import { splitPoll } from './poll_text.js';
import { readerTag } from './texts.js';

/** @typedef {Partial<import('../index.js').Message>} Message */

const TRANSLATIONS = 'parley.translations';

/**
 * Returns the value of a metadata key only if a backend's patch has written it, because a sender can write any key.
 * @param {Message} message
 * @param {string} key
 * @returns {unknown}
 */
export function annotationOf({ metadata, patchedKeys, encrypted, deleted, stream }, key) {
  if (encrypted || deleted || stream === 'open' || !patchedKeys?.includes(key)) return undefined;
  return metadata?.[key];
}

/** @param {unknown} value @returns {value is string} */
export const isText = (value) => typeof value === 'string' && value.trim() !== '';

/** @param {string} tag */
function subtagsOf(tag) {
  const [language, ...rest] = tag.toLowerCase().split(/[-_]/);
  const region = rest.find((subtag) => /^([a-z]{2}|\d{3})$/.test(subtag));
  let script = rest.find((subtag) => /^[a-z]{4}$/.test(subtag));
  if (language === 'zh') script ??= /^(tw|hk|mo)$/.test(region ?? '') ? 'hant' : 'hans';
  return { language, script, region };
}

/**
 * Returns the tag with the reader's language and script. The reader's region is best, and then no region.
 * @param {string[]} tags
 * @param {string} reader
 */
function closestTag(tags, reader) {
  const { language, script, region } = subtagsOf(reader);
  const readable = tags
    .map((tag) => ({ tag, ...subtagsOf(tag) }))
    .filter((one) => one.language === language && (!one.script || !script || one.script === script));
  return (readable.find((one) => one.region === region) ?? readable.find((one) => !one.region) ?? readable[0])?.tag;
}

/**
 * Returns the message's text in the reader's language, unless the original is the same. A reader's second language does
 * not count, because the original may be in the first.
 * @param {Message} message
 * @returns {{tag: string, body: string} | undefined}
 */
export function translationOf(message, reader = readerTag) {
  const all = annotationOf(message, TRANSLATIONS);
  if (!all || typeof all !== 'object' || !message.body) return undefined;
  if (message.system && !message.attachments) return undefined; // its row has no switch to the original
  const texts = new Map(Object.entries(all).filter(([, text]) => isText(text)));
  const tag = closestTag([...texts.keys()], reader);
  if (!tag) return undefined;
  const body = texts.get(tag);
  const losesOptions = splitPoll(message) && !splitPoll({ body, poll: message.poll });
  return body === message.body || losesOptions ? undefined : { tag, body };
}

/**
 * Returns the text that a message shows, with its markup. Only an edit starts from `body` instead.
 * @param {Message} message
 * @param {boolean} [isOriginal] True if the user has asked for the original.
 */
export const shownBody = (message, isOriginal = false) =>
  (isOriginal ? undefined : translationOf(message)?.body) ?? message.body ?? '';

/**
 * A quote has no annotations. Where this is true for a loaded message, views therefore load the quoted ones.
 * @param {Message} message
 */
export const hasTranslations = ({ patchedKeys }) => Boolean(patchedKeys?.includes(TRANSLATIONS));
