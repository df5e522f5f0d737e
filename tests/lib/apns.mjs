import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tempDir } from './cluster.mjs';

/** Returns the settings that let a device register for notifications. @param {string} url */
export function apnsSettings(url) {
  const file = join(tempDir('apns'), 'key.p8');
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  return {
    PUSH_APNS_KEY_FILE: file,
    PUSH_APNS_KEY_ID: 'ABC123DEFG',
    PUSH_APNS_TEAM: 'DEF123GHIJ',
    PUSH_APNS_APPS: 'com.example.chat',
    PUSH_APNS_URL: url,
    PUSH_APNS_SANDBOX_URL: url,
  };
}
