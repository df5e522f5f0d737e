// Produces each kind of rejected or slow send on two shards, and finds its explanation in the edge's log.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, parley, until } from '../lib/cluster.mjs';
import { addModeration, ExpectingClient, idOnShard, SLOW_MS } from '../lib/monitored.mjs';

const SHARDS = [0, 1];
const CIPHERTEXT = { epoch: '1', content_type: 'application/vnd.parley.encrypted', body: 's.c' };
const clients = [];
let cluster, key;
let serial = 0;

before(async () => {
  cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, env: { all: { CLUSTER_USERS: 'known' } } });
  await addModeration(cluster);
  const args = ['key', 'make', 'backend', '--rights', 'read,send,manage,as,admin,users', '--data', cluster.data];
  key = execFileSync(parley, args, { encoding: 'utf8', stdio: 'pipe' }).trim();
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
});
afterEach(() => {
  for (const client of clients.splice(0)) client.stop();
});
after(() => cluster?.stop());

async function admin(type, fields) {
  const { status, text } = await callApi(cluster, key, type, { client_msg_id: randomUUID(), ...fields });
  assert.equal(status, 200, text);
}

// Creates a chat on `shard`, with a new member from the other shard. A new user is not affected by the log's rate limit.
async function createChat(shard, claims) {
  const chat = idOnShard(cluster, shard, `chat${++serial}`);
  const user = idOnShard(cluster, 1 - shard, `user${serial}`);
  const client = new ExpectingClient(cluster, user);
  client.token = cluster.token(user, claims);
  clients.push(client);
  await client.start();
  await admin('chat.create', { chat, name: 'Team', members: [user] });
  return { chat, user, client, shard };
}

// Waits for a line of the edge's log that has these fields, and returns all its fields.
function logged(expected) {
  const parse = (line) =>
    Object.fromEntries(
      [...line.matchAll(/(\w+)=(?:"(.*?)"|(\S*))/g)].map(([, name, quoted, plain]) => [name, quoted ?? plain]),
    );
  const matches = (line) => Object.entries(expected).every(([name, value]) => line[name] === value);
  const find = () => cluster.log('edge1').split('\n').map(parse).find(matches);
  return until(JSON.stringify(expected), find, undefined, () => cluster.tail('edge1'));
}

async function assertRejected({ chat, user, client }, error, reason, { overHttp, ...changes } = {}) {
  const ids = { chat, to: '', client_msg_id: 'm1' };
  const fields = { ...ids, body: 'private-text', ...changes };
  client.expected = error;
  const frame = overHttp
    ? (await callApi(cluster, client.token, 'send', fields)).frame
    : await client.request('send', fields).catch(({ event }) => event);
  assert.equal(frame.name, error, JSON.stringify(frame));
  const line = await logged({ event: 'send_rejected', user: `default/${user}`, error });
  assert.match(line.reason, reason);
  assert.equal(line.device, overHttp ? '' : 'd1');
  for (const name of Object.keys(ids)) assert.equal(line[name], error === 'malformed' ? '' : fields[name]);
}

async function encrypt({ shard, user }) {
  const chat = idOnShard(cluster, shard, `secret${serial}`);
  await admin('chat.create', { chat, name: 'Team', members: [user], encrypted: true, history: 'from_join' });
  return { chat };
}

// Each function prepares the cause, and returns any fields that the send needs.
const REJECTIONS = [
  ['a field of the wrong type', 'malformed', /body/, () => ({ body: 5 })],
  ['an empty text', 'invalid', /body/, () => ({ body: '' })],
  ['a long text', 'text_too_long', /100/, () => ({ body: 'x'.repeat(100_001) })],
  ['moderation', 'refused', /moderation/, () => ({ body: 'rude-text' })],
  ['an unknown chat', 'not_found', /Not found/, ({ shard }) => ({ chat: idOnShard(cluster, shard, 'none') })],
  [
    'an unknown user',
    'no_such_user',
    /none-\d+ does not exist/,
    ({ shard }) => ({ chat: '', to: idOnShard(cluster, shard, 'none') }),
  ],
  ['a mute', 'denied', /muted/, ({ chat, user }) => admin('chat.ban', { chat, user, mute: true })],
  ['a ban from the chat', 'denied', /banned/, ({ chat, user }) => admin('chat.ban', { chat, user })],
  ['a posting rule', 'denied', /permission/, ({ chat }) => admin('chat.rules', { chat, post: 'admin' })],
  ['a backend field', 'denied', /API key/, () => ({ system: true })],
  ['plaintext', 'encryption_required', /encrypted/, encrypt],
  ['old keys', 'stale_keys', /keys|devices/, async (place) => ({ ...(await encrypt(place)), ...CIPHERTEXT })],
  [
    'a reused ID',
    'conflict',
    /client_msg_id/,
    async ({ chat, client }) => {
      await client.send({ chat }, 'first', 'm1');
    },
  ],
  [
    'slow mode',
    'rate_limited',
    /slow mode/,
    async ({ chat, client }) => {
      await admin('chat.rules', { chat, slow_s: 3600 });
      await client.send({ chat }, 'first');
    },
  ],
];

