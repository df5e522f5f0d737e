// Tests `parley message why` and the console's message lookup, on two shards.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Api, attempt, command, offload, UNLIMITED } from '../lib/cold.mjs';
import { startConsole } from '../lib/console.mjs';
import { slotOf } from '../lib/slots.mjs';
import { Backend } from '../lib/user_export.mjs';
import { apns, environment, Gateway } from '../push/lib.mjs';

const TEXT = 'confidential';
const clients = [];
let cluster, backend, gateway, hashKey;

before(async () => {
  process.env.TZ = 'JST-9';
  gateway = await Gateway.open(() => ({ status: 200 }));
  const push = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
  const all = { ...UNLIMITED, ...Object.fromEntries(push), LOG_LEVEL: 'info' };
  cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, push: 1, env: { all } });
  const conf = `${cluster.data}/cluster.conf`;
  appendFileSync(conf, 'cold\n    dir = cold\ntenant\n    default\n        encrypt_chats = anyone\n');
  [, hashKey] = /hash_key = "?(\w+)/.exec(readFileSync(conf, 'utf8'));
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  await cluster.green();
  backend = await Backend.create(cluster);
});

after(async () => {
  for (const client of clients) client.stop();
  await cluster?.stop();
  gateway?.close();
});

const shardOf = (id) => Math.floor(slotOf(hashKey, `default/${id}`) / 2048);
function idOn(shard) {
  for (;;) {
    const id = randomUUID();
    if (shardOf(id) === shard) return id;
  }
}

async function connect(user) {
  const client = new Client(cluster, user, { device: 'phone' });
  clients.push(client);
  await client.start();
  return client;
}

const call = (user, type, fields) =>
  new Api(cluster, cluster.token(user)).call(type, { client_msg_id: randomUUID(), ...fields });
const send = (user, target) => call(user, 'send', { ...target, body: TEXT });
const create = async (as, fields) => (await backend.call('chat.create', { as, name: TEXT, ...fields })).chat;
const about = ({ chat, seq }) => ['--chat', chat, '--seq', seq];
const seqsIn = (text) => [...text.matchAll(/ seq (\d+): sent /g)].map(([, seq]) => Number(seq));

async function why(...args) {
  const { text } = await attempt(cluster, 'message', 'why', ...args);
  assert.ok(!text.includes(TEXT), text);
  return text;
}

/** Waits for a complete explanation that matches, and returns it. */
async function shows(pattern, ...args) {
  let text;
  const matches = async () => {
    text = await why(...args);
    return pattern.test(text) && !text.includes('incomplete');
  };
  await until(`the explanation matches ${pattern}`, matches, undefined, () => text);
  return text;
}
const hasVerdict = (message, user, verdict) =>
  shows(new RegExp(`^  default/${user}  ${verdict}: `, 'm'), ...about(message), '--to', user);

/** Sends until a change on the recipient's shard has reached the chat. Returns the first message with the verdict. */
const sendUntil = (sender, to, verdict) =>
  until(`a message is ${verdict}`, async () => {
    const message = await send(sender, { to });
    return (await why(...about(message))).includes(`${to}  ${verdict}: `) && message;
  });

test('a message goes from never logged in to read, on the shard of its chat and on the other', async () => {
  const members = [idOn(0), idOn(1)];
  const chat = await create('ann', { members });
  for (const user of members) {
    await hasVerdict(await send('ann', { chat }), user, 'never logged in');
    (await connect(user)).stop();
    const message = await send('ann', { chat });
    const args = [...about(message), '--to', user];
    await shows(/ waiting: .*\n {4}device phone: last used \S+Z, backlog [1-9], no session\n/, ...args);
    const client = await connect(user);
    await shows(/ delivered: .*\n.*backlog 0, connected to edge1 .*\n {4}push: no device /, ...args);
    await client.request('read', { chat, seq: message.seq });
    await hasVerdict(message, user, 'read');
    client.stop();
  }
});

test('a message that was pushed and sent to a session waits until the device acknowledges it', async () => {
  const client = await connect('deaf');
  client.ack = () => {};
  await client.request('device.push', { platform: 'apns', token: 'b0b1' });
  const message = await send('ann', { to: 'deaf' });
  await shows(/ waiting: .*\n.*backlog 1, connected to edge1/, ...about(message));
  client.stop();
  await shows(/ waiting: .*\n.*\n {4}push: .* phone +accepted by the push service/, ...about(message));
});

