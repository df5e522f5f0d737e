// A text that was erased leaves the files of all stores, though nothing new is written: also those of a store that was down
// meanwhile, and of one that is killed in between. The hour is 12 s here.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, freePort, parley, run, until } from '../lib/cluster.mjs';

const CANARY = 'kzqvxwjpfbymgcuhdnr'; // no letter twice: nothing for a compressor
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

// Files under a data directory that have the text. One may be deleted while it is read.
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
    `"${text}" is in no file`,
    () => files(text, data).length === 0,
    120000,
    () => files(text, data).join('\n'),
  );

test('a deleted message leaves the disks, one that stays does not', async () => {
  const { chat, seq } = await ann.send({ to: 'bob' }, `${CANARY} 1`);
  await ann.send({ to: 'bob' }, 'this stays');
  assert.ok(['store1', 'store2', 'store3'].every((store) => of(store, CANARY).length > 0));
  await ann.request('message.delete', { chat, seq, client_msg_id: 'd1' });
  await gone(CANARY);
  assert.ok(['store1', 'store2', 'store3'].every((store) => of(store, 'this stays').length > 0));
});

test('so does what an erased person wrote, also at a store that was down, and at one that is killed', async () => {
  await ann.send({ to: 'bob' }, `${CANARY} 2`);
  const down = cluster.names('store').find((name) => !cluster.leads(name));
  await until('the follower has it', () => of(down, CANARY).length > 0);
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
  ann.stop(); // it tries again and again, and each time the log has the name
  const other = cluster.names('store').find((name) => name !== down && !cluster.leads(name));
  await cluster.kill(other);
  cluster.start(other);
  await until(
    'the stores that are up have nothing of it',
    () => files(CANARY).every((file) => file.includes(`${down}/`)),
    120000,
    () => files(CANARY).join('\n'),
  );
  assert.ok(of(down, CANARY).length > 0);
  cluster.start(down);
  await gone(CANARY);
  await gone(NAME);
});

test('`parley serve` alone does the same', async () => {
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
