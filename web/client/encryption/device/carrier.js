// The format of Megolm keys that are sent after their messages. The library shares a session only from its current
// index, so these keys are exported instead. They are encrypted with a single-use Megolm session, the carrier, because a
// dehydrated device discards everything in an Olm message except a new session's key.
import { matrix } from '../libraries.js';
import { batches, CARRIER, isKeyOf, openEvent, PROBE, roomIdOf, sealEvent, userIdOf } from './format.js';

/**
 * @typedef {import('./olm.js').Olm} Olm
 * @typedef {{proof: string, key?: Record<string, any>}} ProvenKey
 */

const KEYS = 'parley.keys';
const PROOF = 'parley.proof';
const KEYS_PER_MESSAGE = 3; // a to-device message has at most 8,192 bytes

/**
 * An exported key has no signature, and a forged one would displace the real one. The proof is a message of the session
 * that names its owner. Only the owner can write it, and only the real key decrypts it.
 * @param {Olm} olm
 * @param {matrix.RoomId} room
 */
export const createProof = ({ machine, context }, room) => sealEvent(machine, room, PROOF, { from: context.user });

/**
 * Returns a chat's keys by session ID. Unlike exportRoomKeys(), this does not read the keys of other chats.
 * @param {Olm} olm
 * @param {string} chat
 * @returns {Promise<Map<string, object>>}
 */
export async function exportKeys({ machine }, chat) {
  const bundle = await machine.buildRoomKeyBundle(await roomIdOf(chat));
  if (!bundle) return new Map();
  const { room_keys: keys = [] } = JSON.parse(new TextDecoder().decode(matrix.Attachment.decrypt(bundle)));
  bundle.free();
  return new Map(keys.map((/** @type {{session_id: string}} */ key) => [key.session_id, key]));
}

/**
 * Returns the devices that have room and an Olm session. Without this test, each futile attempt would leave a carrier in
 * the store and a gap in the Olm session. Returns nothing if all mailboxes are full.
 * @param {Olm} olm
 * @param {{chat: string, user: string, devices: string[]}} to
 */
export async function reachable(olm, { chat, user, devices }) {
  const probes = devices.map((device) => ({ user, device, type: PROBE, content: {} }));
  const { stored } = await olm.post(chat, probes);
  if (stored.length === 0) return devices.length === 0 ? [] : undefined;
  await olm.connect({ chat, members: [user] });
  const found = [];
  for (const { device } of stored) if (await olm.encrypt(user, device, PROBE)) found.push(device);
  return found;
}

/**
 * Sends keys to some of a user's reachable devices. Returns the devices that have stored all of them.
 * @param {Olm} olm
 * @param {{chat: string, user: string, devices: string[]}} to
 * @param {ProvenKey[]} keys
 */
export async function sendKeys(olm, { chat, user, devices }, keys) {
  const settings = new matrix.EncryptionSettings();
  settings.sharingStrategy = matrix.CollectStrategy.identityBasedStrategy();
  await olm.machine.invalidateGroupSession(await roomIdOf(CARRIER));
  const requests = await olm.machine.shareRoomKey(await roomIdOf(CARRIER), [await userIdOf(user)], settings);
  const all = await Promise.all(requests.map((request) => olm.messagesOf(request, [user])));
  const carriers = all.flat().filter(({ device }) => devices.includes(device));
  const bodies = [];
  for (const some of batches(keys, KEYS_PER_MESSAGE))
    bodies.push(await sealEvent(olm.machine, await roomIdOf(CARRIER), KEYS, { keys: some }));
  const reached = [];
  for (const carrier of carriers) {
    const messages = bodies.map((body) => ({ ...carrier, type: KEYS, content: { body } }));
    const { stored, isStale } = await olm.post(chat, [carrier, ...messages]);
    if (stored.length > 0 && !isStale) reached.push(carrier.device);
  }
  return reached;
}

/**
 * Imports the keys on a mailbox page. The library must have processed the page, which also has the carriers.
 * @param {matrix.OlmMachine} machine
 * @param {import('../internal.js').Received[]} messages
 * @returns {Promise<string[]>} Their session IDs.
 */
export async function receiveKeys(machine, messages) {
  const parcels = messages.filter(({ type }) => type === KEYS);
  if (parcels.length === 0) return [];
  /** @type {{session_id: string}[]} */
  const proven = [];
  for (const { chat = '', sender, content } of parcels) {
    const { keys } = await contentOf(machine, CARRIER, sender, content.body, KEYS);
    for (const one of Array.isArray(keys) ? keys.slice(0, KEYS_PER_MESSAGE) : []) {
      const key = { ...one?.key, forwarding_curve25519_key_chain: [] };
      if (await isProven(chat, sender, key, one?.proof)) proven.push(key);
    }
  }
  await machine.importExportedRoomKeys(JSON.stringify(proven), () => {});
  return proven.map((key) => key.session_id);
}

/** @param {string} chat @param {string} sender @param {Record<string, any>} key @param {unknown} proof */
async function isProven(chat, sender, key, proof) {
  const scratch = await matrix.OlmMachine.initialize(await userIdOf(sender), new matrix.DeviceId('scratch'));
  try {
    if (!isKeyOf(key.session_id, key)) return false;
    await scratch.importExportedRoomKeys(JSON.stringify([key]), () => {});
    return (await contentOf(scratch, chat, sender, proof, PROOF)).from === sender;
  } catch {
    return false;
  } finally {
    scratch.close();
  }
}

/**
 * Returns an empty object unless `body` is a valid event of this type.
 * @param {matrix.OlmMachine} machine @param {string} chat @param {string} sender @param {unknown} body
 * @param {string} type
 * @returns {Promise<Record<string, unknown>>}
 */
async function contentOf(machine, chat, sender, body, type) {
  if (typeof body !== 'string') return {};
  const [session, ciphertext] = body.split('.');
  return (await openEvent(machine, { chat, sender, session, ciphertext }, type).catch(() => {}))?.content ?? {};
}
