// In Node, the SDK's keys exist only in the memory of the crypto library. Importing this module puts them into an
// IndexedDB, as in a browser, so that a test can copy a device or roll it back. The functions also handle the
// key file of a native device.
import { randomUUID } from 'node:crypto';
import { matrix } from '../../../../web/client/encryption/libraries.js';
import { MemoryRows } from '../../../../web/client/storage/memory.js';
import { copyDatabases } from '../indexeddb.mjs';
import { NativeCopy } from '../../../sdk/crypto/lib/native_copy.mjs';
import { nativeDeviceOf, nativeDeviceWithId, SNAPSHOT } from './devices.mjs';
import { MEGOLM, roomIdOf, userIdOf } from './format.mjs';
import { deviceOf } from './site.mjs';

const { initialize } = matrix.OlmMachine;
const stores = new Map(); // device ID -> the prefix of its databases

MemoryRows.prototype.database = 'test'; // the SDK keeps its keys in IndexedDB if its rows are there

// The databases get names of their own, because all devices of a test share one IndexedDB.
const { open } = IDBFactory.prototype;
IDBFactory.prototype.open = function (name, ...version) {
  const [prefix, id] = /^test keys ([^:]+)/.exec(name) ?? [];
  if (id && !stores.has(id)) wipeKeys(id);
  return open.call(this, id ? name.replace(prefix, stores.get(id)) : name, ...version);
};

// Returns a snapshot of a device's private keys and sessions.
export async function copyKeys(device) {
  const native = await nativeDeviceWithId(device);
  if (native) return native.snapshot();
  const to = randomUUID();
  await copyDatabases(stores.get(device), to);
  return to;
}

// These two take effect on the device's next start.
export function restoreKeys(device, snapshot) {
  if (typeof snapshot === 'string') stores.set(device, snapshot);
  else snapshot.owner.beforeNextStart((file) => file.takeKeysOf(snapshot));
}
export function wipeKeys(device, client) {
  stores.set(device, randomUUID());
  nativeDeviceOf(client)?.beforeNextStart((file) => file.erase());
}

// Returns a snapshot of the rows that hold the device's counter. A native device has that in its key file.
export async function copyRows(client) {
  const rows = new MemoryRows();
  rows.apply({ put: structuredClone([...client.rows.values]) });
  return Object.assign(rows, { [SNAPSHOT]: await nativeDeviceOf(client)?.snapshot() });
}

// A copy of a device's keys. It has no connection, so only cryptography limits what it can read.
export class DeviceCopy {
  static async of(client) {
    const device = await deviceOf(client);
    if (nativeDeviceOf(client)) return NativeCopy.of(client, await copyKeys(device));
    const user = new matrix.UserId(userIdOf(client.user));
    return new DeviceCopy(await initialize(user, new matrix.DeviceId(device), await copyKeys(device)));
  }

  constructor(machine) {
    this.machine = machine;
  }

  // Processes messages of Site.toDeviceMessages(), and returns the number that it could decrypt.
  async receive(messages) {
    const events = messages.map(({ by, body }) => ({ ...JSON.parse(body), sender: userIdOf(by) }));
    const results = await this.machine.receiveSyncChanges(JSON.stringify(events), new matrix.DeviceLists(), new Map());
    return results.filter(({ type }) => type === matrix.ProcessedToDeviceEventType.Decrypted).length;
  }

  // Returns the text of a stored message, or the name of the library's error.
  read({ chat, sender, body }) {
    const [session_id, ciphertext] = body.split('.');
    const content = { algorithm: MEGOLM, session_id, ciphertext };
    const event = { type: 'm.room.encrypted', event_id: '$0', sender: userIdOf(sender), origin_server_ts: 0, content };
    const trust = new matrix.DecryptionSettings(matrix.TrustRequirement.Untrusted);
    return this.machine.decryptRoomEvent(JSON.stringify(event), new matrix.RoomId(roomIdOf(chat)), trust).then(
      (result) => JSON.parse(result.event).content.body,
      ({ code }) => matrix.DecryptionErrorCode[code],
    );
  }
}
