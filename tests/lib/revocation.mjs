// Checks that the tokens of an example or of a sample in the docs let a revoked user log in again.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { callApi } from './api.mjs';
import { parley, until } from './cluster.mjs';

/** @param {string} token */
const claimsOf = (token) => JSON.parse(Buffer.from(token.split('.')[1], 'base64url').toString());

/**
 * Revokes a user's tokens, and resolves when a token with `iat` in whole seconds is valid again.
 *
 * @param {string} data The server's data directory.
 * @param {string} user
 * @param {{ exact?: boolean }} [options] `exact` resolves at once, for tokens whose `iat` has a fraction.
 */
export async function revoke(data, user, { exact = false } = {}) {
  await promisify(execFile)(parley, ['revoke', '--user', user, '--data', data]);
  const now = Date.now();
  const validFrom = exact ? now + 1 : (Math.floor(now / 1000) + 1) * 1000;
  await until('a new token is newer than the revocation', () => Date.now() >= validFrom);
}

/**
 * Revokes the subject of the tokens from `sign`. The server must then reject an earlier token, and accept a new one.
 *
 * @param {{ url: string, data: string }} server
 * @param {() => string | Promise<string>} sign
 * @param {{ exact?: boolean }} [options] With `exact`, the new token must be valid in the second of the revocation.
 */
export async function assertLoginAfterRevocation({ url, data }, sign, { exact = false } = {}) {
  const { hostname, port } = new URL(url);
  const target = { address: () => ({ host: hostname, port: Number(port) }) };
  const old = (await sign()).trim();
  await revoke(data, claimsOf(old).sub, { exact });
  const startMs = Date.now();
  const fresh = (await sign()).trim();
  const { status, text } = await callApi(target, fresh, 'chats');
  assert.equal(status, 200, text);
  // The next second may have begun by chance, and the server would then accept a rounded `iat` too.
  if (exact) assert.ok(claimsOf(fresh).iat >= startMs / 1000, 'iat is rounded down');
  // The edge caches a verified token for up to 4 s, and an earlier request may have used the same one.
  await until('the old token is rejected', async () => /revoked/.test((await callApi(target, old, 'chats')).text));
}

/**
 * Returns the data directory of the server that examples/lib/parley.mjs has started.
 *
 * @param {string} folder The example's TMPDIR.
 */
export const exampleData = (folder) =>
  join(folder, String(readdirSync(folder).find((name) => name.startsWith('parley-example-'))));
