// Formats dates, times, file sizes, system messages, presence and errors for display. Does not use the DOM.
import { isImage } from './media/attachments.js';
import { isTextWithheld, voiceOf } from './media/metadata.js';
import { aliasOf, sanitizeName } from './names.js';
import { intl, localTime } from './runtime.js';
import { plainText } from './text/parser.js';
import { locale, onTextsChange, region, t } from './texts.js';
import { shownBody } from './translations.js';

/** @typedef {import('../index.js').Message} Message */
/** @typedef {import('./types.js').NameLookup} Names */

// ---- dates and times ----

const MINUTE_MS = 60000;
const DAY_MS = 24 * 60 * MINUTE_MS;

// Formatters are expensive to create, so they are cached until the time zone or the language changes.
let zone = '';
let formats = makeFormats();
onTextsChange(() => (formats = makeFormats()));

/** Returns the device's locale, unless the application has named a language or a region of its own. */
function regionalLocale() {
  try {
    return Intl.getCanonicalLocales(region)[0] ?? locale;
  } catch {
    return locale; // some systems report "C"
  }
}

// The region decides the clock and the order of a date. Words, such as "PM", and digits are those of the UI's language.
function makeFormats() {
  const regional = regionalLocale();
  const { numberingSystem } = new Intl.DateTimeFormat(locale).resolvedOptions();
  const { hour12, hourCycle } = new Intl.DateTimeFormat(regional, {
    hour: 'numeric',
    hourCycle: localTime.hourCycle,
  }).resolvedOptions();
  return {
    clock: new Intl.DateTimeFormat(hour12 ? locale : regional, {
      hour: 'numeric',
      minute: '2-digit',
      hourCycle,
      numberingSystem,
    }),
    weekday: new Intl.DateTimeFormat(locale, { weekday: 'short' }),
    day: new Intl.DateTimeFormat(locale, { weekday: 'long', day: 'numeric', month: 'long' }),
    dayOfYear: new Intl.DateTimeFormat(locale, { weekday: 'long', day: 'numeric', month: 'long', year: 'numeric' }),
    date: new Intl.DateTimeFormat(regional, { numberingSystem }),
  };
}
export function refreshTimeZone() {
  const now = Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (now !== zone) formats = makeFormats();
  zone = now;
}

/** @param {number} ms */
const midnight = (ms) => localTime.midnight(ms);
/** @param {number} ms */
const yearOf = (ms) => new Date(midnight(ms)).getFullYear();
/**
 * Returns the number of calendar days from `ms` to `now`. It rounds, because a day may have 23 or 25 hours.
 * @param {number} ms
 * @param {number} now
 */
const daysBetween = (ms, now) => Math.round((midnight(now) - midnight(ms)) / DAY_MS);

/** @param {number} ms */
export const formatTime = (ms) => formats.clock.format(ms);
/** Formats a moment within a sentence: the time if it is today, otherwise the date. @param {number} ms */
export const formatMoment = (ms, now = Date.now()) =>
  daysBetween(ms, now) === 0 ? formatTime(ms) : formats.date.format(ms);
/** Formats a timestamp for a list. The days of the past week have names. @param {number} ms */
export function formatTimestamp(ms, now = Date.now()) {
  const ago = daysBetween(ms, now);
  if (ago === 1) return t.yesterday;
  return ago > 1 && ago < 7 ? formats.weekday.format(ms) : formatMoment(ms, now);
}
/**
 * Formats the date separator above a day's messages.
 * @param {number} ms
 */
export function formatDay(ms, now = Date.now()) {
  const ago = daysBetween(ms, now);
  if (ago === 0) return t.today;
  if (ago === 1) return t.yesterday;
  return (yearOf(ms) === yearOf(now) ? formats.day : formats.dayOfYear).format(ms);
}
/**
 * @param {number} a
 * @param {number} b
 */
export const isSameDay = (a, b) => midnight(a) === midnight(b);

