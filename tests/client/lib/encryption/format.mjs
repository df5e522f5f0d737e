// Reads the formats of docs/reference/encryption-format.md with node:crypto and libolm. Shares no code with the SDK.
import assert from 'node:assert/strict';
import { createDecipheriv, createHash } from 'node:crypto';
import Olm from '@matrix-org/olm';

await Olm.init();

export { Olm };
export const OLM = 'm.olm.v1.curve25519-aes-sha2';
export const MEGOLM = 'm.megolm.v1.aes-sha2';
export const ENCRYPTED = 'application/vnd.parley.encrypted';

const bytes = (base64) => Buffer.from(base64, 'base64');
const sha256 = (data) => createHash('sha256').update(data).digest();

export const userIdOf = (user) => `@${sha256(user).toString('base64url')}:parley`;
export const roomIdOf = (chat) => `!${sha256(chat).toString('base64url')}:parley`;
export const sessionOf = ({ body }) => body.split('.')[0];

export function openSecrets(sealed, recoveryKey) {
  const [header, , iv, ciphertext, tag] = sealed.split('.');
  assert.deepEqual(JSON.parse(bytes(header)), { alg: 'dir', enc: 'A256GCM' });
  const aes = createDecipheriv('aes-256-gcm', bytes(recoveryKey), bytes(iv));
  aes.setAAD(Buffer.from(header)).setAuthTag(bytes(tag));
  return JSON.parse(Buffer.concat([aes.update(bytes(ciphertext)), aes.final()]));
}

export function openFile(ciphertext, fileKey) {
  const { key, iv, hashes } = JSON.parse(fileKey);
  assert.deepEqual(sha256(ciphertext), bytes(hashes.sha256));
  return createDecipheriv('aes-256-ctr', bytes(key.k), bytes(iv)).update(ciphertext);
}

// Returns the Megolm session in a key of `keys.backup`. Throws if the key was encrypted for another secret.
export function openBackupKey({ data }, secret) {
  const { ephemeral, mac, ciphertext } = JSON.parse(data);
  const backup = new Olm.PkDecryption();
  backup.init_with_private_key(bytes(secret));
  const session = new Olm.InboundGroupSession();
  session.import_session(JSON.parse(backup.decrypt(ephemeral, mac, ciphertext)).session_key);
  return session;
}

// Returns the payload of a stored message.
export function openMessage({ chat, body }, session) {
  const { type, room_id, content } = JSON.parse(session.decrypt(body.split('.')[1]).plaintext);
  assert.deepEqual([type, room_id], ['parley.message', roomIdOf(chat)]);
  return content;
}
