// Tests that every path carries a message whose metadata and annotations are both at their limits.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { startServer } from '../lib/server.mjs';
import { operate } from '../lib/undo.mjs';
import { readExport } from '../lib/user_export.mjs';

const COUNT = 16; // more than one page of a store, and one webhook request, can hold

/** Returns an object of 8,192 bytes with many keys, which `patched_keys` repeats. */
function full(prefix) {
  const object = Object.fromEntries(Array.from({ length: 800 }, (_, i) => [`${prefix}${i}`, 1]));
  object[prefix] = '';
  object[prefix] = 'x'.repeat(8192 - JSON.stringify(object).length);
  return object;
}

const [OWN, NOTES] = [full('o'), full('n')];
const features = ['edits'];
const events = [];
let server, receiver, backend, bob, away, chat;

function assertWhole(messages) {
  assert.equal(messages.length, COUNT);
  for (const { metadata, patched_keys } of messages) {
    assert.deepEqual(metadata, { ...OWN, ...NOTES });
    assert.deepEqual(patched_keys.toSorted(), Object.keys(NOTES).sort());
  }
}

const isText = ({ kind }) => kind === 'text';
const annotate = (chat, seq) => backend.call('message.edit', { chat, seq, metadata_only: true, metadata_patch: NOTES });

async function history(chat) {
  const entries = [];
  for (let page; !page || page.has_more; entries.unshift(...page.messages))
    page = await backend.call('history', { chat, as: 'bob', limit: 200, before: entries[0]?.seq });
  return entries;
}

before(async () => {
  receiver = createServer(async (request, response) => {
    events.push(...JSON.parse(Buffer.concat(await request.toArray())).events);
    response.writeHead(204).end();
  });
  await new Promise((done) => receiver.listen(0, '127.0.0.1', done));
  server = await startServer({
    settings: (data) => {
      writeFileSync(join(data, 'hook.key'), randomBytes(32).toString('base64'), { mode: 0o600 });
      return {
        EDGE_RATE: 1000,
        PUSH_ALLOW: '127.0.0.0/8',
        HOOK_APP_URL: `http://127.0.0.1:${receiver.address().port}/`,
        HOOK_APP_SECRET_FILE: join(data, 'hook.key'),
        HOOK_APP_EVENTS: 'message changed versions',
      };
    },
  });
  backend = await operate(server, 'backend');
  bob = new Client(server, 'bob', { features });
  away = new Client(server, 'bob', { device: 'd2', features });
  await Promise.all([bob.start(), away.start()]);
  await server.until('the second device has a cursor', () => away.cursor);
  away.stop();
  ({ chat } = await backend.call('chat.create', { as: 'ann', members: ['bob'] }));
  for (let i = 0; i < COUNT; i++) {
    const { seq } = await backend.call('send', { chat, as: 'ann', body: 'needle', metadata: OWN });
    await annotate(chat, seq);
  }
});

after(async () => {
  bob.stop();
  await server.stop();
  receiver.close();
});

test('a connected device, a returning device and a webhook receive it', async (t) => {
  const returning = new Client(server, 'bob', { device: 'd2', features, cursor: away.cursor });
  t.after(() => returning.stop());
  await returning.start();
  const received = { connected: bob.entries, returning: returning.entries, webhook: events };
  for (const [name, entries] of Object.entries(received)) {
    const edits = () => entries.filter(({ kind }) => kind === 'edited');
    await server.until(`all edits have arrived: ${name}`, () => edits().length >= COUNT);
    assertWhole(edits());
  }
});

test('history and search return it', async () => {
  assertWhole((await history(chat)).filter(isText));
  const found = [];
  for (let page; !page || page.next; found.push(...(page.messages ?? [])))
    page = await backend.call('search', { chat, as: 'bob', query: 'needle', after: page?.next });
  assertWhole(found);
});

test('an export has it, and an import with a patch restores it', async () => {
  const file = join(server.data, 'ann.jsonl');
  server.command('user', 'export', '--user', 'ann', '--to', file);
  const exported = readExport(file).messages.filter(isText);
  assertWhole(exported);

  const { chat: copy } = await backend.call('chat.create', { members: ['bob'] });
  const messages = exported.map(({ sender, body, ts_ms, metadata, patched_keys }) => ({
    as: sender,
    client_msg_id: randomUUID(),
    body,
    ts_ms,
    metadata: Object.fromEntries(Object.entries(metadata).filter(([key]) => !patched_keys.includes(key))),
  }));
  for (const { seq } of (await backend.call('chat.import', { chat: copy, messages })).messages)
    await annotate(copy, seq);
  assertWhole((await history(copy)).filter(isText));
});
