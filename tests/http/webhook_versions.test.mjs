// Tests the webhook event `versions` on a real server, with a backend that is down while the messages change.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Backend } from '../../web/client/server/index.js';
import { startServer } from '../lib/server.mjs';

let server, backend;
let isDown = false;
const calls = [];

before(async () => {
  backend = createServer(async (request, response) => {
    const parts = await request.toArray().catch(() => null);
    if (!parts) return; // the server was killed in mid-request
    if (!isDown) calls.push(JSON.parse(Buffer.concat(parts)));
    response.writeHead(isDown ? 503 : 204).end();
  });
  await new Promise((done) => backend.listen(0, '127.0.0.1', done));
  server = await startServer({
    settings: (data) => {
      writeFileSync(join(data, 'hook.key'), randomBytes(32).toString('base64'), { mode: 0o600 });
      return {
        EDGE_STREAM_MESSAGES: 'anyone',
        PUSH_ALLOW: '127.0.0.0/8',
        HOOK_JOURNAL_URL: `http://127.0.0.1:${backend.address().port}/`,
        HOOK_JOURNAL_SECRET_FILE: join(data, 'hook.key'),
        HOOK_JOURNAL_EVENTS: 'versions',
      };
    },
  });
});

after(async () => {
  await server.stop();
  backend.close();
});

async function call(user, type, fields) {
  const { frame } = await server.call(server.token(user), type, { client_msg_id: randomUUID(), ...fields });
  assert.notEqual(frame.type, 'error', frame.message);
  return frame;
}

async function beginOutage(member) {
  isDown = true;
  return (await call('ann', 'chat.create', { name: 'Order', members: [member] })).chat;
}

// Deletes the chat, restarts the server and the backend, and returns the chat's events without duplicates.
async function readJournal(chat) {
  await call('ann', 'chat.delete', { chat });
  await server.kill();
  isDown = false;
  await server.start();
  const received = () => calls.filter((one) => one.chat === chat).flatMap(({ events }) => events);
  await server.until('the backend has the deletion', () => received().some((event) => event.chat_deleted));
  const unique = new Map(received().map((event) => [`${event.type} ${event.seq}`, event]));
  return [...unique.values()].sort((a, b) => a.seq - b.seq);
}

test("an agent's message names the agent", async () => {
  const chat = await beginOutage('bob');
  const agent = server.command('token', 'bob', '--agent', 'Calendar', '--send').trim();
  const { seq } = (await server.call(agent, 'send', { chat, body: 'Free at 1', client_msg_id: randomUUID() })).frame;
  const event = (await readJournal(chat)).find((one) => one.seq === seq);
  assert.deepEqual([event.sender, event.via, event.keep_unread], ['bob', 'Calendar', true]);
});

test("a copy has the backend's marks and the alias, and an erasure differs from a deletion", async () => {
  const chat = await beginOutage('eve');
  const key = server.command('key', 'make', 'marks', '--rights', 'send,as,admin,erase').trim();
  const send = async (fields) =>
    (await server.call(key, 'send', { chat, client_msg_id: randomUUID(), ...fields })).frame;
  await server.until('the key works', async () => (await send({ body: 'Shipped' })).type !== 'error');
  await send({ as: 'ann', as_name: 'Support', body: 'Hello' });
  const { seq } = await send({ as: 'ann', as_name: 'Support', stream: true });
  await server.call(key, 'stream.append', { as: 'ann', chat, seq, index: 1, text: 'So far' });
  await call('ann', 'message.delete', { chat, seq });
  await call('eve', 'send', { chat, body: 'Forget me' });
  await server.call(key, 'user.erase', { user: 'eve' });
  const isErased = async () => (await call('ann', 'history', { chat })).messages.some(({ erased }) => erased);
  await server.until('the message is erased', isErased);
  isDown = false;
  const received = () => calls.filter((one) => one.chat === chat).flatMap(({ events }) => events);
  await server.until('the backend has the erasure', () =>
    received().some((one) => one.kind === 'deleted' && one.erased),
  );
  assert.equal(received().find(({ body }) => body === 'Shipped').by_admin, true);
  assert.equal(received().find(({ body }) => body === 'Hello').sender_alias, true);
  const { sender_name, sender_alias } = received().find(({ type }) => type === 'partial');
  assert.deepEqual([sender_name, sender_alias], ['Support', true]);
});