/** Formats a moment with its weekday, date, year and time. @param {number} ms */
export const formatFullTime = (ms) => `${formats.dayOfYear.format(ms)} · ${formatTime(ms)}`;

/** Formats the time at which a ban or an invite link expires. @param {number} ms */
export const formatDeadline = (ms) => `${formats.date.format(ms)} ${formatTime(ms)}`;

const UNITS = Object.entries({ day: 86400, hour: 3600, minute: 60, second: 1 });
/** Formats a duration in the largest unit that divides it evenly: 120 is "2 minutes". @param {number} seconds */
export function formatDuration(seconds) {
  const [unit, size] = UNITS.find(([, one]) => seconds % one === 0) ?? ['second', 1];
  return new intl.NumberFormat(locale, { style: 'unit', unit, unitDisplay: 'long' }).format(seconds / size);
}

/**
 * Formats a "last seen" time, which the server reports to the minute.
 * @param {number} ms
 */
export function formatLastSeen(ms, now = Date.now()) {
  const minutes = Math.floor((now - ms) / MINUTE_MS);
  if (minutes < 2) return t.justNow;
  if (minutes < 60) return new intl.RelativeTimeFormat(locale).format(-minutes, 'minute');
  const ago = daysBetween(ms, now);
  if (ago > 1) return t.onDay(formats.date.format(ms));
  return ago === 1 ? t.yesterdayAt(formatTime(ms)) : t.atTime(formatTime(ms));
}

// ---- messages ----

/**
 * Describes each rule other than the permissions, in a fixed order.
 * @param {import('../index.js').ChatRules} rules
 */
const rulePhrases = ({
  encrypted,
  disappearS,
  slowS,
  join,
  listed,
  read,
  grow,
  notify,
  listSubscribers,
  locks,
  keepDays,
}) => [
  encrypted === 'on' ? t.encryptedRule : '',
  disappearS ? t.timerRule(formatDuration(disappearS)) : t.timerOff,
  slowS ? t.slowRule(formatDuration(slowS)) : t.slowOff,
  join === 'anyone' ? t.anyoneJoins : t.invitedJoin,
  t.listedRule[listed === 'on' ? 'on' : 'off'],
  read === 'anyone' ? t.anyoneReads : t.subscribersRead,
  t.growRule[grow === 'on' ? 'on' : 'off'],
  t.notifyRule[notify === 'mentions' ? 'mentions' : 'all'],
  listSubscribers ? t.listSubscribersRule[listSubscribers === 'on' ? 'on' : 'off'] : '',
  ...Object.entries(t.lockable).map(([lock, what]) =>
    locks?.[/** @type {keyof typeof t.lockable} */ (lock)] ? t.lockedRule(what) : t.unlockedRule(what),
  ),
  t.kept(keepDays ?? 0),
];

/**
 * Describes the rules that an entry has changed. If the previous rules are unknown, describes all that are set.
 * @param {Message} message
 */
function describeRules({ rules = {}, previousRules, off }) {
  const before = previousRules ?? { disappearS: off ? 1 : 0 }; // `off` means that a timer was set
  const actions = /** @type {(keyof typeof t.doing)[]} */ (Object.keys(t.doing));
  const permissions = /** @type {const} */ (['member', 'admin', 'owner']).flatMap((role) => {
    const doing = actions.filter((one) => rules[one] === role && before[one] !== role).map((one) => t.doing[one]);
    return doing.length > 0 ? t.may(t.allowed[role], doing) : [];
  });
  const old = rulePhrases(before);
  const changes = [...permissions, ...rulePhrases(rules).filter((phrase, i) => phrase !== old[i])];
  return changes.length > 0 || previousRules ? changes.join('; ') : t.kept(0);
}

/**
 * @param {Names} names
 * @param {string} me
 * @param {string} user
 */
export const senderLabel = (names, me, user) => (user === me ? t.You : names.labelOf(user));

/** @param {Names} names @param {string} me @param {import('./names.js').Authored} message */
export const personLabel = (names, me, message) =>
  (message.sender !== me && aliasOf(message)) || senderLabel(names, me, message.sender ?? '');

