// Converts between parley's IDs and keys and the Matrix forms that the library expects.
import { base64url, matrix } from '../libraries.js';

export const ONE_TIME_KEY = 'signed_curve25519';
export const OLM_MESSAGE = 'm.room.encrypted';
/** A to-device message that only tests whether a mailbox has room. */
export const PROBE = 'parley.probe';
/** Takes the place of the chat ID in a session that carries other sessions' keys. */
export const CARRIER = 'parley.keys';

const HASHES_MAX = 4096;
/** @type {Map<string, string>} Each message needs two hashes, and each digest() is a round trip to another thread. */
const hashes = new Map();

/** Returns the SHA-256 in base64url. @param {string} text */
export const digestOf = async (text) =>
  base64url.encode(new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text))));

// Matrix IDs exclude characters that parley allows. The hashed IDs are signed, so this mapping must never change.
/** @param {string} id */
async function hashOf(id) {
  const hash = hashes.get(id) ?? (await digestOf(id));
  if (hashes.size >= HASHES_MAX) hashes.clear();
  hashes.set(id, hash);
  return hash;
}
/** @param {string} user */
export const addressOf = async (user) => `@${await hashOf(user)}:parley`;
/**
 * The library frees some of its arguments, so use each result for one call only.
 * @param {string} user
 */
export const userIdOf = async (user) => new matrix.UserId(await addressOf(user));
/** @param {string} chat */
export const roomIdOf = async (chat) => new matrix.RoomId(`!${await hashOf(chat)}:parley`);
/** @param {{user: string, device: string}} address */
export const deviceName = ({ user, device }) => `${user} ${device}`;

/**
 * Returns the key fields of `keys.set` and `keys.sync` for one of the library's uploads.
 * @param {Record<string, any>} upload
 */
export function uploadOf(upload) {
  const split = (keys = {}) => Object.entries(keys).map((entry) => JSON.stringify(Object.fromEntries([entry])));
  return { oneTimeKeys: split(upload.one_time_keys), fallbackKey: split(upload.fallback_keys)[0] };
}

/**
 * Splits a list into parts whose total weight is at most `limit`.
 * @template T
 * @param {T[]} items
 * @param {number} limit
 * @param {(item: T) => number} [weigh]
 */
export function batches(items, limit, weigh = () => 1) {
  /** @type {T[][]} */
  const parts = [];
  let room = 0;
  for (const item of items) {
    if (weigh(item) > room) {
      parts.push([]);
      room = limit;
    }
    parts[parts.length - 1].push(item);
    room -= weigh(item);
  }
  return parts;
}

/**
 * Passes other users' data to the library. One malformed item fails a whole call, so the items are then passed singly.
 * @template T
 * @param {T[]} items
 * @param {(some: T[]) => Promise<unknown>} load
 */
export async function loadValid(items, load) {
  if (items.length === 0) return;
  await load(items).catch(async () => {
    for (const item of items) await load([item]).catch(() => {});
  });
}

/**
 * Parses untrusted JSON. Returns an empty object for anything but an object.
 * @param {string} [text]
 * @returns {Record<string, any>}
 */
export function objectOf(text = '') {
  try {
    const value = JSON.parse(text);
    return value && typeof value === 'object' && !Array.isArray(value) ? value : {};
  } catch {
    return {};
  }
}

/** @param {unknown} id */
export const isSessionId = (id) => typeof id === 'string' && /^[A-Za-z0-9+/]{43}$/.test(id);

const PUBLIC_KEY_OFFSET = 133; // after the version, the index and the ratchet

/**
 * An exported key ends with its session's public key. The library does not check that this is the session's ID.
 * @param {string} session @param {Record<string, any>} key
 */
export function isKeyOf(session, key) {
  try {
    return session.length === 43 && btoa(atob(key.session_key).slice(PUBLIC_KEY_OFFSET)) === `${session}=`;
  } catch {
    return false;
  }
}

