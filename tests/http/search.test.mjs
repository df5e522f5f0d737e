// Tests `search` from the HTTP API to the store.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Search } from '../../web/client/search.js';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

let server;
const keys = {};

before(async () => {
  server = await startServer({ settings: { CLUSTER_TENANTS: 'default other' } });
  const rights = 'read,send,manage,as,import,erase';
  keys.app = server.command('key', 'make', 'app', '--rights', rights);
  keys.admin = server.command('key', 'make', 'admin', '--rights', 'read,admin');
  keys.other = server.command('key', 'make', 'other', '--rights', 'read,admin', '--tenant', 'other');
  await server.reload('event=api_keys_read');
});

after(() => server.stop());

async function call(user, type, fields) {
  const response = await fetch(`${server.url}/v1/${type}`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${keys[user] ?? server.token(user)}` },
    body: JSON.stringify({ client_msg_id: randomUUID(), ...fields }),
  });
  return response.json();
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

// [text, queries that find it, queries that do not]
const FOLDING = [
  ['Hello, World', ['hello', 'WOR', 'world hel', '"hello"!'], ['ello', 'hello moon', 'helloo']],
  ['Crème brûlée', ['creme', 'BRULEE', 'cre\u0300me'], ['reme']],
  ['Straße GROẞ', ['strasse', 'STRAßE', 'gross'], ['sse']],
  ['ΟΔΟΣ λόγος', ['οδος', 'οδοσ', 'ΛΟΓΟΣ'], ['δος']],
  ['İstanbul ılık', ['istanbul', 'ılık'], ['ilik']],
  ['Ёлка Йод', ['елка', 'иод'], ['лка']],
  ['ＦＵＬＬ ﬁne ① x²', ['full', 'fine', '1', 'x2'], ['2']],
  ['東京タワーへ行く ｶﾞｲﾄﾞ', ['京', 'タワー', '行く', 'イド'], ['大阪']],
  ['안녕하세요', ['하세', '안'], ['감사']],
  ['สวัสดีครับ', ['ครับ'], ['ค่ะ']],
  ['שָׁלוֹם', ['ש\u05c1\u05b8ל'], ['שלום']],
  ['snake_case a+b 10€ 👍yes', ['case', 'a+b', '10€', '👍', 'yes'], ['a+c', '0€']],
  ['Acme™ Øre Łódź 𐐀𐐁', ['acme™', 'øre', 'łodz', '𐐨'], ['acmetm', 'ore', 'lodz', '𐐩']],
];

test('the server and the JavaScript client fold and match text alike', async () => {
  const chat = await create('ann');
  const local = new Search();
  const seqs = [];
  for (const [body] of FOLDING) {
    seqs.push((await ok('ann', 'send', { chat, body })).seq);
    local.put({ chat, seq: seqs.at(-1), body });
  }
  for (const [i, [body, hits, misses]] of FOLDING.entries()) {
    for (const query of [...hits, ...misses]) {
      const expected = local.find(query).map(({ seq }) => seq);
      const found = (await find('ann', { chat, query })).map(({ seq }) => seq);
      assert.deepEqual(found, expected, query);
      assert.equal(found.includes(seqs[i]), hits.includes(query), `${query} in ${body}`);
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
  assert.equal((await pages('hal', { query: 'nothing' })).length, 2);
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
    ['after', 'x'],
    ['after', '0.5.another'],
  ]) {
    const frame = await call('kim', 'search', { chat, query: 'a', [field]: value });
    assert.match(`${frame.name} ${frame.message}`, new RegExp(`^invalid ${field}`));
  }
});