/** Names the agent that has sent a message for its author, or returns ''. @param {Pick<Message, 'via'>} message */
export const viaLabel = ({ via }) => (via ? t.via(sanitizeName(via)) : '');

/** Adds a message's agent, if any, to the name of its sender. @param {string} name @param {Pick<Message, 'via'>} message */
export const withAgent = (name, message) => (message.via ? `${name} (${viaLabel(message)})` : name);

/** @param {Names} names @param {string} me @param {import('./names.js').Authored} message */
export const authorLabel = (names, me, message) => withAgent(personLabel(names, me, message), message);

const SIZES = ['byte', 'kilobyte', 'megabyte', 'gigabyte'];
/** @param {number} bytes */
export function formatSize(bytes) {
  const step = bytes < 1000 ? 0 : Math.min(SIZES.length - 1, Math.floor(Math.log10(bytes) / 3));
  const value = bytes / 1000 ** step;
  return new intl.NumberFormat([], {
    style: 'unit',
    unit: SIZES[step],
    unitDisplay: step === 0 ? 'long' : 'short', // the short form of "bytes" has no plural
    maximumFractionDigits: value < 10 && step > 0 ? 1 : 0,
  }).format(value);
}

/** A camera's file name says nothing. @param {import('../index.js').Attachment} file */
const fileLabel = (file) => (isImage(file) ? t.picture : sanitizeName(file.name ?? '') || file.ref);

// A quote can end anywhere in a poll's options, so this looks only for the first of them.
const POLL_OPTIONS = /\n1\ufe0f?\u20e3.*/s;

/**
 * Returns a message's shown text without markup, for previews and quotes.
 * @param {Partial<Message>} message
 * @param {boolean} [isOriginal] True to ignore a translation.
 */
export function textOf(message, isOriginal = false) {
  const { deleted, expiresMs, attachments = [], undecryptable, stream, contentType, poll } = message;
  const body = shownBody(message, isOriginal);
  if (deleted) return expiresMs ? t.disappeared : t.deleted;
  if (stream === 'open') return t.stream.open;
  if (undecryptable) return t.undecryptable[undecryptable];
  if (isTextWithheld(message)) return t.textUnavailable;
  if (!body && voiceOf(message)) return t.voiceMessage;
  if (body && poll) return `📊 ${plainText(body.replace(POLL_OPTIONS, ''), contentType)}`;
  const labels = new Set(attachments.filter(({ preview }) => !preview).map(fileLabel));
  return plainText(body, contentType, stream) || [...labels].join(', ');
}

/**
 * Describes a change of a group's name or photo.
 * @param {Message} message
 * @param {string} who
 * @param {boolean} isChannel
 */
function describeCard({ name = '', attachments, off }, who, isChannel) {
  if (attachments) return (isChannel ? t.newChannelPicture : t.newPicture)(who);
  if (off) return (isChannel ? t.noChannelPicture : t.noPicture)(who);
  return (isChannel ? t.renamedChannel : t.renamed)(who, sanitizeName(name));
}

/**
 * @param {Message} message
 * @param {Names} names
 * @param {string} me
 */
export function describe(message, names, me, isChannel = false) {
  const who = authorLabel(names, me, message);
  const users = (message.users ?? []).map((user) => (user === me ? t.you : names.labelOf(user)));
  switch (message.kind) {
    case 'text':
      return textOf(message);
    case 'created':
      return t.started(who, sanitizeName(message.name ?? ''));
    case 'added':
      return message.users?.join() === message.sender ? t.joined(who) : t.added(who, users);
    case 'removed':
      return message.chatDeleted ? t.chatWasDeleted : t.removed(who, users);
    case 'left':
      return t.left(who);
    case 'renamed':
      return describeCard(message, who, isChannel);
    case 'role':
      return t.gaveRole(who, users, t.titles[/** @type {keyof typeof t.titles} */ (message.role ?? 'member')]);
    case 'rules':
      // Only a conversion between group and channel lists users.
      if (users.length > 0) return (message.channel ? t.madeChannel : t.madeGroup)(who);
      return t.changedRules(who, describeRules(message));
    default:
      return '';
  }
}

