// Tests message edits and deletions against a real server: deleted text disappears from later backups, and the browser
// client's view of a chat matches the history.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { WebSocket } from '../../examples/websocket.mjs';
import '../lib/browser_globals.mjs';
import { tempDir, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { assertPunctual } from '../lib/ulid.mjs';

// text to search for in backups; it has no repeated letters, so compression leaves it intact
const CANARY = 'kzqvxwjpfbymgcuhdnr';
const backups = tempDir('backups');
let server;

before(async () => {
  server = await startServer();
});
after(() => server?.stop());

async function connect(user) {
  const token = server.token(user);
  const socket = new WebSocket(server.wsUrl, ['parley.v1.json']);
  const frames = [];
  socket.onmessage = (event) =>
    frames.push(
      ...event.data
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line)),
    );
  await new Promise((done) => (socket.onopen = done));
  let id = 0;
  const request = async (frame) => {
    const mine = ++id;
    socket.send(JSON.stringify({ ...frame, id: mine }));
    await until(
      `${frame.type} has a response`,
      () => frames.some((f) => f.id === mine),
      60000,
      () => JSON.stringify(frames),
    );
    return frames.find((f) => f.id === mine);
  };
  await request({ type: 'hello', token, device: 'd', features: ['edits'] });
  return { request, frames, close: () => socket.close() };
}

function backup(name) {
  const dir = join(backups, name);
  server.command('backup', '--to', dir);
  return readdirSync(dir, { recursive: true, withFileTypes: true }).filter(
    (file) => file.isFile() && readFileSync(join(file.path ?? file.parentPath, file.name)).includes(CANARY),
  ).length;
}

test('a backup taken after a deletion does not contain the text', async () => {
  (await connect('bob')).close(); // creates bob's inbox
  const ann = await connect('ann');
  const sent = await ann.request({ type: 'send', to: 'bob', client_msg_id: 'm1', body: `${CANARY} one` });
  assert.equal(sent.state, 'sent');
  await ann.request({
    type: 'message.edit',
    chat: sent.chat,
    client_msg_id: 'm2',
    seq: sent.seq,
    body: `${CANARY} two`,
  });
  await ann.request({ type: 'send', chat: sent.chat, client_msg_id: 'm3', body: 'an answer', reply_to: sent.seq });
  assert.ok(backup('before') > 0);
  const gone = await ann.request({ type: 'message.delete', chat: sent.chat, client_msg_id: 'm4', seq: sent.seq });
  assert.equal(gone.state, 'sent');
  assert.equal(backup('later'), 0);
  const page = await ann.request({ type: 'history', chat: sent.chat });
  assert.equal(page.messages[0].deleted, true);
  assert.ok(!JSON.stringify(page).includes(CANARY));
  ann.close();
});

test("the browser client's message IDs are ULIDs on the server's clock", async (t) => {
  globalThis.WebSocket ??= WebSocket;
  const { Parley } = await import('../../web/parley.js');
  const client = new Parley({ url: server.wsUrl, token: server.token('eve'), device: 'eve', storage: null });
  t.after(() => client.close());
  const { now } = Date;
  t.mock.method(Date, 'now', () => now() - 86_400_000);
  const live = new Promise((done) => client.addEventListener('live', done, { once: true }));
  client.connect();
  await live;
  const { client_msg_id, ts_ms } = await client.send({ to: 'eve', body: 'now' });
  assertPunctual(client_msg_id, ts_ms);
});

test('the browser client applies changes so that its chat matches the history', async () => {
  globalThis.WebSocket ??= WebSocket;
  const { Parley, change } = await import('../../web/parley.js');
  const clients = [];
  const open = async (user) => {
    const token = server.token(user);
    const client = new Parley({
      url: server.wsUrl,
      token,
      device: user,
      storage: null,
      features: ['edits'],
    });
    const messages = new Map();
    client.addEventListener('message', ({ detail: entry }) => {
      if (entry.kind === 'text') messages.set(entry.seq, entry);
      else change(messages, entry, user);
    });
    const live = new Promise((done) => client.addEventListener('live', done, { once: true }));
    client.connect();
    await live;
    clients.push(client);
    return { client, messages };
  };
  const cat = await open('cat');
  const dan = await open('dan');
  const { chat, seq } = await cat.client.send({ to: 'dan', body: 'helo' });
  await dan.client.send({ chat, body: 'yes?', replyTo: seq, mentions: ['cat'] });
  await cat.client.edit(chat, seq, 'hello');
  await dan.client.react(chat, seq, '👍');
  await cat.client.react(chat, seq, '👍');
  await dan.client.react(chat, seq, '👍', false);
  const gone = await cat.client.send({ chat, forward: { chat, seq } });
  await cat.client.remove(chat, gone.seq);
  await cat.client.pin(chat, seq);
  for (const { client, messages } of [cat, dan]) {
    const page = await client.history(chat);
    const shown = page.messages.filter((m) => m.kind === 'text');
    const what = (m) => [
      m.seq,
      m.body || '',
      Boolean(m.deleted),
      m.edited_ms,
      m.quote?.body,
      (m.reactions || []).map((r) => [r.reaction, r.count, Boolean(r.mine)]),
    ];
    const same = () => JSON.stringify([...messages.values()].map(what)) === JSON.stringify(shown.map(what));
    await until('the chat matches the history', same, 60000, () =>
      JSON.stringify([...messages.values(), '---', ...shown], null, 1),
    );
    assert.deepEqual(
      shown.map((m) => m.body || ''),
      ['hello', 'yes?', ''],
    );
    assert.equal((await client.history(chat, { thread: seq })).messages.length, 2);
  }
  for (const client of clients) client.close();
});
