// A chat that has reached its limit of reports, as the console and the exports show it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { UNLIMITED } from '../lib/cold.mjs';
import { startConsole } from '../lib/console.mjs';
import { Backend } from '../lib/user_export.mjs';

const CHAT_LIMIT = 500; // MESH_REPORTS_CHAT
const SENDER_LIMIT = 100; // MESH_REPORTS_SENDER
const LONGEST_REASON = '😡'.repeat(500);
const SENDERS = Array.from({ length: 50 }, (_, i) => `sender${i}`);
const REPORTERS = Array.from({ length: 25 }, (_, i) => `reporter${i}`);
let cluster, backend, desk, chat, seqs;

async function reportNewMessage(sender, reporter) {
  const { seq } = await backend.call('send', { as: sender, chat, body: 'Cheap coins' });
  await backend.call('report', { as: reporter, chat, seq });
  return seq;
}

before(async () => {
  cluster = await Cluster.up({ edges: 1, routers: 1, env: { all: UNLIMITED } });
  backend = await Backend.create(cluster);
  ({ chat } = await backend.call('chat.create', { as: 'ann', name: 'Busy', members: [...SENDERS, ...REPORTERS] }));
  seqs = [];
  for (let round = 0; round < 10; round++)
    seqs.push(...(await Promise.all(SENDERS.map((sender, i) => reportNewMessage(sender, REPORTERS[i % 25])))));
  seqs.sort((a, b) => a - b);
  desk = await startConsole(cluster.data);
});
after(async () => {
  await desk?.stop();
  await cluster?.stop();
});

test('the export of a user who has added a reason to every report has each record once, in pages', async () => {
  const reacted = seqs.filter((_, i) => i % 50 === 0);
  for (const seq of reacted) await backend.call('message.react', { as: 'ann', chat, seq, reaction: '👎' });
  for (let i = 0; i < CHAT_LIMIT; i += 50)
    await Promise.all(
      seqs.slice(i, i + 50).map((seq) => backend.call('report', { as: 'ann', chat, seq, reason: LONGEST_REASON })),
    );
  for (const { records } of [await backend.exportByHttp('ann'), await backend.exportByCommand('ann')]) {
    const seqsOf = (name) => records.flatMap((record) => record[name] ?? []).map(({ seq }) => seq);
    assert.deepEqual([seqsOf('reports'), seqsOf('reactions')], [seqs, reacted]);
    assert.ok(records.every(({ reports = [] }) => reports.length <= 100));
  }
});

test('the console shows a full chat under every filter, until a report is closed', async () => {
  await assert.rejects(reportNewMessage('ann', 'sender0'), /or 500 in all/);
  const full = [{ id: `default/${chat}`, open: CHAT_LIMIT, name: 'Busy' }];
  for (const query of [{}, { text: 'no match' }, { sender: 'default/nobody' }])
    assert.deepEqual((await desk.get('/reports', query)).full_chats, full);
  assert.equal((await desk.get('/reports', { text: full[0].id })).total, CHAT_LIMIT);
  await backend.call('report.resolve', { chat, seq: seqs[0] });
  assert.deepEqual((await desk.get('/reports')).full_chats, []);
});

test('a further version of a reported message does not count toward a full chat', async () => {
  const [as, seq] = ['reporter0', seqs.at(-1)];
  const { sender } = (await backend.call('history', { as, chat, around: seq, limit: 1 })).messages[0];
  await backend.call('message.edit', { as: sender, chat, seq, body: '😡'.repeat(70_000) });
  await backend.call('report', { as, chat, seq });
  const { total, full_chats } = await desk.get('/reports');
  assert.deepEqual([total, full_chats], [CHAT_LIMIT, []]);
});

test('the console shows a sender about whom a chat accepts no more reports', async () => {
  const reporters = Array.from({ length: SENDER_LIMIT + 1 }, (_, i) => `witness${i}`);
  ({ chat } = await backend.call('chat.create', { as: 'eve', name: 'Market', members: reporters }));
  const full = async () => (await desk.get('/reports')).full_chats.filter(({ sender }) => sender);
  await Promise.all(reporters.slice(2).map((reporter) => reportNewMessage('eve', reporter)));
  assert.deepEqual(await full(), []);
  await reportNewMessage('eve', reporters[1]);
  await assert.rejects(reportNewMessage('eve', reporters[0]), /open reports/);
  assert.deepEqual(await full(), [
    { id: `default/${chat}`, open: SENDER_LIMIT, sender: 'default/eve', name: 'Market' },
  ]);
});
