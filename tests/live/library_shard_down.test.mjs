// Tests a libparley bot while one of two shards is down. It keeps replying in chats on the healthy shard. Its pending
// messages for the other shard are delivered later, exactly once.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, run, until } from '../lib/cluster.mjs';
import { install } from '../lib/installed.mjs';

const MESSAGES = 150; // with the replies, enough to exceed a session's limit of 256 unacknowledged inbox entries
const EMPTY_STATE_SIZE = 80; // size of a state file without pending messages
const dir = mkdtempSync(join(tmpdir(), 'parley-library-'));
const state = join(dir, 'state');
const { env, compile } = install(dir);
const clients = [];
let cluster, bot;

before(async () => {
  compile('tests/lib/library.c', 'library');
  cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, env: { all: { CLUSTER_TENANTS: 'default shop' } } });
});

after(async () => {
  for (const client of clients) client.stop();
  await cluster?.stop({ quiet: true });
  rmSync(dir, { recursive: true, force: true });
});

function connect(user) {
  const client = new Client(cluster, user);
  clients.push(client);
  return client.start().then(() => client);
}

// Picks three users: `hub` for the bot to log in as, `friend` (a connected client that the bot can reach), and `gone`
// on the unavailable shard. Must be called while the second shard is down.
async function pickUsers() {
  // Only one user in four is on the first shard together with the direct chat, so the list must be long.
  const names = Array.from({ length: 48 }, (_, i) => `user${i}`);
  const hub = await Promise.any(names.map(connect));
  const reached = new Set();
  for (const to of names)
    hub
      .send({ to }, 'are you there?')
      .then(() => reached.add(to))
      .catch(() => {});
  const friend = await until('a reachable user is found', () =>
    clients.find((client) => client !== hub && client.state === 'ready' && reached.has(client.user)),
  );
  const refused = await until('an unreachable user is found', () =>
    [...hub.pending.values()].find(({ trace }) => trace.some((what) => what.includes('unavailable'))),
  );
  for (const client of clients) if (client !== friend) client.stop();
  return { hub: hub.user, friend, gone: JSON.parse(refused.text).to };
}

const texts = (client, from) => client.entries.filter(({ sender }) => sender === from).map(({ body }) => body);

test('a shard outage affects only the chats on that shard, and pending messages are delivered once afterwards', async () => {
  await cluster.kill('store2');
  const { hub, friend, gone } = await pickUsers();
  const start = (claims) =>
    run(join(dir, 'library'), ['tell', `ws://127.0.0.1:${cluster.port}`, cluster.token(hub, claims), state, gone], {
      env,
      stdio: 'inherit',
    });
  const answers = () => texts(friend, hub).filter((text) => text === 'yes').length;
  bot = start();
  await until(
    'the bot has saved a cursor',
    () => existsSync(state) && /^(?!0{16})\w/.test(readFileSync(state, 'utf8')),
  );
  for (let i = 0; i < MESSAGES; i++) {
    await friend.send({ to: hub }, i === 0 ? 'tell them' : 'and you?');
    await until(`answer ${i + 1}`, () => answers() === i + 1);
  }
  // the first message, which the bot relays to `gone`, is still pending in the state file
  assert.ok(statSync(state).size > EMPTY_STATE_SIZE);
  bot.kill('SIGKILL');
  await bot.ended;
  cluster.start('store2');
  const saved = () => readFileSync(state, 'utf8').slice(EMPTY_STATE_SIZE);
  const messages = saved();
  bot = start({ tenant: 'shop' });
  await until('a login to another tenant has ended', () => bot.exitCode === 1);
  assert.equal(saved(), messages);
  bot = start();
  const late = await connect(gone);
  const { chat } = await late.send({ to: hub }, 'I am back');
  const relayed = async () => (await late.history(chat)).messages.filter(({ body }) => body === 'tell them').length;
  await until('the pending message is delivered', relayed);
  await until('no message is pending', () => statSync(state).size === EMPTY_STATE_SIZE);
  await friend.send({ to: hub }, 'tell them nothing');
  await until('the last reply arrives', () => answers() > MESSAGES);
  assert.deepEqual([await relayed(), answers()], [1, MESSAGES + 1]);
  bot.kill();
  await bot.ended;
});
