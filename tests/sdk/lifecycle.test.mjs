// The storage lock, repair, push handlers and logout of the phone SDKs, against a real server.
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { sized } from '../lib/size.mjs';
import { compiled } from './lib/dart.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { OKHTTP, program } from './lib/kotlin.mjs';
import { setUp } from './lib/sandbox.mjs';

/** Returns the settings that let a device register for notifications. @param {string} url */
function apnsSettings(url) {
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

/** @param {import('node:test').TestContext} t @param {string[]} command */
async function runChecks(t, command) {
  // A proxy whose backend is down. It stands for an unreachable server, and for APNs.
  const proxy = createServer((_, response) => response.writeHead(502).end('{"type":"about:blank"}'));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());
  const down = `127.0.0.1:${proxy.address().port}`;
  const { server, run } = await setUp(t, apnsSettings(`https://${down}`));
  const { stdout } = await run([...command, server.url, `http://${down}`, server.token('ann'), server.token('bob')]);
  for (const line of stdout.trim().split('\n')) {
    const { name, error } = JSON.parse(line);
    await t.test(name, () => assert.ifError(error));
  }
}

if (DRIVERS.swift) test('the lifecycle of a Swift client', (t) => runChecks(t, [...DRIVERS.swift(), 'lifecycle']));

if (DRIVERS.dart) test('the lifecycle of a Dart client', (t) => runChecks(t, compiled('test/lifecycle.dart')));

for (const major of DRIVERS.kotlin ? sized(['4'], Object.keys(OKHTTP)) : []) {
  test(`the lifecycle of a Kotlin client on OkHttp ${major}`, (t) =>
    runChecks(t, program('Lifecycle', undefined, OKHTTP[major])));
}
