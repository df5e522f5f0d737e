// Writes the storage files of one release with that release's SDKs. README.md has the command.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { serialize } from 'node:v8';
import { gzipSync } from 'node:zlib';
import { indexedClient } from '../../client/lib/encryption/indexed_client.mjs';
import { createGroup, deliver, deviceOf, SETTINGS } from '../../client/lib/encryption/site.mjs';
import { readDatabase } from '../../client/lib/indexeddb.mjs';
import { startServer } from '../../lib/server.mjs';
import { DRIVERS } from '../../sdk/lib/drivers.mjs';
import { exchange, withDevice } from '../../sdk/lib/exchange.mjs';
import { LiveDriver } from '../../sdk/lib/live_driver.mjs';
import { oldClient, oldDriver, RELEASES } from '../../sdk/lib/releases.mjs';
import { archive } from '../formats/archive.mjs';

const release = process.argv[2];
const commit = RELEASES[release];
assert.ok(commit, `usage: node create.mjs ${Object.keys(RELEASES).join('|')}`);
const folder = `tests/data/sdk/${release}`;
mkdirSync(folder); // fails if the set exists
const server = await startServer({ settings: SETTINGS });

/** @param {string} sdk */
async function createFile(sdk) {
  const app = new LiveDriver(await oldDriver(commit, sdk), server, sdk);
  app.start();
  const state = await exchange(server, app);
  await server.kill('SIGTERM');
  app.begin('send', { chat: state.group, body: 'unsent', client_msg_id: 'unsent-1' });
  await app.shows({ pending: [{ body: 'unsent' }] });
  await app.call('cancel', { client_msg_id: 'none' }); // its result waits for the earlier writes
  await app.kill();
  writeFileSync(`${folder}/${sdk}.gz`, gzipSync(readFileSync(app.file)));
  writeFileSync(`${folder}/${sdk}.json`, `${JSON.stringify(state)}\n`);
  await server.start();
  await withDevice(server, 'ann', (ann) => ann.send({ chat: state.group }, 'missed'));
}

async function createIndexedDb() {
  const sources = oldClient(commit);
  const [eve, max] = [await indexedClient(sources, server, 'eve'), await indexedClient(sources, server, 'max')];
  for (const client of [eve, max]) await client.encryption.loaded();
  const devices = { eve: await deviceOf(eve), max: await deviceOf(max) };
  const chat = await createGroup(eve, max);
  for (const sender of [eve, max]) await deliver(sender, chat, `from ${sender.user}`, eve, max);
  await server.kill('SIGTERM');
  eve.send({ chat, body: 'unsent' }).catch(() => {}); // close() rejects it
  await eve.once('pending');
  await eve.close();
  await server.start();
  await deliver(max, chat, 'missed', max); // in the Megolm session that Eve has stored
  await max.close();
  const databases = await Promise.all((await indexedDB.databases()).map(({ name }) => readDatabase(name)));
  writeFileSync(`${folder}/indexeddb.gz`, gzipSync(serialize({ chat, devices, databases })));
}

for (const sdk of Object.keys(DRIVERS)) await createFile(sdk);
await createIndexedDb();
await server.kill('SIGTERM');
archive(server.data, `${folder}/server.tar.gz`);
process.exit();
