// `parley user export` and `user.export` give the same data, and neither reports success for a part of it.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, parley, run, until } from '../lib/cluster.mjs';
import { offload, UNLIMITED } from '../lib/cold.mjs';
import { sized } from '../lib/size.mjs';
import { Backend, exportedUsers, readExport, exportOf } from '../lib/user_export.mjs';

process.env.PARLEY_CLUSTER_TENANTS = 'default shop'; // for the nodes and the commands

const LONG = 'member-of-a-long-group';
const expected = {};
let cluster, backend;

before(async () => {
  cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, env: { all: UNLIMITED } });
  appendFileSync(join(cluster.data, 'cluster.conf'), 'cold\n    dir = cold\n');
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  backend = await Backend.create(cluster, 'shop');
  for (const [user, create] of Object.entries(exportedUsers)) expected[user] = await create(backend, user);
});
after(() => cluster.stop());

function startExport(user) {
  const { file, args } = backend.exportCommand(user);
  const child = run(parley, [...args, '--data', cluster.data], { stdio: ['ignore', 'pipe', 'pipe'] });
  const result = Promise.all([child.ended, text(child.stdout), text(child.stderr)]);
  return { file, child, result: result.then(([{ code }, stdout, stderr]) => ({ status: code, stdout, stderr })) };
}

function assertIncomplete({ status, stdout, stderr }) {
  assert.deepEqual({ status, stdout }, { status: 1, stdout: '' }, stderr);
  assert.match(stderr, /\.jsonl is incomplete: /);
}

// Checks that neither export ends while a part of the data is unreadable, and that both continue after repair().
async function assertExportsWait(user, whole, repair) {
  const [waiting, ended] = [startExport(user), startExport(user)];
  const page = (after) => callApi(cluster, backend.key, 'user.export', { ...exportOf(user), after }, { retry: false });
  let response = { frame: { next: '' } };
  do {
    assert.notEqual(response.frame.next, undefined, 'the export ended');
    response = await page(response.frame.next);
  } while (response.status === 200);
  assert.equal(response.frame.name, 'unavailable');

  await until('the command has started', () => existsSync(ended.file));
  ended.child.kill('SIGINT');
  assertIncomplete(await ended.result);

  await repair();
  assert.equal((await waiting.result).status, 0);
  assert.deepEqual(readExport(waiting.file), whole);
  assert.deepEqual(await backend.exportByHttp(user), whole);
}

for (const user of Object.keys(exportedUsers))
  test(`both exports have all data of the user ${user}`, () => backend.assertExports(user, expected[user]));

test('both exports have the profile and the ban', async () => {
  const { profile, ban } = await backend.assertExports('banned/with@profile', ['direct']);
  assert.deepEqual([profile.name, profile.metadata, ban.reason], ['Ann', { plan: 'pro' }, 'spam']);
});

test('the command fails if it cannot write the whole file', async () => {
  // The last line is larger than the output buffer, so no data is left to fail when the file is closed.
  const body = 'x'.repeat(10000);
  await backend.call('send', { as: 'verbose', to: 'owner', body });
  await backend.assertExports('verbose', [body]);
  const { args } = backend.exportCommand('verbose');
  const limited = ['-c', 'trap "" XFSZ; ulimit -f 8; exec "$@"', 'sh', parley, ...args, '--data', cluster.data];
  assertIncomplete(spawnSync('sh', limited, { encoding: 'utf8' }));
});

test('both exports read cold messages, and wait while cold storage is unreadable', async () => {
  const whole = await backend.exportByHttp(LONG);
  assert.ok((await offload(cluster)) > 200);
  const [cold, away] = ['cold', 'away'].map((name) => join(cluster.data, name));
  renameSync(cold, away);
  await assertExportsWait(LONG, whole, () => renameSync(away, cold));
  for (const [user, texts] of Object.entries(expected)) await backend.assertExports(user, texts);
});

// Gives the API key's user `count` direct chats, each with one message and an item of state. Resolves with the texts.
async function createChats(count) {
  const texts = Array.from({ length: count }, (_, i) => `text-${i}`);
  for (let i = 0; i < count; i += 50)
    await Promise.all(
      texts.slice(i, i + 50).map(async (body) => {
        const { chat } = await backend.call('send', { to: body, body, client_msg_id: body });
        await backend.call('chat.tag', { chat, tags: ['work'] });
      }),
    );
  return texts;
}

test('both exports cover several pages of state and chats, and wait while a shard is down', async () => {
  const whole = await backend.assertExports('app', await createChats(250));
  assert.ok(whole.state.length > 1);
  // One shard has the user's rows, and the other only some of the chats.
  for (const store of cluster.names('store')) {
    await cluster.kill(store);
    await assertExportsWait('app', whole, () => cluster.start(store));
  }
});

if (sized(false, true))
  test('both exports cover more chats than a chat list holds', async () => {
    await backend.assertExports('app', await createChats(17100));
  });
