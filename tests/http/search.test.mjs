// Tests `search` from the HTTP API to the store.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Names } from '../../web/client/view/names.js';
import { findUsers } from '../../web/client/view/find_users.js';
import { Search } from '../../web/client/search.js';
import { randomFrom } from '../client/lib/world.mjs';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

let server;
const keys = {};

before(async () => {
  server = await startServer({ settings: { CLUSTER_TENANTS: 'default other', EDGE_USER_SEARCH: '1' } });
  const rights = 'read,send,manage,as,import,erase';
  keys.app = server.command('key', 'make', 'app', '--rights', rights);
  keys.admin = server.command('key', 'make', 'admin', '--rights', 'read,admin');
  keys.other = server.command('key', 'make', 'other', '--rights', 'read,admin', '--tenant', 'other');
  await server.reload('event=api_keys_read');
});

after(() => server.stop());

async function call(user, type, fields) {
  return (await server.call(keys[user] ?? server.token(user), type, { client_msg_id: randomUUID(), ...fields })).frame;
}

async function ok(...args) {
  const frame = await call(...args);
  assert.notEqual(frame.type, 'error', JSON.stringify(frame));
  return frame;
}

/** Returns the pages of a complete search. */
async function pages(user, fields) {
  const all = [await ok(user, 'search', fields)];
  while (all.at(-1).next) all.push(await ok(user, 'search', { ...fields, after: all.at(-1).next }));
  return all;
}
const find = async (user, fields) => (await pages(user, fields)).flatMap((page) => page.messages ?? []);
const bodies = async (user, fields) => (await find(user, fields)).map(({ body }) => body);
const create = async (user, fields) => (await ok(user, 'chat.create', { name: 'Search', ...fields })).chat;

const EXAMPLES = JSON.parse(
  readFileSync(new URL('../../sdk/conformance/vectors/search.json', import.meta.url), 'utf8'),
);

test('the server and the JavaScript client fold and match text alike', async () => {
  const chat = await create('ann', { members: EXAMPLES.map((_, i) => `reader${i}`) });
  const local = new Search();
  const seqs = [];
  for (const { text: body } of EXAMPLES) {
    seqs.push((await ok('ann', 'send', { chat, body })).seq);
    local.put({ chat, seq: seqs.at(-1), body });
  }
  for (const [i, { text: body, hits, misses }] of EXAMPLES.entries()) {
    for (const query of [...hits, ...misses]) {
      const expected = local.find(query).map(({ seq }) => seq);
      const found = (await find(`reader${i}`, { chat, query })).map(({ seq }) => seq);
      assert.deepEqual(found, expected, query);
      assert.equal(found.includes(seqs[i]), hits.includes(query), `${query} in ${body}`);
    }
  }
});

test('names match by the same rules, on the server and in the web app', async () => {
  const names = new Names((name, user) => `${name} (${user})`);
  for (const [i, { text, hits, misses }] of [...EXAMPLES, { text: '???', hits: ['??'], misses: ['!'] }].entries()) {
    const user = `reader${i}`;
    await ok(user, 'profile', { name: text });
    names.learn(user, text);
    for (const prefix of [...hits, ...misses]) {
      const { users = [] } = await ok(user, 'user.search', { prefix });
      const found = [users.some((one) => one.user === user), findUsers(names, prefix).includes(user)];
      assert.deepEqual(found, Array(2).fill(hits.includes(prefix)), `${prefix} in ${text}`);
    }
  }
});

test('a search finds only what the user sees in history', async () => {
  const chat = await create('bob', { members: ['cat'], history: 'from_join' });
  const send = async (body) => (await ok('bob', 'send', { chat, body })).seq;
  const query = { chat, query: 'plum' };
  await send('plum early');
  await ok('bob', 'chat.add', { chat, members: ['dan'] });
  await ok('bob', 'message.delete', { chat, seq: await send('plum deleted') });
  await ok('cat', 'message.delete', { chat, seq: await send('plum hidden'), for_me: true });
  await ok('bob', 'message.edit', { chat, seq: await send('plum replaced'), body: 'pear' });
  const seq = await send('apple');
  await ok('bob', 'chat.remove', { chat, members: ['dan'] });
  await ok('bob', 'message.edit', { chat, seq, body: 'plum edited' });
  await send('plum late');
  const all = ['plum late', 'plum edited', 'plum hidden', 'plum early'];
  assert.deepEqual(await bodies('bob', query), all);
  assert.deepEqual(await bodies('admin', query), all);
  assert.deepEqual(await bodies('cat', query), ['plum late', 'plum edited', 'plum early']);
  assert.deepEqual(await bodies('dan', query), ['plum hidden']);
  assert.deepEqual(await bodies('cat', { chat, sender: 'bob' }), ['plum late', 'plum edited', 'pear', 'plum early']);
  // A former member must not learn whether a later edit has a word.
  for (const exclude of ['edited', 'banana'])
    assert.deepEqual(await bodies('dan', { chat, exclude }), ['pear', 'plum hidden']);
  for (const user of ['eve', 'other']) assert.equal((await call(user, 'search', query)).name, 'not_found');
  assert.equal((await ok('eve', 'search', { query: 'plum', after: `1.0.${chat}` })).messages, undefined);
  await ok('app', 'user.erase', { user: 'bob' });
  await until('the erased messages are not found', async () => (await find('cat', query)).length === 0);
});

