// A short version of `make chaos`: three replicas in network namespaces, with all kinds of faults.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chaos, compareRun } from './chaos.mjs';
import { isolateHosts } from '../lib/hosts.mjs';
import { sized } from '../lib/size.mjs';

const seconds = Number(process.env.CHAOS_SECONDS || sized(15, 120));
const seed = Number(process.env.CHAOS_SEED || Date.now() % 1000000);
const skip = isolateHosts() ?? false;
if (skip) console.log(`# chaos is skipped: ${skip}`);

test(`no message is lost, duplicated or reordered under random faults (CHAOS_SEED=${seed})`, {
  skip,
}, async () => {
  const { bad, summary } = await chaos({
    seconds,
    seed,
    shards: 1,
    replicas: 3,
    users: 5,
    pause: 100,
    kills: 0,
    everyReplica: false,
  });
  console.log(`# ${summary}`);
  assert.ok(bad.length === 0, bad.slice(0, 20).join('\n'));
});

// Tests of the checker itself. Each case adds one defect to a chat of three messages and a device that received them.
const message = (seq) => ({
  chat: 'c',
  seq,
  message_id: `${100 + seq}`,
  sender: 'ann',
  client_msg_id: `m${seq}`,
  body: `b${seq}`,
});
const ack = (seq) => ({
  chat: 'c',
  seq,
  message_id: `${100 + seq}`,
  client_msg_id: `m${seq}`,
  user: 'ann',
  body: `b${seq}`,
});
const countWith = (change) => {
  const messages = [1, 2, 3].map(message);
  const s = { rows: [1, 2, 3].map(ack), entries: messages.map((m, i) => ({ ...m, inbox_seq: i + 1 })), messages };
  change(s);
  return compareRun({
    rows: s.rows,
    devices: new Map([['bob/d0', s.entries]]),
    clients: [{ user: 'bob', device: 'd0', seen: { holes: 0, repeats: 0, resyncs: 0 } }],
    members: { c: ['ann', 'bob'] },
    chats: { c: { messages: s.messages, last: s.messages.length } },
  });
};

for (const [what, change, want] of [
  ['nothing', () => {}, { missing: 0, doubled: 0, reordered: 0 }],
  ['an ack without its message', (s) => s.rows.push(ack(4)), { missing: 1, doubled: 0, reordered: 0 }],
  ['an undelivered entry', (s) => s.entries.pop(), { missing: 1, doubled: 0, reordered: 0 }],
  [
    'a duplicated entry',
    (s) => s.entries.push({ ...message(3), inbox_seq: 4 }),
    { missing: 0, doubled: 1, reordered: 0 },
  ],
  [
    'entries out of order',
    (s) => s.entries.unshift(s.entries.splice(1, 1)[0]),
    { missing: 0, doubled: 0, reordered: 1 },
  ],
  [
    'a message stored twice',
    (s) => s.messages.push({ ...message(4), client_msg_id: 'm1' }) && s.entries.push({ ...message(4), inbox_seq: 4 }),
    { missing: 0, doubled: 1, reordered: 1 },
  ],
  ['a different body', (s) => (s.rows[1].body = 'x'), { missing: 0, doubled: 0, reordered: 0 }],
]) {
  test(`the chaos checker reports ${what}`, () => {
    const { bad, ...counts } = countWith(change);
    assert.deepEqual(counts, want);
    assert.equal(bad.length > 0, what !== 'nothing', bad.join('\n'));
  });
}
