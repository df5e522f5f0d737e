// Tests that the reference app accepts tokens whose user ID is not a string in `sub`.
import assert from 'node:assert/strict';
import { sign } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { newKeyPair } from '../lib/crypto.mjs';
import { enterAddress, logIn, logOut } from './lib/app.mjs';
import { startPhone } from './lib/phone.mjs';
import { seeRow, startWorld } from './lib/screens.mjs';

const ISSUER = 'https://login.example.com';
const keys = newKeyPair('rsa', { modulusLength: 2048 });
const jwks = join(tempDir('provider'), 'jwks.json');
writeFileSync(jwks, JSON.stringify({ keys: [keys.publicKey.export({ format: 'jwk' })] }));
const { server, enter } = await startWorld({
  EDGE_TOKEN_JWKS_FILE: jwks,
  EDGE_TOKEN_ISSUER: ISSUER,
  EDGE_TOKEN_USER_CLAIM: 'uid',
});
const bob = await enter('bob');

/** `claims` is JSON text, because a Number cannot hold a 64-bit ID. */
function providerToken(claims, seconds = 3600) {
  const payload = `{${claims},"iss":"${ISSUER}","aud":"parley","exp":${Math.floor(Date.now() / 1000) + seconds}}`;
  const text = ['{"alg":"RS256"}', payload].map((part) => Buffer.from(part).toString('base64url')).join('.');
  return `${text}.${sign('sha256', Buffer.from(text), keys.privateKey).toString('base64url')}`;
}

test("the app logs in as the user that the server names, and does not guess a provider's user", async (t) => {
  const phone = await startPhone(t, { app: true, isOnline: false });
  const expired = `${server.url}/#token=${providerToken('"sub":"8f1c","uid":"cat"', -3600)}`;
  await enterAddress(phone, expired);
  await phone.see(/^Can’t reach the server/);
  await phone.setOnline(true);
  await enterAddress(phone, expired);
  await phone.see(/^This login link has expired/);
  assert.equal(phone.secrets.get('login'), undefined);

  for (const [user, token] of [
    ['cat', providerToken('"sub":"8f1c","uid":"cat"')],
    ['9007199254740993', providerToken('"uid":9007199254740993')],
    ['42', server.token(42)],
  ]) {
    await bob.send({ to: user, body: `For ${user}` });
    await logIn(phone, server, token);
    await seeRow(phone, 'chat-bob', new RegExp(`For ${user}`));
    await logOut(phone);
  }
});
