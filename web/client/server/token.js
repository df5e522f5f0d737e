// Signs the JWTs with which users connect (docs/guides/authentication.md), and those of their agents (agents.md).
import { Buffer } from 'node:buffer';
import { createHmac, randomUUID } from 'node:crypto';
import { inspect } from 'node:util';
import { findLoss, typeOf, warn } from './arguments.js';

const EXPIRES_IN_S = 3600;
const NAME_CHARACTERS = 64;
const NAME_BYTES = 256;
const AGENT_CHATS = 50;

/** @typedef {[expected: string, isValid: (value: any) => boolean]} Rule */

/** A value from 1e11 on is almost certainly in milliseconds. @param {any} value */
const isTime = (value) => Number.isFinite(value) && value < 1e11;
/** @type {[RegExp, number][]} */
const UNITS = [
  [/^(ms|msecs?|milliseconds?)$/, 0.001],
  [/^(s|secs?|seconds?)$/, 1],
  [/^(m|mins?|minutes?)$/, 60],
  [/^(h|hrs?|hours?)$/, 3600],
  [/^(d|days?)$/, 86400],
  [/^(w|weeks?)$/, 7 * 86400],
  [/^(y|yrs?|years?)$/, 365.25 * 86400],
];

/** Converts seconds, or a duration such as '5m', to seconds. Returns undefined if it is neither. @param {unknown} value */
function secondsOf(value) {
  const [, amount, unit = 's'] =
    /^([\d.]+) *([a-z]+)?$/.exec(typeof value === 'string' ? value.toLowerCase() : '') ?? [];
  const seconds =
    typeof value === 'number' ? value : Number(amount) * (UNITS.find(([name]) => name.test(unit))?.[1] ?? 0);
  return Number.isFinite(seconds) && seconds > 0 ? Math.ceil(seconds) : undefined;
}

const RIGHTS = ['read_only', 'parley-guest'];
/** @param {any} rights @returns {unknown[]} */
const wordsOf = (rights) => [rights].flat().flatMap((word) => word?.split?.(' ') ?? [word]);
const SPELLINGS = { read_only: /^read.?only$/i, 'parley-guest': /^(parley.?)?guest$/i };
/** The server would ignore a misspelled right, and leave the user unrestricted. @param {unknown[]} words */
const lacksIntendedRight = (words) =>
  Object.entries(SPELLINGS).some(
    ([right, spelling]) => !words.includes(right) && words.some((word) => spelling.test(String(word))),
  );
/** @type {Rule} */
const TIME = ['a time in Unix seconds', isTime];
/** @type {Rule} */
const NO_OPTION = ["replaced by rights: ['read_only']", (value) => !value];
/** @type {Record<string, Rule>} The server rejects a token that breaks one of these rules, or grants too much. */
const ENFORCED = {
  nbf: TIME,
  rights: [
    "an array of strings, with the exact names 'read_only' and 'parley-guest'",
    (value) => wordsOf(value).every((word) => typeof word === 'string') && !lacksIntendedRight(wordsOf(value)),
  ],
  readOnly: NO_OPTION,
  read_only: NO_OPTION,
};
/** @type {Record<string, Rule>} A claim that breaks its rule has no effect, but the token works. */
const CLAIMS = {
  exp: TIME,
  expiresIn: ["a positive number of seconds or a duration such as '5m'", (value) => secondsOf(value) !== undefined],
  iat: TIME,
  name: ['a string', (value) => typeof value === 'string'],
  device: [
    '1 to 64 characters from A-Za-z0-9_.:-',
    (value) => typeof value === 'string' && /^[\w.:-]{1,64}$/.test(value),
  ],
  jti: ['a string of at most 255 bytes', (value) => typeof value === 'string' && Buffer.byteLength(value) <= 255],
  rights: [
    "['read_only'], ['parley-guest'], both or empty",
    (value) => value.length === 0 || RIGHTS.some((right) => wordsOf(value).includes(right)),
  ],
  app: ['true or false', (value) => typeof value === 'boolean'],
};
/** @type {Record<string, string>} Options of other JWT libraries and likely guesses, with the option to use instead. */
const MISTAKES = {
  expiresInMs: 'expiresInS',
  expires_in_s: 'expiresInS',
  ttl: 'expiresInS',
  notBefore: 'nbf',
  jwtid: 'jti',
};

/** @param {string} name */
const isDisplayName = (name) =>
  Buffer.byteLength(name) <= NAME_BYTES &&
  !/\p{Cc}/u.test(name) &&
  (name.length <= NAME_CHARACTERS || [...new Intl.Segmenter().segment(name)].length <= NAME_CHARACTERS);

/** Describes each claim that breaks its rule. @param {Record<string, any>} claims @param {Record<string, Rule>} rules */
const violationsOf = (claims, rules) =>
  Object.entries(rules)
    .filter(([name, [, isValid]]) => (claims[name] ?? '') !== '' && !isValid(claims[name]))
    .map(([name, [expected]]) => `${name}: must be ${expected}, got ${inspect(claims[name])}`);

/**
 * An exception prevents the user from logging in, so this throws only if the server would reject the token, or would
 * ignore a restriction of the user's rights.
 * @param {Record<string, any>} options
 * @param {string} user
 */
