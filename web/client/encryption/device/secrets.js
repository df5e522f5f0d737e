// A user's secrets: the cross-signing keys and, with a recovery key, the keys of the backup and the dehydrated device.
// The server stores them sealed with the recovery key.
import { ParleyError } from '../../errors.js';
import { base64url, CompactEncrypt, compactDecrypt, matrix } from '../libraries.js';
import { randomText } from '../random.js';
import { userIdOf } from './format.js';

/** @typedef {import('../internal.js').Secrets} Secrets */

const HEADER = { alg: 'dir', enc: 'A256GCM' };

/**
 * @param {string} user
 * @param {string} [recoveryKey]
 * @param {string[]} [oldBackups] The backup keys from before a reset.
 * @returns {Promise<Secrets>}
 */
export async function createSecrets(user, recoveryKey, oldBackups = []) {
  const machine = await matrix.OlmMachine.initialize(await userIdOf(user), new matrix.DeviceId('bootstrap'));
  const { uploadSigningKeysRequest } = await machine.bootstrapCrossSigning(true);
  const signing = { identity: uploadSigningKeysRequest.body, bundle: (await machine.exportSecretsBundle()).to_json() };
  machine.close();
  if (!recoveryKey) return signing;
  const backups = [matrix.BackupDecryptionKey.createRandomKey().toBase64(), ...oldBackups];
  const secrets = { ...signing, backups, dehydration: randomText(32) };
  const sealed = await new CompactEncrypt(new TextEncoder().encode(JSON.stringify(secrets)))
    .setProtectedHeader(HEADER)
    .encrypt(base64url.decode(recoveryKey));
  return { ...secrets, sealed };
}

/**
 * @param {import('../internal.js').OwnDirectory} own
 * @param {string} recoveryKey
 * @returns {Promise<Secrets>}
 */
export async function openSecrets({ sealed = '', identity }, recoveryKey) {
  try {
    const { plaintext } = await compactDecrypt(sealed, base64url.decode(recoveryKey), {
      keyManagementAlgorithms: [HEADER.alg],
      contentEncryptionAlgorithms: [HEADER.enc],
    });
    const secrets = JSON.parse(new TextDecoder().decode(plaintext));
    if (secrets.identity === identity) return { ...secrets, sealed };
  } catch {
    // A malformed key and a different key have the same remedy.
  }
  const message = sealed ? "this is not the user's current recovery key" : 'the user has no recovery key';
  throw new ParleyError({ name: 'wrong_recovery_key', message });
}
