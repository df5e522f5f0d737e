// The storage lock, repair, push handlers and logout of the phone SDKs, against a real server.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { apnsSettings } from '../lib/apns.mjs';
import { sized } from '../lib/size.mjs';
import { compiled } from './lib/dart.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { OKHTTP, program } from './lib/kotlin.mjs';
import { setUp } from './lib/sandbox.mjs';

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