// ---- presence ----

/** @typedef {import('../index.js').PersonNow} PersonNow */

/**
 * Returns true if the server hides this user's presence. The server does so for non-contacts and for users who choose
 * to hide it, and reports `offline` without a last-seen time. Such a user may be online, so the app shows no status.
 * @param {PersonNow} [person]
 */
export const isPresenceHidden = (person) => person?.state === 'offline' && !person.lastSeenMs;

/** @param {PersonNow} [person] */
export function presenceText(person) {
  if (!person || isPresenceHidden(person) || person.state === 'unknown') return '';
  if (person.state === 'offline') return t.lastSeen(formatLastSeen(person.lastSeenMs ?? 0));
  const state = t.states[person.state ?? 'unknown'];
  return person.text ? `${state}: ${person.text}` : state;
}

// ---- errors ----

/** @param {number} count */
export const unsentText = (count) => t.unsent(count);

/** @param {number} [ms] */
const untilText = (ms) => (ms ? ` ${t.until(formatDeadline(ms))}` : '');

/** @param {Pick<import('../index.js').Chat, 'restriction'>} subject A chat or an error. */
export const restrictionText = ({ restriction }) =>
  restriction && (restriction.kind === 'muted' ? t.youAreMuted : t.youAreBanned)(untilText(restriction.untilMs));

const WITHOUT_REASON = /^The message was rejected by moderation\.$/; // the server's text if the webhook gives none
const END_OF_BAN = /\d{4}-\S+Z/; // only the message has it

/** The causes that an error's general text would hide. Only the server's message names them. */
const CAUSES = /** @type {const} */ ([
  ['reports', /open reports/],
  ['reported', /already reported/],
  ['votes', /no further vote/],
  ['pollEnded', /poll has ended/],
  ['reactions', /reactions per/],
  ['lastAdmin', /before you leave/],
  ['admins', /admins and bots/],
  ['late', /time limit for changing/],
  ['rank', /higher rank/],
  ['unbanFirst', /Lift the ban/],
  ['history', /cannot become a channel/],
  ['limit', /which is the limit/],
]);
const WITH_CAUSE = ['invalid', 'denied', 'conflict', 'too_many_members'];
const CHANNEL_POSTS = /channel is receiving too many posts/;
const BANNED_USER = /^User (.+) is banned from/;

/** @param {{name: string, message: string}} error */
function causeText({ name, message }) {
  if (name === 'rate_limited' && CHANNEL_POSTS.test(message)) return t.channelBusy;
  if (!WITH_CAUSE.includes(name)) return undefined;
  const banned = BANNED_USER.exec(message);
  if (banned) return t.userIsBanned(banned[1]);
  const cause = CAUSES.find(([, pattern]) => pattern.test(message));
  return cause && t.causes[cause[0]];
}

/**
 * Returns the text that the user sees. The messages of the server and the SDK are for developers, except for a
 * moderation webhook's reason. An application's own error, which has no code, keeps its message.
 * @param {{name: string, message: string, code?: unknown} & Pick<import('../index.js').Chat, 'restriction'>} error
 * @param {string} [otherwise] For an error of the server or the SDK that has no text of its own.
 */
export function errorMessage(error, otherwise = t.otherProblem) {
  const { name, message, code } = error;
  const text =
    restrictionText(error) ?? causeText(error) ?? /** @type {Record<string, string | undefined>} */ (t.problems)[name];
  if (text !== undefined) return text;
  if (name === 'banned') return t.accountBanned(untilText(Date.parse(END_OF_BAN.exec(message)?.[0] ?? '')));
  if (name === 'refused' && code) return WITHOUT_REASON.test(message) ? t.rejectedByModeration : message;
  return typeof code === 'number' ? otherwise : message;
}