test('every version arrives after an outage, a crash and the deletion of its chat', async () => {
  const chat = await beginOutage('bob');
  const { seq } = await call('bob', 'send', { chat, body: '100', metadata: { offer: 1 } });
  for (const body of ['90', '80', '70']) await call('bob', 'message.edit', { chat, seq, body });
  await call('ann', 'message.react', { chat, seq, reaction: '👍' });
  await call('bob', 'message.delete', { chat, seq });
  const stream = await call('bob', 'send', { chat, stream: true });
  await call('bob', 'stream.append', { chat, seq: stream.seq, index: 1, text: 'so far' });
  await call('ann', 'message.delete', { chat, seq: stream.seq });

  const events = await readJournal(chat);
  assert.deepEqual(
    events.map(({ type, kind, sender, body, ref_seq }) => [type, kind, sender, body, ref_seq]),
    [
      ['message', 'text', 'bob', '100', undefined],
      ['message', 'edited', 'bob', '90', seq],
      ['message', 'edited', 'bob', '80', seq],
      ['message', 'edited', 'bob', '70', seq],
      ['message', 'deleted', 'bob', undefined, seq],
      ['partial', 'text', 'bob', 'so far', undefined],
      ['message', 'deleted', 'ann', undefined, stream.seq],
      ['message', 'removed', 'ann', undefined, undefined],
    ],
  );
  assert.deepEqual([events[0].metadata, events[5].seq, events[5].stream], [{ offer: 1 }, stream.seq, 'open']);
});

test("an erased user's pending versions are reported as a gap", async () => {
  const chat = await beginOutage('cyd');
  await call('ann', 'send', { chat, body: 'kept' });
  const { seq } = await call('cyd', 'send', { chat, body: 'erased' });
  await server.until('the chat is listed', async () => (await call('cyd', 'chats')).chats?.length > 0);
  server.command('user', 'erase', '--user', 'cyd');

  const events = await readJournal(chat);
  const gap = events.find(({ type }) => type === 'gap');
  assert.equal(gap.seq, seq);
  assert.ok(gap.last_seq >= seq);
  assert.deepEqual(
    events.flatMap(({ body }) => body ?? []),
    ['kept'],
  );
});

test('erasing the pending versions of a chat needs the permission `erase`', async () => {
  const key = server.command('key', 'make', 'manager', '--rights', 'manage,admin');
  await server.restart();
  const chat = await beginOutage('bob');
  await call('ann', 'send', { chat, body: 'kept' });
  for (const credential of [server.token('ann'), key]) {
    const { frame } = await server.call(credential, 'chat.delete', { chat, client_msg_id: 'd', erase: true });
    assert.match(frame.message, /the `erase` permission/);
  }
  assert.equal((await readJournal(chat))[0].body, 'kept');
});

const ERASURES = {
  command: () => server.command('tenant', 'erase', 'default', '--yes'),
  // The server rejects the suspension like this if its tenant table is full. The stores then see only the requests.
  async SDK(sdk, t) {
    const realFetch = globalThis.fetch;
    const reject = t.mock.fn(async () => new Response('{"type":"error","name":"invalid"}'));
    t.mock.method(globalThis, 'fetch', (url, init) =>
      url.endsWith('/tenant.suspend') ? reject() : realFetch(url, init),
    );
    await sdk.eraseTenant('default', { confirm: true });
    assert.equal(reject.mock.callCount(), 1);
  },
};

for (const [method, erase] of Object.entries(ERASURES))
  test(`a tenant's erasure by the ${method} deletes a non-member's versions, also in a deleted chat`, async (t) => {
    const key = server.command('key', 'make', method.toLowerCase(), '--rights', 'read,send,manage,erase,admin,as');
    server.command('tenant', 'reopen', 'default', '--yes'); // the previous erasure has closed it
    await server.restart();
    const sdk = new Backend({ url: `http://127.0.0.1:${server.port}`, key });
    isDown = true;
    const chats = [];
    for (const name of ['Deleted', 'Open']) {
      const { chat } = await sdk.call('chat.create', { as: `${method}-owner`, name });
      await sdk.call('send', { chat, body: 'canary' });
      chats.push(chat);
    }
    await sdk.call('chat.delete', { chat: chats[0] });
    await erase(sdk, t);
    isDown = false;
    await server.restart();
    for (const chat of chats) {
      const received = () => calls.filter((one) => one.chat === chat).flatMap(({ events }) => events);
      await server.until('the backend has the deletion', () => received().some((event) => event.chat_deleted));
      assert.equal(received()[0].type, 'gap');
      assert.doesNotMatch(JSON.stringify(received()), /canary/);
    }
  });
