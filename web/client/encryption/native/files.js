// Encrypts and decrypts files with the native library. Bytes in memory cross the module's interface as base64.
import { createBlob } from '../../react-native/blobs.js';
import { checkFileSize, safeTypeOf } from '../file_rules.js';
import { callOnce } from './library.js';

const CHUNK = 3 * 8192; // a multiple of 3, so that the parts can be joined

/** @param {Blob | Uint8Array} file @returns {Promise<string>} */
async function base64Of(file) {
  checkFileSize(file);
  if (!(file instanceof Uint8Array) && !file.arrayBuffer) return readBlob(file);
  const bytes = file instanceof Uint8Array ? file : new Uint8Array(await file.arrayBuffer());
  let text = '';
  for (let i = 0; i < bytes.length; i += CHUNK) text += btoa(String.fromCharCode(...bytes.subarray(i, i + CHUNK)));
  return text;
}

/** React Native's Blob can only be read in this way. @param {Blob} blob @returns {Promise<string>} */
function readBlob(blob) {
  return new Promise((done, fail) => {
    const reader = new FileReader();
    reader.onload = () => done(String(reader.result).replace(/^[^,]*,/, ''));
    reader.onerror = () => fail(reader.error);
    reader.readAsDataURL(blob);
  });
}

/** @param {string} base64 */
function bytesOf(base64) {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

/**
 * @param {import('./library.js').CryptoModule} module
 * @returns {typeof import('../files.js')}
 */
export const nativeFiles = (module) => ({
  async encryptFile(file) {
    const { data, key } = await callOnce(module, 'encrypt_file', { data: await base64Of(file) });
    return { bytes: bytesOf(data), key };
  },
  async decryptBytes(file, { key, contentType }) {
    const { data } = await callOnce(module, 'decrypt_file', { data: await base64Of(file), key });
    return { bytes: bytesOf(data), type: safeTypeOf(contentType) };
  },
  async decryptFile(file, { key, contentType }) {
    const { data } = await callOnce(module, 'decrypt_file', { data: await base64Of(file), key });
    return createBlob(bytesOf(data), safeTypeOf(contentType));
  },
});

/**
 * The library reads and writes these files itself, on a background thread.
 * @param {import('./library.js').CryptoModule} module
 * @returns {import('../internal.js').DiskFiles}
 */
export const diskFiles = (module) => ({
  encrypt: async (from, to) => (await callOnce(module, 'encrypt_file', { from, to })).key,
  decrypt: (from, to, key) => callOnce(module, 'decrypt_file', { from, to, key }),
  decryptBase64: async (data, key) => (await callOnce(module, 'decrypt_file', { data, key })).data,
});