test('the operator can tell a block from a request and from leaving, and the sender cannot', async () => {
  const [blocker, leaver, stranger, absent] = [idOn(0), idOn(1), idOn(0), idOn(1)];
  await call(stranger, 'settings', { requests: true });
  await call(leaver, 'chat.leave', { chat: (await send('eve', { to: leaver })).chat });
  await call(blocker, 'block', { user: 'eve' });
  const request = await send('eve', { to: stranger });
  await hasVerdict(request, stranger, 'pending request');
  // The first message with this verdict may have reached the chat before the block, and is then not withheld.
  await sendUntil('eve', blocker, 'blocked');
  const blocked = await send('eve', { to: blocker });
  await hasVerdict(blocked, blocker, 'blocked');
  const left = await sendUntil('eve', leaver, 'left');
  const unseen = await sendUntil('eve', absent, 'never logged in');

  const views = [];
  for (const { chat, seq } of [unseen, blocked, left, request]) {
    const isInInbox = async () => (await call('eve', 'pushes', { chat, seq })).why === 'not_registered';
    await until("the message is in the sender's inbox", isInInbox);
    views.push((await call('eve', 'who', { chat, seq })).users.map((user) => ({ ...user, user: '' })));
  }
  for (const view of views) assert.deepEqual(view, views[0]);

  await call(blocker, 'block', { user: 'eve', off: true });
  await sendUntil('eve', blocker, 'never logged in');
  await hasVerdict(blocked, blocker, 'blocked or left');
  await send(leaver, { to: 'eve' });
  await hasVerdict(left, leaver, 'left');
});

test('a verdict in a group follows the membership at the time of the message', async () => {
  const { chat } = await backend.call('chat.create', { name: TEXT, members: ['ann', 'gone', 'erased'] });
  await call('gone', 'chat.leave', { chat });
  const message = await send('ann', { chat });
  const { seq } = await backend.call('chat.add', { chat, members: ['late', 'gone'] });
  await call('late', 'read', { chat, seq });
  await backend.call('user.erase', { user: 'erased' });
  const text = await shows(/erased {2}erased: /, ...about(message));
  assert.match(text, / {2}app: .*gone {2}left: .*late {2}not a member then: /s);
  await hasVerdict(message, 'nobody', 'not a member then');
  await hasVerdict(message, 'ann', 'sender');
  await shows(/This entry is not a message/, ...about({ chat, seq }));
  await shows(/the chat ends at seq \d+\n$/, ...about({ chat, seq: 99 }));
  await call('ann', 'message.delete', { chat, seq: message.seq });
  await shows(/The message has been deleted/, ...about(message));
  await backend.call('chat.delete', { chat });
  await shows(/does not exist, or has been deleted/, ...about(message));
});

test('a recipient who cannot connect because of a ban or a suspension is not waiting', async () => {
  const user = idOn(1);
  (await connect(user)).stop();
  await backend.call('user.ban', { user });
  const message = await send('ann', { to: user });
  await hasVerdict(message, user, 'banned');
  await backend.call('user.ban', { user, off: true });
  await hasVerdict(message, user, 'waiting');
  await attempt(cluster, 'tenant', 'suspend', 'default');
  try {
    await hasVerdict(message, user, 'suspended');
  } finally {
    await attempt(cluster, 'tenant', 'resume', 'default');
  }
  await until('the edge admits users again', async () => (await send('ann', { to: user }).catch(() => ({}))).seq);
});

test('reading the chat does not count as reading a reply that stays in its thread', async () => {
  const chat = await create('ann', { members: ['bob'] });
  const root = await send('ann', { chat });
  const reply = await send('ann', { chat, reply_to: root.seq, thread_only: true });
  await call('bob', 'read', { chat, seq: (await send('ann', { chat })).seq });
  await shows(/only in its thread.*bob {2}delivered: /s, ...about(reply));
});

test('a subscriber has a read position and a last notice', async () => {
  const chat = await create('ann', { channel: true, members: ['fan', 'quiet'] });
  await call('quiet', 'chat.notify', { chat, notify: 'mentions' });
  const post = await send('ann', { chat });
  await shows(/fan {2}notified: .*quiet {2}not notified: /s, ...about(post));
  await call('fan', 'read', { chat, seq: post.seq });
  await hasVerdict(post, 'fan', 'read');
  await hasVerdict(post, 'nobody', 'not subscribed');
});

test("a search finds the sender's messages on both shards, including encrypted ones", async () => {
  const chat = await create('lea', { chat: idOn(0), members: ['bob'], encrypted: true });
  await until('the epoch has settled', async () => {
    const { epoch } = await call('lea', 'keys.query', { chat });
    const sealed = { chat, epoch, content_type: 'application/vnd.parley.encrypted', body: `s.${TEXT}` };
    return call('lea', 'send', sealed).catch((error) => assert.match(error.message, /stale_keys/));
  });
  await send('lea', { chat: await create('lea', { chat: idOn(1), members: ['bob'] }) });
  for (const to of ['bob', 'cyd']) await send('lea', { to });
  await send('bob', { to: 'lea' });
  await shows(/^Found 4 messages .*delivered does not mean decrypted/s, '--from', 'lea', '--at', 'now');
  await shows(/^Found 3 messages /, '--from', 'lea', '--at', 'now', '--to', 'bob');
  await shows(/^Found 1 message /, '--from', 'default/lea', '--at', 'now', '--chat', chat);
  await shows(/^Found 0 messages /, '--from', 'lea', '--at', '1 hour ago');
});

