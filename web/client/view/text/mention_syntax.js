// Finds @mentions in text. The composer and the message view share these rules. Does not use the DOM.
import { fold, matchesQuery } from '../../matching.js';
import { lacksParser, parse } from './parser.js';

/** @typedef {{user: string, name: string}} Name */

/** The mention of all members, typed as @all. Its `user` is empty, because "all" could be a real user's ID. */
export const EVERYBODY = { user: '', name: 'all' };

// An @ after one of these characters is part of an email address. The patterns in this file avoid lookbehind, which
// Safari supports only from version 16.4.
const ADDRESS_END = /[\p{Script=Latin}\d_@]$/u;
const NAME_GOES_ON = /^(?:[\p{L}\p{M}\p{N}_]|[.-][a-z\d])/iu;
// In these scripts, the next word or a particle follows a name without a space.
const UNSPACED =
  /^[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{sc=Hangul}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}]/u;
// A mention in these elements notifies no one.
const QUIET_TAGS = ['code', 'pre', 'listing', 'formula', 'a', 'link', 'blockquote'];
// Without a parser, this much of a text might be in such an element.
const MAYBE_QUIET = /`[\s\S]*|>.*|(?::\/\/|www\.)\S*/gi;

/** Chinese and Japanese keyboards type the full-width form. */
export const AT_SIGN = /[@＠]/;
const FULL_WIDTH = /[！-～]/g;
const FULL_WIDTH_OFFSET = 0xfee0;

/** Replaces full-width characters with ASCII. Unlike normalize(), it keeps all offsets. @param {string} text */
const narrow = (text) =>
  text.replace(FULL_WIDTH, (one) => String.fromCharCode(one.charCodeAt(0) - FULL_WIDTH_OFFSET)).replace(/\u3000/g, ' ');

/** Returns the form in which names are compared. @param {string} name */
export const comparable = (name) => narrow(name).toLowerCase();

/**
 * Returns the mentions in a text, in order. The longest name wins, so that "@Ann Lee" does not mention Ann.
 * EVERYBODY wins over an equal ID, and an ID over an equal name.
 * @param {string} written
 * @param {Name[]} names
 */
export function findMentions(written, names) {
  if (!AT_SIGN.test(written)) return [];
  const text = narrow(written);
  const rank = (/** @type {Name} */ one) =>
    3 * one.name.length + (one === EVERYBODY ? 2 : Number(one.name === one.user));
  const longestFirst = [...names]
    .sort((a, b) => rank(b) - rank(a))
    .map(({ user, name }) => ({ user, name: narrow(name) }));
  const found = [];
  for (let start = text.indexOf('@'), end = 0; start >= 0; start = text.indexOf('@', Math.max(start + 1, end))) {
    if (start > end && ADDRESS_END.test(text[start - 1])) continue;
    const match = longestFirst.find(({ name }) => isNameAt(text, start + 1, name));
    if (!match) continue;
    end = start + 1 + match.name.length;
    found.push({ user: match.user, start, end });
  }
  return found;
}

/**
 * @param {string} text
 * @param {number} at
 * @param {string} name
 */
function isNameAt(text, at, name) {
  const end = at + name.length;
  if (text.slice(at, end).toLowerCase() !== name.toLowerCase()) return false;
  const next = text.slice(end, end + 2);
  return UNSPACED.test(next) || !NAME_GOES_ON.test(next);
}

/** @param {import('./markdown.js').Node} node @returns {string[]} */
function ownWords(node) {
  if (typeof node === 'string') return [node];
  return QUIET_TAGS.includes(node.tag) ? [] : node.children.flatMap(ownWords);
}

/**
 * Returns true if mentionedUsers() may miss a mention until the parser has loaded, and requests the parser.
 * @param {string} text
 * @param {string} [contentType]
 */
export const mentionsAwaitParser = (text, contentType) =>
  AT_SIGN.test(text) && AT_SIGN.test(text.match(MAYBE_QUIET)?.join('') ?? '') && lacksParser(text, contentType);

/**
 * Returns the IDs of the users that a text mentions outside what its bubble shows as code, links and quotes.
 * @param {string} text
 * @param {Name[]} names
 * @param {string} [contentType]
 */
export function mentionedUsers(text, names, contentType) {
  // A name can look like markup or an address, so the parser gets a plain alias in its place.
  /** @type {Map<string, string>} */
  const aliases = new Map();
  let masked = '';
  let done = 0;
  for (const { user, start, end } of findMentions(text, names)) {
    if (!aliases.has(user)) aliases.set(user, `parleymention${aliases.size}`);
    masked += text.slice(done, start + 1) + aliases.get(user);
    done = end;
  }
  masked += text.slice(done);
  const words = lacksParser(masked, contentType)
    ? masked.replace(MAYBE_QUIET, ' ')
    : parse(masked, contentType).flatMap(ownWords).join('\n');
  const all = [...names, ...[...aliases].map(([user, name]) => ({ user, name }))];
  return new Set(findMentions(words, all).map(({ user }) => user));
}

/**
 * Returns the partial name if the text may end in an unfinished mention. A name can contain spaces.
 * @param {string} written
 */
export function begunMention(written) {
  const text = narrow(written);
  const at = text.lastIndexOf('@');
  const before = text.slice(0, Math.max(at, 0));
  const typed = text.slice(at + 1);
  const isInUrl = /:\/\/[!-~]*$/.test(written.slice(0, before.length));
  return at < 0 || /^\s|\n/.test(typed) || ADDRESS_END.test(before) || isInUrl ? undefined : typed;
}

/**
 * Returns the members to suggest for a partial name. `mention` is the member's name, or the ID if the name is
 * ambiguous. A complete mention gets no suggestions, so that Enter sends the message.
 * @param {Name[]} members
 * @param {string} typed
 * @param {number} limit
 * @param {boolean} mayMentionAll
 */
export function matchMembers(members, typed, limit, mayMentionAll) {
  const isSame = (/** @type {string} */ a, /** @type {string} */ b) => comparable(a) === comparable(b);
  const meansAll = (/** @type {string} */ name) => mayMentionAll && isSame(name, EVERYBODY.name);
  const mentionOf = (/** @type {Name} */ { user, name }) =>
    meansAll(name) || members.some((one) => one.user !== user && (isSame(one.name, name) || isSame(one.user, name)))
      ? user
      : name;
  const whole = typed.trimEnd();
  const isComplete = (/** @type {Name} */ one) =>
    isSame(`${one.user} `, typed) ||
    ((isSame(one.name, whole) || isSame(one.user, whole)) && isSame(mentionOf(one), whole));
  if (meansAll(whole) || members.some(isComplete)) return [];
  // A space or punctuation may end the mention, so text that contains any must match literally.
  const isWord = !/[\s\p{P}]/u.test(typed);
  const start = ` ${fold(typed)}`;
  const isMatch = (/** @type {string} */ text) =>
    ` ${fold(text)}`.includes(start) || (isWord && matchesQuery(text, typed));
  return members
    .filter(({ user, name }) => isMatch(name) || isMatch(user))
    .slice(0, limit)
    .map((one) => ({ ...one, mention: mentionOf(one) }));
}