for (const [cause, error, reason, prepare] of REJECTIONS) {
  test(`the log explains a rejection because of ${cause}`, async () => {
    for (const shard of SHARDS) {
      for (const overHttp of [false, true]) {
        const place = await createChat(shard);
        await assertRejected(place, error, reason, { overHttp, ...(await prepare(place)) });
      }
    }
  });
}

test("the log explains a read-only token, and names the user of a backend's send", async () => {
  const place = await createChat(0, { rights: 'read_only' });
  await assertRejected(place, 'denied', /read_only/);
  await callApi(cluster, key, 'send', { as: place.user, chat: 'none', client_msg_id: 'm2', body: 'private-text' });
  await logged({ event: 'send_rejected', user: `default/${place.user}`, client_msg_id: 'm2', error: 'not_found' });
});

test('the log and doctor attribute slow sends to moderation', async () => {
  const [a, b] = [await createChat(0), await createChat(1)];
  await Promise.all([
    ...Array.from({ length: 8 }, () => a.client.send({ chat: a.chat }, 'slow-text')),
    callApi(cluster, b.client.token, 'send', { chat: b.chat, client_msg_id: 'm1', body: 'slow-text' }),
  ]);
  for (const { user, chat } of [a, b]) {
    const line = await logged({ event: 'request_slow', user: `default/${user}`, chat, type: 'send' });
    assert.ok(Number(line.moderation_ms) >= SLOW_MS - 10, JSON.stringify(line));
    assert.equal(Number(line.moderation_ms) + Number(line.cluster_ms), Number(line.ms));
  }
  const doctor = () => spawnSync(parley, ['doctor', '--data', cluster.data], { encoding: 'utf8' }).stdout;
  await until('a warning', () => /edge1 waits \d+ ms for the moderation webhook/.test(doctor()), undefined, doctor);
});

test('token_refused names the user only if the signature is valid', async () => {
  const { user } = await createChat(0);
  await admin('user.ban', { user });
  const forged = cluster.token('forged').replace(/[^.]+$/, cluster.token('other').split('.')[2]);
  for (const [token, reason, name] of [
    [cluster.token('late', { seconds: -3600 }), 'expired', 'default/late'],
    [cluster.token('lost', { aud: 'other' }), 'aud', 'default/lost'],
    [cluster.token('far', { tenant: 'other' }), 'tenant_unknown', 'other/far'],
    [forged, 'signature', ''],
  ]) {
    await callApi(cluster, token, 'send', {});
    assert.equal((await logged({ event: 'token_refused', reason })).user, name);
  }
  await logged({ event: 'token_refused', reason: 'banned', user: `default/${user}` });
  await callApi(cluster, cluster.token(user), 'send', { to: user, client_msg_id: 'm1', body: 'private-text' });
  await logged({ event: 'send_rejected', error: 'banned', user: `default/${user}` });
});

test("the log names a suspended tenant's user", async () => {
  const isSuspended = async () => (await callApi(cluster, cluster.token('sue'), 'send', {})).frame.name === 'suspended';
  await admin('tenant.suspend');
  await until('the suspension applies', isSuspended);
  await logged({ event: 'token_refused', reason: 'suspended', user: 'default/sue' });
  execFileSync(parley, ['tenant', 'resume', 'default', '--data', cluster.data]);
  await until('the suspension ends', async () => !(await isSuspended()));
});

test('every node reloads log.level on SIGHUP', async () => {
  const { chat, client } = await createChat(0);
  const file = join(cluster.data, 'cluster.conf');
  const original = readFileSync(file, 'utf8');
  const nodes = ['edge1', 'router1', 'store1'];
  const traces = () => nodes.map((name) => cluster.log(name).split(' level=debug ').length - 1);
  assert.deepEqual(traces(), [0, 0, 0]);
  for (const isDebug of [true, false]) {
    writeFileSync(file, isDebug ? `${original}\nlog\n    level = debug\n` : original);
    for (const name of nodes) cluster.signal(name, 'SIGHUP');
    await until(`debug logging is ${isDebug}`, async () => {
      const earlier = traces();
      for (let i = 0; i < 3; i++) await client.send({ chat }, 'private-text');
      return traces().every((count, i) => count > earlier[i] === isDebug);
    });
  }
});

// Moderation completes about 50 of these messages a second, so they pass the limit of 128 even if the edge reads slowly.
test('the log explains too many open requests', async () => {
  for (const shard of SHARDS) {
    const { chat, client } = await createChat(shard);
    client.expected = 'busy';
    for (let i = 0; i < 400; i++) client.send({ chat }, 'slow-text').catch(() => {});
    const line = await logged({ event: 'send_rejected', chat, error: 'busy' });
    assert.match(line.reason, /Too many requests/);
    client.stop();
  }
});

test('the log explains a stopped shard and a full disk', async () => {
  const places = [await createChat(0), await createChat(1)];
  for (const name of cluster.names('store')) await cluster.term(name);
  await Promise.all(places.map((place) => assertRejected(place, 'unavailable', /unavailable/)));
  for (const name of cluster.names('store')) cluster.start(name, { env: { STORE_FREE_MIN_MIB: 1_000_000 } });
  await Promise.all(places.map((place) => assertRejected(place, 'disk_full', /disk space/, { client_msg_id: 'm2' })));
});

test("the log has no message text, not even in the webhook's reason", () => {
  assert.doesNotMatch(cluster.log('edge1'), /(private|rude|slow)-text/);
});
