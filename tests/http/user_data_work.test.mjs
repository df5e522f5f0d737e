// An export and an erasure skip the blocks of a chat that do not concern their user, and miss nothing by doing so.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { freePort, until } from '../lib/cluster.mjs';
import { Api, UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';

const BLOCK = 128;
const OLD_BLOCKS = 100;
let server, adminPort, api, chat;
/** @type {Record<string, number>} The entries that concern cleo. */
const seqs = {};

const call = (as, type, fields) => api.call(type, { as, chat, client_msg_id: randomUUID(), ...fields });

async function metric(name) {
  const text = await (await fetch(`http://127.0.0.1:${adminPort}/metrics`)).text();
  return Number(text.match(`\nparley_store_${name}\\S* (\\d+)`)?.[1]);
}

/** Returns the result of `action`, and the store's work for it. */
async function measure(action) {
  const work = () => until('the store reports its work', () => metric('work_total'));
  await until('the index is current', async () => (await metric('search_index_backlog')) === 0);
  const start = await work();
  const result = await action();
  return { result, work: (await work()) - start };
}

async function exported() {
  const pages = [];
  do pages.push(await api.call('user.export', { user: 'cleo', after: pages.at(-1)?.next }));
  while (pages.at(-1).next);
  return pages.flatMap(({ messages = [] }) => messages);
}

// Puts each way to concern a user into a block of its own.
before(async () => {
  adminPort = await freePort(0);
  server = await startServer({ settings: { ...UNLIMITED, STORE_SEARCH_INDEX: 'off' }, args: ['--admin', adminPort] });
  api = new Api(server, server.command('key', 'make', 'test', '--rights', 'read,send,manage,import,as,export,erase'));
  await server.restart();
  ({ chat } = await call('ann', 'chat.create', { name: 'Team' }));
  for (let block = 0; block < OLD_BLOCKS; block++) {
    const old = (_, i) => ({ as: 'ann', client_msg_id: `${block}.${i}`, body: 'old', ts_ms: Date.UTC(2019, 0, 1) });
    await api.call('chat.import', { chat, messages: Array.from({ length: BLOCK }, old) });
  }
  const ann = new Client(server, 'ann');
  await ann.start();
  const add = async (name, ...request) => {
    seqs[name] = (await call(...request)).seq;
    await Promise.all(Array.from({ length: BLOCK }, () => ann.send({ chat }, 'new')));
  };
  await add('added', 'ann', 'chat.add', { members: ['cleo'] });
  await add('own', 'cleo', 'send', { body: 'secret' });
  await add('reply', 'ann', 'send', { body: 'reply', reply_to: seqs.own });
  await add('reaction', 'ann', 'message.react', { seq: seqs.own, reaction: '+1' });
  await add('forward', 'ann', 'send', { forward: { chat, seq: seqs.own } });
  await add('mention', 'ann', 'send', { body: 'hello', mentions: ['cleo'] });
  for (let i = 0; i < 2; i++) await ann.send({ chat }, 'long '.repeat(14000)); // the indexer stops reading here
  await add('afterLongText', 'cleo', 'send', { body: 'secret' });
  await add('edited', 'ann', 'send', { body: 'draft' });
  await add('earlierEdit', 'ann', 'message.edit', { seq: seqs.edited, body: 'second draft' });
  ann.stop();
});
after(() => server.stop());

test('an export has the same entries with the search index, for a fraction of the work', async () => {
  const scan = await measure(exported);
  await server.restart({ STORE_SEARCH_INDEX: 'on' });
  const indexed = await measure(exported);
  assert.deepEqual(indexed.result, scan.result);
  assert.ok(indexed.work < scan.work / 4, `${indexed.work} units of work, and ${scan.work} without the index`);
});

test('an export finds a mention that an edit has added to an indexed block', async () => {
  await call('ann', 'message.edit', { seq: seqs.edited, body: 'final', mentions: ['cleo'] });
  for (const messages of [await exported(), (await measure(exported)).result])
    assert.deepEqual(messages.map(({ seq }) => seq).slice(0, -1), Object.values(seqs));
});

test('an erasure finds every message and mention without reading the other blocks', async () => {
  const { work } = await measure(async () => {
    await api.call('user.erase', { user: 'cleo' });
    await until('cleo is erased', async () => (await api.call('user.erased', { user: 'cleo' })).done);
  });
  const read = async (seq) => (await api.call('history', { as: 'ann', chat, after: seq - 1, limit: 1 })).messages[0];
  for (const seq of [seqs.own, seqs.forward, seqs.afterLongText]) assert.equal((await read(seq)).deleted, true);
  for (const seq of [seqs.mention, seqs.edited]) assert.equal((await read(seq)).mentions, undefined);
  assert.ok(work < OLD_BLOCKS * BLOCK, `${work} units of work`);
});
