// Reads and changes a key file that is not open, with the sqlite3 program. See docs/internals/encryption-library.md.
import { execFileSync } from 'node:child_process';
import { createCipheriv, createDecipheriv, randomBytes, randomUUID } from 'node:crypto';
import { copyFileSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { tempDir } from '../../../lib/cluster.mjs';

const KEY = Buffer.alloc(32, 'store key');
const SUFFIXES = ['', '-wal'];
let folder;

export const STORE_KEY = KEY.toString('base64');

function seal(name, value) {
  const nonce = randomBytes(12);
  const aes = createCipheriv('aes-256-gcm', KEY, nonce).setAAD(Buffer.from(name));
  return Buffer.concat([nonce, aes.update(JSON.stringify(value)), aes.final(), aes.getAuthTag()]).toString('hex');
}

function open({ name, value }) {
  const sealed = Buffer.from(value, 'hex');
  const aes = createDecipheriv('aes-256-gcm', KEY, sealed.subarray(0, 12));
  aes.setAAD(Buffer.from(name)).setAuthTag(sealed.subarray(-16));
  return JSON.parse(Buffer.concat([aes.update(sealed.subarray(12, -16)), aes.final()]));
}

const named = (name) => `name = '${name}' OR name GLOB '${name}/*'`;

export class KeyFile {
  constructor() {
    folder ??= tempDir('keys');
    this.path = join(folder, randomUUID());
  }

  sql(input) {
    const options = { input: `PRAGMA synchronous = OFF; ${input}`, maxBuffer: 1 << 28, encoding: 'utf8' };
    return JSON.parse(execFileSync('sqlite3', ['-json', '-bail', this.path], options) || '[]');
  }

  /** Returns the value of a row, or those of the rows in a folder. */
  list(name) {
    return this.sql(`SELECT name, hex(value) AS value FROM rows WHERE ${named(name)};`).map(open);
  }
  /** @param {[string, unknown][]} rows */
  put(rows) {
    const statements = rows.map(([name, value]) => `REPLACE INTO rows VALUES ('${name}', x'${seal(name, value)}');`);
    this.sql(`BEGIN; ${statements.join('\n')} COMMIT;`);
  }
  clear(...names) {
    this.sql(`DELETE FROM rows WHERE ${names.map(named).join(' OR ')};`);
  }

  /** Rolls back the Olm state and the Megolm keys, but not the counter that would reveal it. */
  takeKeysOf(snapshot) {
    this.sql(`ATTACH '${snapshot.path}' AS old;
      DELETE FROM rows WHERE ${named('olm')}; INSERT INTO rows SELECT * FROM old.rows WHERE ${named('olm')};
      DELETE FROM megolm; INSERT INTO megolm SELECT * FROM old.megolm;`);
  }

  copyFrom({ path }) {
    this.erase();
    for (const suffix of SUFFIXES) if (existsSync(path + suffix)) copyFileSync(path + suffix, this.path + suffix);
    return this;
  }

  erase() {
    for (const suffix of SUFFIXES) rmSync(this.path + suffix, { force: true });
  }
}
