// What a recovery key unlocks: the backup of Megolm keys, and the dehydrated device, which receives keys while the user
// has no other device.
import { base64url, matrix } from '../libraries.js';
import { listBackup } from './backup_list.js';
import { batches, CARRIER, isKeyOf, roomIdOf, startsAtFirstMessage, uploadOf } from './format.js';

/**
 * @typedef {import('./olm.js').Olm} Olm
 * @typedef {import('../internal.js').Secrets} Secrets
 */

const BACKUP_VERSION = '1'; // required by the library; parley has one backup per user
const KEYS_PER_REQUEST = 100;
const BACKUP_KEYS = 10; // a reset in release 1.1.0 keeps only 11 earlier keys

/** @param {Secrets} secrets */
const dehydrationKeyOf = ({ dehydration = '' }) =>
  matrix.DehydratedDeviceKey.createKeyFromArray(base64url.decode(dehydration));

/**
 * Uploads the keys that are not in the backup yet. The public key comes from the secrets, never from the server.
 * @param {Olm} olm
 * @param {Secrets} [secrets]
 */
export async function backUp({ machine, context }, secrets) {
  if (!secrets?.backups) return;
  const { megolmV1PublicKey } = matrix.BackupDecryptionKey.fromBase64(secrets.backups[0]);
  await machine.enableBackupV1(megolmV1PublicKey.publicKeyBase64, BACKUP_VERSION);
  for (let request = await machine.backupRoomKeys(); request; request = await machine.backupRoomKeys()) {
    const { rooms } = JSON.parse(request.body);
    delete rooms[(await roomIdOf(CARRIER)).toString()]; // no message needs these
    const all = Object.values(rooms)
      .flatMap((room) => Object.entries(room.sessions))
      .map(([session, key]) => ({ session, index: key.first_message_index, data: JSON.stringify(key.session_data) }));
    for (const keys of batches(all, KEYS_PER_REQUEST)) await context.host.ask('keys.backup', { keys });
    await machine.markRequestAsSent(request.id, request.type, JSON.stringify({ count: 0, etag: '' }));
  }
}

/**
 * Fetches keys from the backup.
 * @param {Olm} olm
 * @param {Map<string, string>} wanted Session ID -> chat.
 * @returns {Promise<string[]>} The sessions that the backup has from their first message on.
 */
export async function restore({ machine, context }, wanted) {
  const backups = context.state.secrets?.backups;
  if (!backups) return [];
  const whole = [];
  for (const sessions of batches([...wanted.keys()], KEYS_PER_REQUEST)) {
    const { keys = [] } = await context.host.ask('keys.restore', { sessions });
    for (const { session, data } of keys) {
      const key = openBackupKey(data, backups);
      const chat = wanted.get(session);
      if (!key || !chat || !isKeyOf(session, key)) continue;
      const rooms = new Map([[await roomIdOf(chat), new Map([[session, key]])]]);
      await machine.importBackedUpRoomKeys(rooms, () => {}, BACKUP_VERSION).catch(() => {}); // skips a malformed key
      if (startsAtFirstMessage(key)) whole.push(session);
    }
  }
  return whole;
}

/**
 * Returns the backup keys that the secrets after a reset must inherit. The sealed secrets have a size limit, so a long
 * list is reduced to its newest key, but only after all of the backup has been encrypted for that key.
 * @param {import('../internal.js').Host} host
 * @param {string[]} [backups]
 */
export async function inheritedBackups(host, backups = []) {
  if (backups.length < BACKUP_KEYS) return backups;
  try {
    await encryptAgain(host, backups);
    return backups.slice(0, 1);
  } catch {
    return backups; // a reset may be urgent, and the next one tries again
  }
}

/** @param {import('../internal.js').Host} host @param {string[]} backups */
async function encryptAgain(host, [newest, ...older]) {
  const { publicKeyBase64 } = matrix.BackupDecryptionKey.fromBase64(newest).megolmV1PublicKey;
  const cipher = matrix.PkEncryption.fromKey(new matrix.Curve25519PublicKey(publicKeyBase64));
  const { entries } = await listBackup((type, fields) => host.ask(type, fields));
  for (const some of batches(entries, KEYS_PER_REQUEST)) {
    const stored = await host.ask('keys.restore', { sessions: some.map(({ session }) => session) });
    const keys = [];
    for (const { session, index, data } of stored.keys ?? []) {
      const key = openBackupKey(data, older);
      if (!key) continue;
      const { ephemeralKey: ephemeral, mac, ciphertext } = cipher.encryptString(JSON.stringify(key)).toBase64();
      keys.push({ session, index, data: JSON.stringify({ ephemeral, mac, ciphertext }) });
    }
    if (keys.length > 0) await host.ask('keys.backup', { keys });
  }
}

/** @param {string} data @param {string[]} backups */
function openBackupKey(data, backups) {
  for (const backup of backups) {
    try {
      const { ephemeral, mac, ciphertext } = JSON.parse(data);
      return JSON.parse(matrix.BackupDecryptionKey.fromBase64(backup).decryptV1(ephemeral, mac, ciphertext));
    } catch {
      // The key was backed up before a reset, so an older backup key may open it.
    }
  }
}

/**
 * Creates a dehydrated device, for `keys.set`.
 * @param {Olm} olm
 * @param {Secrets} secrets
 */
export async function dehydrate({ machine }, secrets) {
  const device = await machine.dehydratedDevices().create();
  const upload = JSON.parse((await device.keysForUpload('', dehydrationKeyOf(secrets))).body);
  device.free();
  const [keys, dehydrated] = [upload.device_keys, upload.device_data].map((part) => JSON.stringify(part));
  return { id: upload.device_id, keys, dehydrated, ...uploadOf(upload) };
}

/**
 * Returns a function that reads the dehydrated device's keys into `olm`, and resolves with `drained` for `keys.set`. A
 * repeated call reads only the newer messages, so that a login can catch up with busy chats.
 * @param {Olm} olm
 * @param {Secrets} secrets
 * @returns {(own: import('../internal.js').OwnDirectory) => Promise<string | undefined>}
 */
export function dehydratedReader(olm, secrets) {
  /** @type {{id?: string, device?: matrix.RehydratedDevice, last?: string}} */
  let open = {};
  return async ({ devices }) => {
    const { id, dehydrated } = devices.find((device) => device.dehydrated) ?? {};
    if (!id || !dehydrated) return undefined;
    if (open.id !== id) {
      const all = olm.machine.dehydratedDevices();
      const device = all.rehydrate(dehydrationKeyOf(secrets), new matrix.DeviceId(id), dehydrated);
      open = { id, device: await device.catch(() => undefined) }; // a damaged device must not prevent every login
    }
    open.last = await olm.peek(id, async (events) => open.device?.receiveEvents(events) ?? [], open.last);
    return open.last;
  };
}
