// Messages keep flowing while files other than the database hang, and the node is named. long/sick_nodes.test.mjs covers
// every role of a cluster, with time limits.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { Api, attempt, offload, UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';
import { HUNG, SickHost } from '../lib/sick.mjs';

const host = new SickHost();
const logFile = join(tempDir('log'), 'parley.log');
let server, ann;

before(async () => {
  server = await startServer({
    wrap: ['sh', '-c', 'exec "$@" 2>"$0"', logFile, ...host.wrap],
    settings: (data) => ({ ...UNLIMITED, COLD_DIR: join(data, 'cold'), MEDIA_FREE_MIN_MIB: 1 }),
  });
  ann = new Api(server, server.token('ann'));
});
afterEach(() => host.heal());
after(() => server?.stop());

const send = (fields = {}) => ann.call('send', { to: 'bob', body: 'hello', client_msg_id: randomUUID(), ...fields });
/** @param {string} name */
const newBackend = (name) =>
  new Api(server, server.command('key', 'make', name, '--rights', 'admin,send').split('\n')[0]);

/** Waits until the command succeeds with this output. @param {RegExp} pattern */
const says = (pattern, words = ['cluster', 'status']) =>
  server.until(`${words.join(' ')} says ${pattern}`, async () => {
    const { code, text } = await attempt(server, ...words);
    return code === 0 && pattern.test(text);
  });

test('the status has the round-trip time of each link', async () => {
  await says(/^round trips from \w+: \w+ \d+\.\d ms/m);
  await says(/"links":\[(\{"from":"\w+","to":"\w+","round_trip_us":[1-9]\d*\},?){3}\]/, [
    'cluster',
    'status',
    '--json',
  ]);
});

test('a hung log stops no request, and its audit records arrive later', async () => {
  host.delayDisk(logFile, HUNG);
  await newBackend('audited').call('send', { to: 'bob', body: 'hello', client_msg_id: 'a' });
  await says(/^warning: edge1 has waited \d+ s to write its log/m);
  await says(/^warning +slow nodes +edge1 has waited \d+ s to write its log/m, ['doctor']);
  host.heal();
  await server.until('the record is written', () => /by=key:audited .*action=send/.test(readFileSync(logFile, 'utf8')));
});

test('a hung file directory delays only messages with files', async () => {
  const file = { content_type: 'image/png', size: 4 };
  const { ref } = await ann.call('upload', { to: 'bob', ...file });
  host.delayDisk(`${server.data}/media*`, HUNG);
  const delayed = send({ attachments: [{ ref, ...file }] });
  await says(/^warning: edge1 has waited \d+ s for media\.dir/m);
  await send();
  host.heal();
  await delayed;
});

test('a hung cold directory delays only old messages', async () => {
  const { chat } = await send();
  await send();
  await server.until('messages are offloaded', () => offload(server));
  host.delayDisk(`${server.data}/cold*`, HUNG);
  const delayed = ann.history(chat);
  await says(/^warning: store1 has waited \d+ s for cold\.dir/m);
  await send();
  host.heal();
  await delayed;
});

test('hung key files stop no request, and a revocation applies once they respond', async () => {
  const backend = newBackend('revoked');
  const isRejected = async () =>
    (await backend.once('send', { to: 'bob', body: 'hello', client_msg_id: 'b' })).status === 401;
  assert.equal(await isRejected(), false);
  const files = `${server.data}/*.@(key|keys|conf)`;
  host.delayDisk(files, HUNG, ['read']);
  server.command('key', 'revoke', 'revoked');
  await says(/^warning: edge1 has waited \d+ s for its config or key files/m);
  host.delayDisk(files, HUNG);
  server.child.kill('SIGHUP');
  await server.until('the reload fails', () => readFileSync(logFile, 'utf8').includes('on=limits result=kept'));
  await send();
  host.heal();
  await server.until('the key is rejected', isRejected);
});