test('a search finds the names of attachments', async () => {
  const link = await ok('fay', 'upload', { to: 'gus', content_type: 'text/plain', size: 2 });
  await fetch(new URL(link.url, server.url), { method: 'PUT', headers: { 'Content-Type': 'text/plain' }, body: 'hi' });
  const attachments = [{ ref: link.ref, name: 'Résumé_2024.txt', content_type: 'text/plain', size: 2 }];
  const { chat } = await ok('fay', 'send', { to: 'gus', body: 'here', attachments });
  assert.deepEqual(await bodies('gus', { chat, query: 'resume here 2024' }), ['here']);
  assert.deepEqual(await bodies('gus', { chat, query: '"here resume"' }), []);
});

test('filtered searches equal a plain scan, on the server and on a device, also for imports out of order', async () => {
  const random = randomFrom(7);
  const below = (n) => Math.floor(random() * n);
  const sometimes = (value) => (below(2) === 0 ? value : undefined);
  const word = () => `w${below(20)}x`;
  const users = Array.from({ length: 40 }, (_, i) => `writer${i}`);
  const chat = await create('app', { members: users });
  const link = await ok('app', 'upload', { chat, content_type: 'text/plain', size: 2 });
  await fetch(new URL(link.url, server.url), { method: 'PUT', headers: { 'Content-Type': 'text/plain' }, body: 'hi' });
  const file = { ref: link.ref, content_type: 'text/plain', size: 2 };
  const [start, count] = [1.5e12, 1400];
  const imported = Array.from({ length: count }, (_, i) => ({
    as: users[(Math.floor(i / 200) + below(2)) % users.length],
    client_msg_id: `m${i}`,
    ts_ms: start + (i % 500 === 250 ? below(count) : i),
    ...(below(300) === 0 ? { attachments: [file] } : { body: `${word()} ${word()}` }),
  }));
  for (let i = 0; i < count; i += 200) await ok('app', 'chat.import', { chat, messages: imported.slice(i, i + 200) });
  const metric = (name) =>
    Number(new RegExp(`${name}\\b.* (\\d+)$`, 'm').exec(server.command('status', '--metrics'))[1]);
  await until('the chat is indexed', () => metric('search_index_backlog') === 0, 20000);
  const skippedBefore = metric('search_blocks_skipped_total');

  const history = [];
  for (let page = { has_more: true }; page.has_more; history.unshift(...page.messages))
    page = await ok('app', 'history', { chat, before: history[0]?.seq, limit: 200 });
  const messages = history.filter(({ client_msg_id }) => /^m\d+$/.test(client_msg_id)).reverse();
  const local = new Search();
  for (const message of messages) local.put({ ...message, tsMs: message.ts_ms });
  for (const reader of users) {
    const since = sometimes(start + below(count));
    const until = !since || below(4) > 0 ? (since ?? start) + 1 + below(300) : undefined;
    const [query, exclude, sender] = [sometimes(word()), sometimes(`${word()} ${word()}`), sometimes(users[below(8)])];
    const hasFile = below(6) === 0;
    const isMatch = ({ body = '', ts_ms, attachments, ...message }) =>
      (!query || body.split(' ').includes(query)) &&
      !exclude?.split(' ').some((one) => body.split(' ').includes(one)) &&
      (!sender || message.sender === sender) &&
      ts_ms >= (since ?? 0) &&
      ts_ms < (until ?? Infinity) &&
      (!hasFile || attachments);
    const expected = messages.filter(isMatch).map(({ seq }) => seq);
    const fields = { chat, query, exclude, sender, since_ms: since, until_ms: until, has_file: hasFile, limit: 50 };
    const found = await find(reader, fields);
    assert.deepEqual(
      found.map(({ seq }) => seq),
      expected,
      JSON.stringify(fields),
    );
    const onDevice = local.find(query ?? '', { exclude, sender, hasFile, since, until, limit: Infinity });
    assert.deepEqual(
      onDevice.map(({ seq }) => seq).sort((a, b) => b - a),
      expected,
    );
  }
  const withFiles = messages.filter(({ attachments }) => attachments);
  assert.ok(withFiles.length > 0);
  assert.deepEqual(await find(users[0], { has_file: true }), withFiles);
  assert.ok(metric('search_blocks_skipped_total') > skippedBefore + 200);
});

