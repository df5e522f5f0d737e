// Checks that deleted text is purged from the files of all stores, even without new writes, and even if a store was
// down or crashes. The purge deadline (store.forget_s) is 12 s here instead of an hour.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, freePort, parley, run, until } from '../lib/cluster.mjs';

const CANARY = 'kzqvxwjpfbymgcuhdnr'; // no repeated letters, so compression leaves it searchable
const NAME = 'Wyhkzqxvpj';
const FORGET_S = 12;
const top = mkdtempSync(join(tmpdir(), 'parley-forget-'));
let cluster, ann, bob, server;

before(async () => {
  cluster = await Cluster.up({ edges: 1, routers: 1, replicas: 3, env: { all: { STORE_FORGET_S: FORGET_S } } });
  ann = new Client(cluster, 'ann', { name: NAME });
  bob = new Client(cluster, 'bob');
  await Promise.all([ann.start(), bob.start()]);
});
after(async () => {
  ann?.stop();
  bob?.stop();
  server?.kill('SIGTERM');
  await server?.ended;
  rmSync(top, { recursive: true, force: true });
  await cluster.stop();
});

// Returns the files under a data directory that contain `text`. Ignores files that are deleted during the search.
function files(text, data = cluster.data) {
  return readdirSync(data, { recursive: true, withFileTypes: true })
    .filter((file) => file.isFile())
    .map((file) => join(file.parentPath ?? file.path, file.name))
    .filter((file) => {
      try {
        return readFileSync(file).includes(text);
      } catch (error) {
        if (error.code !== 'ENOENT') throw error;
        return false;
      }
    })
    .map((file) => file.slice(data.length + 1));
}
const of = (store, text) => files(text).filter((file) => file.includes(`${store}/`));
const gone = (text, data) =>
  until(
    `no file contains "${text}"`,
    () => files(text, data).length === 0,
    120000,
    () => files(text, data).join('\n'),
  );

test('a deleted message is purged from disk, and other messages stay', async () => {
  const { chat, seq } = await ann.send({ to: 'bob' }, `${CANARY} 1`);
  await ann.send({ to: 'bob' }, 'this stays');
  assert.ok(['store1', 'store2', 'store3'].every((store) => of(store, CANARY).length > 0));
  await ann.request('message.delete', { chat, seq, client_msg_id: 'd1' });
  await gone(CANARY);
  assert.ok(['store1', 'store2', 'store3'].every((store) => of(store, 'this stays').length > 0));
});

test('the data of an erased user is purged, also on a store that was down or crashes', async () => {
  await ann.send({ to: 'bob' }, `${CANARY} 2`);
  const down = cluster.names('store').find((name) => !cluster.leads(name));
  await until('the follower has the message', () => of(down, CANARY).length > 0);
  await cluster.kill(down);
  const { code, out } = await new Promise((done) =>
    execFile(
      parley,
      ['user', 'erase', '--user', 'ann', '--data', cluster.data],
      { encoding: 'utf8' },
      (error, text, err) => done({ code: error?.code ?? 0, out: text + err }),
    ),
  );
  assert.equal(code, 0, out);
  ann.stop(); // each reconnect attempt would write the name to the log again
  const other = cluster.names('store').find((name) => name !== down && !cluster.leads(name));
  await cluster.kill(other);
  cluster.start(other);
  await until(
    'the running stores have purged the text',
    () => files(CANARY).every((file) => file.includes(`${down}/`)),
    120000,
    () => files(CANARY).join('\n'),
  );
  assert.ok(of(down, CANARY).length > 0);
  cluster.start(down);
  await gone(CANARY);
  await gone(NAME);
});

test('parley serve also purges deleted messages', async () => {
  const data = join(top, 'data');
  const port = await freePort(0);
  let text = '';
  server = run(parley, ['serve', '--data', data, '--port', port], {
    env: { ...process.env, PARLEY_STORE_FORGET_S: FORGET_S },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  server.stdout.setEncoding('utf8').on('data', (part) => (text += part));
  await until('it is up', () => text.includes('cluster status'));
  const token = execFileSync(parley, ['token', 'ann', '--data', data], { encoding: 'utf8' }).trim();
  const client = new Client({ address: () => ({ host: '127.0.0.1', port }), token: () => token }, 'ann');
  await client.start();
  const { chat, seq } = await client.send({ to: 'bob' }, CANARY);
  assert.ok(files(CANARY, data).length > 0);
  await client.request('message.delete', { chat, seq, client_msg_id: 'd1' });
  await gone(CANARY, data);
  client.stop();
});
