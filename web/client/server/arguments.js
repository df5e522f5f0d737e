// Ensures that no argument of the server SDK is changed or dropped silently. The server checks types and limits, so
// this module handles only what the server cannot see.
import process from 'node:process';
import { invalid } from '../arguments.js';
import { cleaned, isMetadata, toCamel } from '../codec.js';

/** @typedef {Record<string, any>} Fields */

/**
 * The protocol treats 0 and false as absent. Where they have a meaning, a separate flag expresses it.
 * @type {[type: string, field: string, value: unknown, flag: string][]}
 */
const FLAGS = [
  ['chat.rules', 'slowS', 0, 'noSlow'],
  ['chat.rules', 'disappearS', 0, 'noDisappear'],
  ['chats', 'archived', false, 'noArchived'],
];

/**
 * The fields whose absence widens a request, besides `as` and `tenant` (edge/codec/json_scope.h). One without a value
 * is harmless if the request sets `instead`.
 * @type {[type: string, field: string, instead?: string][]}
 */
const SCOPES = [
  ['user.revoke', 'device', 'jti'],
  ['user.revoke', 'jti', 'device'],
  ['account.logout', 'device', 'all'],
  ['search', 'chat'],
  ['threads', 'chat'],
];

/** Returns the built-in type of a value, such as Object, Array, Map or Date. @param {unknown} value */
export const typeOf = (value) => Object.prototype.toString.call(value).slice('[object '.length, -1);

/**
 * Reports a problem that does not prevent the call, as a process warning. In a strict request, it is an error.
 * @param {string} message
 * @param {Fields} [request]
 */
export function warn(message, request) {
  if (request?.strict === true) throw invalid(message);
  process.emitWarning(message, 'ParleyWarning');
}

/** @param {string} owner @param {object} unknown The options that `owner` does not have. @param {boolean} strict */
export function checkOptions(owner, unknown, strict) {
  for (const [name] of definedEntries(unknown)) warn(`${owner}: the option ${name} is unknown`, { strict });
}

/**
 * Describes the first value that JSON.stringify() would drop, or replace with null or {}.
 * @param {any} given
 * @param {string} path
 * @returns {string | undefined}
 */
export function findLoss(given, path) {
  const value = given?.toJSON?.() ?? given;
  const type = typeOf(value);
  if (type === 'Array' || type === 'Object') {
    const entries = type === 'Array' ? [...value.entries()] : definedEntries(value);
    return entries.map(([key, inner]) => findLoss(inner, `${path}.${key}`)).find(Boolean);
  }
  if (['String', 'Boolean', 'Null'].includes(type) || Number.isFinite(value)) return undefined;
  return `${path}: JSON cannot represent ${/Number|Date|Undefined/.test(type) ? value : `the type ${type}`}`;
}

/** @param {object} object */
const definedEntries = (object) => Object.entries(object).filter(([, value]) => value !== undefined);

/** Copies a value with camelCase names. @param {any} value @param {string} path @param {Fields} request @returns {any} */
function normalize(value, path, request) {
  if (typeof value === 'string' && cleaned(value) !== value)
    warn(`${path}: a NUL or an unpaired surrogate can only be sent as U+FFFD`, request);
  if (value === null || typeof value !== 'object') return value;
  if (Array.isArray(value)) return value.map((item, i) => normalize(item, `${path}.${i}`, request));
  if (typeOf(value) !== 'Object') throw invalid(`${path}: convert the ${typeOf(value)} to a number or a string`);
  /** @type {Fields} */
  const copy = {};
  for (const [given, inner] of definedEntries(value)) {
    const name = toCamel(given);
    if (Object.hasOwn(copy, name) && copy[name] !== inner)
      throw invalid(`${path}.${name}: is given in both camelCase and snake_case`);
    copy[name] = isMetadata(name) ? inner : normalize(inner, `${path}.${name}`, request);
  }
  return copy;
}

/**
 * Returns the fields to send, in camelCase. Throws `invalid` if a value would not reach the server.
 * @param {string} type
 * @param {Fields} fields
 * @returns {Fields}
 */
export function requestOf(type, fields) {
  if (typeOf(fields) !== 'Object') throw invalid(`${type}: the fields must be an object, got ${typeOf(fields)}`);
  checkScope(type, fields);
  const loss = findLoss({ ...fields }, type);
  if (loss) throw invalid(loss);
  const request = normalize(fields, type, fields);
  for (const [owner, field, value, flag] of FLAGS)
    if (owner === type && request[field] === value) request[flag] ??= true;
  if (type === 'chat.rules' && request.keepDays === 0)
    warn("chat.rules.keepDays: 0 changes nothing; 36500 selects the server's retention period", request);
  return request;
}

/**
 * Throws `invalid` if a field that confines the request has no value. With `as: session.user?.id`, a visitor who is not
 * logged in must not get the rights of the key.
 * @param {string} type
 * @param {Fields} fields
 */
export function checkScope(type, fields) {
  /** An inherited field is not sent either. @param {Fields} object @param {string} name */
  const check = (object, name) => {
    if (typeOf(object) === 'Object' && name in object && ({ ...object }[name] ?? '') === '')
      throw invalid(`${type}.${name}: must not be undefined, null or empty; pass an ID, or omit the field`);
  };
  check(fields, 'as');
  check(fields, 'tenant');
  for (const [owner, name, instead = ''] of SCOPES) if (owner === type && !fields[instead]) check(fields, name);
  if (type === 'chat.import' && Array.isArray(fields.messages)) for (const one of fields.messages) check(one, 'as');
}

/**
 * Returns the URL to which a request type is appended.
 * @param {string} address The result of addressOf(): a base URL with any path, or a URL in the folder of the API.
 */
export function apiUrlOf(address) {
  const { origin, pathname, search, username, password } = new URL(address.replace(/^ws/, 'http'));
  if (username || password) throw new TypeError('url: must not contain a user name or password');
  if (search) warn('url: the query is not sent to the server');
  const folder = /^(.*\/v1)$|^(.*)\/ws$/.exec(pathname);
  return `${origin}${folder ? (folder[1] ?? folder[2]) : `${pathname}/v1`}/`;
}