test('a search of all chats pages through direct chats, groups and channels in list order', async () => {
  const chats = [(await ok('ida', 'send', { to: 'hal', body: 'hi' })).chat];
  for (let i = 0; i < 44; i++) chats.push(await create('hal', { channel: i === 0 }));
  const expected = [];
  for (const [i, chat] of chats.entries())
    for (const body of i % 11 < 2 ? [`fig ${i} a`, `fig ${i} b`] : ['none']) {
      await ok('hal', 'send', { chat, body });
      if (body !== 'none') expected.unshift(body);
    }
  await until('the chat list is current', async () => (await ok('hal', 'chats')).chats[0].chat === chats.at(-1));
  const order = (await ok('hal', 'chats')).chats.map(({ chat }) => chat);
  const rank = (body) => order.indexOf(chats[body.split(' ')[1]]);
  expected.sort((a, b) => rank(a) - rank(b));
  for (const limit of [3, 50]) assert.deepEqual(await bodies('hal', { query: 'fig', limit }), expected);
  assert.equal((await pages('hal', { query: 'nothing' })).length, 1); // short chats count as less than a full read
});

test('a search neither skips nor repeats chats that receive messages between its pages', async () => {
  const chats = [];
  const expected = [];
  for (let i = 0; i < 43; i++) {
    chats.push(await create('lea'));
    for (const body of i % 7 === 0 ? [`kiwi ${i} a`, `kiwi ${i} b`] : []) {
      await ok('lea', 'send', { chat: chats[i], body });
      expected.push(body);
    }
  }
  const touch = async (some) => {
    for (const chat of some) await ok('lea', 'send', { chat, body: 'news' });
    await until('the chat list is current', async () => (await ok('lea', 'chats')).chats[0].chat === some.at(-1));
  };
  const found = [];
  let page = {};
  do {
    page = await ok('lea', 'search', { query: 'kiwi', limit: 3, after: page.next });
    await touch(found.length === 0 ? chats : [chats[0], chats[7], chats[42]]);
    found.push(...(page.messages ?? []).map(({ body }) => body));
  } while (page.next);
  assert.deepEqual(found.sort(), expected.sort());
  for (const after of ['0.0.', '5-abc-1.0.', `5-${'a'.repeat(808)}-1.0.`, '5-1.0.', '0--0.0.'])
    assert.equal((await call('lea', 'search', { query: 'kiwi', after })).name, 'invalid', after);
  const longest = `5-${'a'.repeat(800)}-1.0.`;
  assert.equal((await server.call(server.token('lea'), `search?query=kiwi&after=${longest}`)).status, 200);
});

test('one request scans a bounded amount, and the rate limit of searches does not block messages', async () => {
  const chat = await create('app', { members: ['joe'] });
  await ok('app', 'send', { chat, body: 'needle' });
  for (let i = 0; i < 125; i++) await ok('app', 'send', { chat, body: 'hay '.repeat(2000) });
  const query = { chat, query: 'needle' };
  const [first, second] = await pages('joe', query);
  assert.deepEqual([first.messages, second.messages[0].body], [undefined, 'needle']);
  const flood = () =>
    Promise.all(Array.from({ length: 60 }, () => call('joe', 'search', { chat, query: 'hay', limit: 1 })));
  await until('a search is rate limited', async () => (await flood()).some((frame) => frame.chat_limit === 'search'));
  await ok('joe', 'send', { chat, body: 'still allowed' });
});

test('an invalid search names the field', async () => {
  const chat = await create('kim');
  for (const [field, value] of [
    ['query', ''],
    ['query', '?!'],
    ['query', 'a '.repeat(17)],
    ['query', 'a'.repeat(257)],
    ['chat', 'a b'],
    ['limit', 51],
    ['sender', 'a b'],
    ['since_ms', 1700000000],
    ['until_ms', 1700000000],
    ['exclude', 'a'.repeat(257)],
    ['after', 'x'],
    ['after', '0.5.another'],
  ]) {
    const frame = await call('kim', 'search', { chat, query: 'a', [field]: value });
    assert.match(`${frame.name} ${frame.message}`, new RegExp(`^invalid ${field}`));
  }
  for (const [fields, message] of [
    [{ since_ms: 1.7e12, until_ms: 1.7e12 }, /^until_ms: must be later/],
    [{ exclude: 'a '.repeat(17) }, /^query, exclude: /],
    [{ exclude: '?!' }, /^query, exclude: /],
    [{ query: 'a '.repeat(17), has_file: true }, /^query: /],
  ])
    assert.match((await call('kim', 'search', { chat, ...fields })).message, message);
});