/**
 * An exported key starts with a version byte and the 32-bit index of the first message that it opens.
 * @param {Record<string, any>} key
 */
export const startsAtFirstMessage = (key) => atob(key.session_key).startsWith('\0\0\0\0', 1);

/**
 * Encrypts an event with the chat's current Megolm session, in the form of a message's `body`.
 * @param {matrix.OlmMachine} machine @param {matrix.RoomId} room @param {string} type @param {object} content
 */
export async function sealEvent(machine, room, type, content) {
  const { session_id, ciphertext } = JSON.parse(await machine.encryptRoomEvent(room, type, JSON.stringify(content)));
  return `${session_id}.${ciphertext}`;
}

/** @param {string} sender @param {string} session @param {string} ciphertext */
async function eventOf(sender, session, ciphertext) {
  return JSON.stringify({
    type: 'm.room.encrypted',
    event_id: '$unused',
    origin_server_ts: 0,
    sender: await addressOf(sender),
    content: { algorithm: 'm.megolm.v1.aes-sha2', session_id: session, ciphertext },
  });
}

/** @param {matrix.ShieldStateCode | undefined} code */
const meansSigned = (code) => code === undefined || code === matrix.ShieldStateCode.UnverifiedIdentity;

/**
 * Decrypts an event, or rejects with the library's error. Returns nothing if it has another type or sender.
 * @param {matrix.OlmMachine} machine @param {import('../internal.js').Ciphertext} message @param {string} expectedType
 * @param {boolean} [isOwner] True if the sender has proven to own the session, whatever this copy of its key says.
 */
export async function openEvent(machine, { chat, sender, session, ciphertext }, expectedType, isOwner = false) {
  const event = await eventOf(sender, session, ciphertext);
  // A stricter requirement would reject restored keys, and keys from devices that have since logged out.
  const trust = new matrix.DecryptionSettings(matrix.TrustRequirement.Untrusted);
  const result = await machine.decryptRoomEvent(event, await roomIdOf(chat), trust);
  const { code } = result.shieldState(false);
  const { type, content } = objectOf(result.event);
  const senderKey = result.senderCurve25519Key;
  result.free();
  if (type !== expectedType) return undefined;
  if (!isOwner && code === matrix.ShieldStateCode.MismatchedSender) return undefined;
  return { content, senderKey, isSigned: meansSigned(code) };
}

/** @typedef {{room: string, session: string, senderKey: string}} SharedKey A Megolm key, and the device that sent it. */

/**
 * Returns the Megolm keys among the library's results for a mailbox page. A dehydrated device reports only keys.
 * @param {(matrix.ProcessedToDeviceEvent | matrix.RoomKeyInfo)[]} results
 * @returns {SharedKey[]}
 */
export function sharedKeysOf(results) {
  return results.flatMap((result) => {
    if (result instanceof matrix.RoomKeyInfo)
      return { room: result.roomId.toString(), session: result.sessionId, senderKey: result.senderKey.toBase64() };
    if (!(result instanceof matrix.DecryptedToDeviceEvent)) return [];
    const { type, content } = objectOf(result.rawEvent);
    if (type !== 'm.room_key' || !isSessionId(content?.session_id)) return [];
    return { room: content.room_id, session: content.session_id, senderKey: result.encryptionInfo.senderCurve25519Key };
  });
}

// The library describes a key only for a well-formed message, which it does not decrypt.
const BLANK_MESSAGE = `AwgAEgEA${'A'.repeat(96)}`;

/**
 * True if the library's copy of a key came from a signed device of this user.
 * @param {matrix.OlmMachine} machine @param {SharedKey} key @param {string} sender
 */
export async function isSignedBy(machine, { room, session }, sender) {
  try {
    const event = await eventOf(sender, session, BLANK_MESSAGE);
    const info = await machine.getRoomEventEncryptionInfo(event, new matrix.RoomId(room));
    const { code } = info.shieldState(false);
    info.free();
    return meansSigned(code);
  } catch {
    return false; // the sender has named another room or session than that of the key
  }
}