function checkClaims(options, user) {
  const [error] = violationsOf(options, ENFORCED);
  if (error) throw new TypeError(error);
  for (const violation of violationsOf(options, CLAIMS)) warn(`${violation}; it has no effect`);
  const loss = findLoss(options, 'options');
  if (loss) warn(loss);
  if (String(options.sub ?? user) !== user) warn(`sub: has no effect; the token is for the user ${user}`);
  if (isTime(options.exp) && options.expiresInS) warn('exp: has no effect together with expiresInS');
  else if (isTime(options.exp) && options.exp < Date.now() / 1000) warn('exp: the token has already expired');
  if (options.expiresIn && (options.expiresInS || isTime(options.exp)))
    warn('expiresIn: has no effect together with exp or expiresInS');
  if (typeof options.expiresIn === 'string' && /^[\d.]+ *$/.test(options.expiresIn))
    warn(
      `expiresIn: '${options.expiresIn}' means seconds here, but milliseconds in jsonwebtoken; add the unit s or ms`,
    );
  for (const [name, instead] of Object.entries(MISTAKES))
    if (options[name] !== undefined) warn(`${name}: has no effect; use ${instead}`);
  if (typeof options.name === 'string' && !isDisplayName(options.name))
    warn(
      `name: the server ignores a name with control characters, or over ${NAME_CHARACTERS} characters or ${NAME_BYTES} bytes`,
    );
}

/** @param {object} value */
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

/** @param {string} secret @param {string} typ @param {object} payload */
function sign(secret, typ, payload) {
  const signed = `${encode({ alg: 'HS256', typ })}.${encode(payload)}`;
  return `${signed}.${createHmac('sha256', secret.trim()).update(signed).digest('base64url')}`;
}

/** @param {string} secret @param {string} user @param {number} expiresInS */
function checkArguments(secret, user, expiresInS) {
  if (typeof secret !== 'string' || secret.trim() === '') throw new TypeError('secret: must be the text of token.key');
  if (typeof user !== 'string' || !/^[!-~]{1,255}$/.test(user))
    throw new TypeError('user: must be 1 to 255 printable ASCII characters without spaces');
  if (!Number.isFinite(expiresInS) || expiresInS <= 0)
    throw new TypeError(`expiresInS: must be a positive number of seconds, got ${expiresInS}`);
}

/** A `tenant` without a value is a failed lookup, which must not select the default tenant. @param {any} options */
function checkTenant(options) {
  const { tenant } = { ...options }; // an inherited one would not be signed
  if ('tenant' in Object(options) && !isText(tenant))
    throw new TypeError(`tenant: must be the name of a tenant, or be omitted, got ${inspect(tenant)}`);
}

/** @type {typeof import('./index.js').signToken} */
export function signToken(secret, user, options = {}) {
  if (typeOf(options) !== 'Object') warn(`options: must be an object, got ${typeOf(options)}`);
  const { expiresInS = secondsOf(options.expiresIn) ?? EXPIRES_IN_S, ...claims } = options;
  checkArguments(secret, user, expiresInS);
  checkTenant(options);
  checkClaims(options, user);
  const now = Date.now() / 1000; // with the fraction, a revocation earlier in this second does not affect the token
  const iat = isTime(claims.iat) ? claims.iat : now;
  const exp = isTime(claims.exp) && !options.expiresInS ? claims.exp : Math.floor(now) + expiresInS;
  return sign(secret, 'JWT', { ...claims, sub: user, iat, exp });
}

/** @param {unknown} value */
const isText = (value) => typeof value === 'string' && value !== '';
/** @type {Rule} */
const FLAG = ['true or false', (value) => value === undefined || typeof value === 'boolean'];
/** @type {Record<string, Rule>} A `chats` without a value is a lost list, which must not allow all chats. */
const AGENT_OPTIONS = {
  agent: [`a name of 1 to ${NAME_CHARACTERS} characters`, (value) => isText(value) && isDisplayName(value)],
  send: FLAG,
  chats: [
    `an array of 1 to ${AGENT_CHATS} chat IDs, or be omitted for all chats`,
    (value) => Array.isArray(value) && value.length > 0 && value.length <= AGENT_CHATS && value.every(isText),
  ],
  guest: FLAG,
};

/** @type {typeof import('./index.js').signAgentToken} */
export function signAgentToken(secret, user, options) {
  if (typeOf(options) !== 'Object') throw new TypeError(`options: must be an object, got ${typeOf(options)}`);
  const { agent, send, chats, guest, tenant, expiresInS = EXPIRES_IN_S, ...unknown } = options;
  checkArguments(secret, user, expiresInS);
  checkTenant(options);
  const [misspelled] = Object.keys(unknown);
  if (misspelled) throw new TypeError(`${misspelled}: is not an option of signAgentToken`);
  const given = { agent, send, guest, ...('chats' in options && { chats }) };
  for (const [name, value] of Object.entries(given)) {
    const [expected, isValid] = AGENT_OPTIONS[name];
    if (!isValid(value)) throw new TypeError(`${name}: must be ${expected}, got ${inspect(value)}`);
  }
  const rights = ['read', send && 'send', guest && 'parley-guest'].filter(Boolean).join(' ');
  const iat = Date.now() / 1000; // with the fraction, a revocation earlier in this second does not affect the token
  const exp = Math.floor(iat + expiresInS);
  const jti = `parley-exp-${exp}-${randomUUID()}`; // the server forgets the revocation of such an ID after that time
  const payload = {
    sub: user,
    tenant,
    act: { sub: agent },
    rights,
    chats,
    jti,
    iat,
    exp,
  };
  return { token: sign(secret, 'parley-agent+jwt', payload), jti };
}