test('a search of a long, cold chat shows the 20 nearest messages, and recalls none', async () => {
  const start = Date.parse('2020-01-01T05:00:00Z');
  const { chat } = await backend.call('chat.create', { name: TEXT, members: ['old'] });
  for (let first = 0; first < 600; first += 100) {
    const numbers = Array.from({ length: 100 }, (_, i) => first + i);
    const messages = numbers.map((n) => ({
      as: 'old',
      body: TEXT,
      client_msg_id: `m${n}`,
      ts_ms: start + n * 1e4,
    }));
    await backend.call('chat.import', { chat, messages });
  }
  let moved = 0;
  await until('the chat is cold', async () => (moved += await offload(cluster)) > 500);
  const heading = /^Found 60 messages .* 2020-01-01T06:00:05.000Z \(15:00 JST on this host\)\.\nOnly the 20 nearest/;
  const text = await shows(heading, '--from', 'old', '--at', '2020-01-01 15:00:05');
  const expected = Array.from({ length: 20 }, (_, i) => 353 + i); // message n has the seq n + 2
  assert.deepEqual(seqsIn(text), expected);
  const metrics = await command(cluster, 'status', '--metrics');
  assert.match(metrics, /^parley_store_cold_recall\S+ 0$/m);
  assert.doesNotMatch(metrics, /^parley_store_cold_recall\S+ [1-9]/m);
});

test('the messages of one call share 200 recipients', async () => {
  const chat = await create('host', { members: ['guest'] });
  await backend.call('chat.add', { chat, members: Array.from({ length: 100 }, (_, i) => `guest${i}`) });
  await send('host', { chat });
  await send('host', { chat });
  const text = await shows(/^Found 2 .*Only 100 recipients.*Only 100 recipients/s, '--from', 'host', '--at', 'now');
  assert.equal(text.match(/never logged in/g).length, 200);
});

test('the printed log query finds a rejected send', async () => {
  for (const user of ['plain', 'o\'neil="$x\\']) {
    await assert.rejects(send(user, { chat: 'missing' }), /not_found/);
    const [, filter] = /journalctl .*? \| (.*)/.exec(await shows(/^Found 0 /, '--from', user, '--at', 'now'));
    const search = () => execFileSync('sh', ['-c', `${filter} | cat`], { input: cluster.log('edge1') }).toString();
    assert.match(await until('the rejection is logged', search), /event=send_rejected .*error=not_found/);
  }
});

test('the console gives the same explanation only with its code, and each call is audited', async (t) => {
  const server = await startConsole(cluster.data, '--tenant', 'default');
  t.after(() => server.stop());
  const get = (query, headers = server.headers) =>
    fetch(`${server.origin}/message?${new URLSearchParams(query)}`, { headers });
  const getTwice = async (query) => [await (await get(query)).text(), await (await get(query)).text()];

  // A call skips a store that answers its poll late. Each attempt has new IDs, so that its audit records can be counted.
  let chat, seq, silent, expected, explanations, searches;
  await until('five complete results', async () => {
    ({ chat, seq } = await send('ida', { to: 'jon' }));
    silent = randomUUID();
    expected = await attempt(cluster, 'message', 'why', ...about({ chat, seq }));
    explanations = await getTwice({ chat, seq });
    searches = await getTwice({ from: silent, at: 'now' });
    return [expected.text, ...explanations, ...searches].every((text) => !text.includes('incomplete'));
  });
  assert.equal(expected.code, 0, expected.text);
  for (const text of explanations) assert.equal(text, expected.text);
  for (const text of searches) assert.match(text, /^Found 0 /);
  const audited = (id, on) =>
    cluster.log(`store${shardOf(id) + 1}`).split(` action=message-why on=default/${on} result=asked`).length - 1;
  await until('each call is audited', () => audited(chat, `${chat}#${seq}`) === 3 && audited(silent, silent) === 2);

  assert.equal((await get({ chat, seq }, { 'X-Console-Key': server.key })).status, 403);
  assert.equal((await get({ chat: `shop/${chat}`, seq })).status, 400);
  assert.match(await (await get({ from: 'ida', at: 'soon' })).text(), /"soon" /);
});

test('invalid arguments are rejected', async () => {
  for (const [args, error] of [
    ['--from ann', /either a sender and a time/],
    ['--from ann --at now --chat c --seq 1', /either a sender and a time/],
    ['--from ann --at 25:00', /invalid time of day/],
    ['--chat c --seq -1', /positive integer/],
    ['--chat c! --seq 1', /chat must be a valid ID/],
    ['--chat shop/c --seq 1 --to default/bob', /same tenant, shop/],
  ]) {
    const { code, text } = await attempt(cluster, 'message', 'why', ...args.split(' '));
    assert.equal(code, 2, text);
    assert.match(text, error);
  }
});

test("while the recipient's shard is down, the verdict is given and marked as incomplete", async () => {
  const [sender, user] = [idOn(0), idOn(1)];
  const message = await send(sender, { chat: await create(sender, { chat: idOn(0), members: [user] }) });
  await cluster.term('store2');
  const { code, text } = await until("the chat's shard responds", async () => {
    const result = await attempt(cluster, 'message', 'why', ...about(message));
    return !result.text.includes('the chat could not be read') && result;
  });
  assert.equal(code, 1);
  assert.match(text, / waiting: .*shard could not be read.*incomplete: .* has no leader/s);
});
