// Runs examples/delivery: its page in Chromium, and its backend in this process, with a replacement for the SMS service.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, before, test } from 'node:test';
import { Journal } from '../../examples/delivery/journal.mjs';
import { UNREAD_MS } from '../../examples/delivery/reminders.mjs';
import { startDelivery } from '../../examples/delivery/server.mjs';
import { freePort, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { launchChromium } from './chromium.mjs';

const database = new DatabaseSync(':memory:');
const texts = [];
let server, app;
let sendSms = async (user, text) => texts.push(`${user}: ${text}`);

before(async () => {
  const port = await freePort(0);
  const url = `http://127.0.0.1:${port}`;
  const hookSecret = randomBytes(32).toString('base64');
  const settings = (data) => {
    writeFileSync(join(data, 'hook.key'), hookSecret, { mode: 0o600 });
    return {
      HOOK_JOURNAL_URL: `${url}/webhook`,
      HOOK_JOURNAL_SECRET_FILE: join(data, 'hook.key'),
      HOOK_JOURNAL_EVENTS: 'versions',
      PUSH_ALLOW: '127.0.0.0/8',
    };
  };
  server = await startServer({ settings });
  const key = server.command('key', 'make', 'example', '--rights', 'read,send,manage,users,as,admin');
  await server.restart();
  const options = { port, url, chatUrl: server.url, key, hookSecret, database };
  app = await startDelivery({ ...options, sendSms: (...sms) => sendSms(...sms) });
});
after(async () => {
  await server?.stop();
  app?.server.close();
});

async function call(user, type, fields) {
  const { status, text, frame } = await server.call(server.token(user), type, {
    client_msg_id: randomUUID(),
    ...fields,
  });
  assert.equal(status, 200, text);
  return frame;
}
const versionsOf = (chat) => database.prepare('SELECT * FROM versions WHERE chat = ? ORDER BY seq').all(chat);
async function sendRecorded(user, chat, body) {
  const sent = await call(user, 'send', { chat, body });
  await until('the journal has it', () => versionsOf(chat).some(({ seq }) => seq === sent.seq));
  return sent;
}

test('the customer sees the courier, and the order ends with a closed and then removed chat', async (t) => {
  const ports = [await freePort(0), await freePort(0)];
  const [url, chatUrl] = ports.map((port) => `http://127.0.0.1:${port}`);
  const env = { ...process.env, PARLEY: parley, TMPDIR: tempDir('delivery') };
  const example = run(process.execPath, ['examples/delivery/start.mjs', ...ports], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let output = '';
  example.stdout.on('data', (bytes) => (output += bytes));
  const browser = await launchChromium();
  t.after(async () => {
    await browser.close();
    example.kill();
    await example.ended;
  });
  await until('the example is running', () => output.includes('user=bob'));
  const post = async (path) => (await fetch(url + path, { method: 'POST' })).json();
  const problems = [];
  async function open(user, options) {
    const page = await browser.newPage(options);
    page.on('pageerror', (error) => problems.push(String(error)));
    await page.goto(`${url}/?order=17&user=${user}`);
    await page.locator('#text').waitFor();
    return page;
  }
  const bob = await open('bob', { permissions: ['geolocation'], geolocation: { latitude: 52.52, longitude: 13.4 } });
  const ann = await open('ann');
  await ann.locator('output', { hasText: '52.5200, 13.4000' }).waitFor();
  await bob.context().setGeolocation({ latitude: 52.53, longitude: 13.41 });
  await ann.locator('output', { hasText: '52.5300, 13.4100' }).waitFor();

  for (const [from, to, text] of [
    [ann, bob, 'Where are you?'],
    [bob, ann, 'At the door'],
  ]) {
    await from.fill('#text', text);
    await from.press('#text', 'Enter');
    await to.locator('.bubble', { hasText: text }).waitFor();
  }

  await post('/close?order=17');
  await ann.getByText('The order has arrived.').waitFor();
  await ann.locator('#text').waitFor({ state: 'detached' });
  const refusal = ({ client }) => client.sendEvent('order-17', 'location', '0, 0').catch(({ name }) => name);
  assert.equal(await bob.$eval('parley-chat', refusal), 'denied');

  await post('/remove?order=17');
  await ann.locator('.bubble').first().waitFor({ state: 'detached' });
  const headers = { authorization: `Bearer ${await post('/token?user=ann')}` };
  await until('the list is empty', async () => {
    const { type, chats } = await (await fetch(`${chatUrl}/v1/chats`, { headers })).json();
    return type === 'chats' && !chats?.length;
  });
  await until('the report has the response', async () => {
    const { responseTimes } = await (await fetch(`${url}/report`)).json();
    return responseTimes[0]?.sender === 'bob';
  });
  assert.deepEqual(problems, []);
});

test('an order that was closed or removed can be opened and closed again', async () => {
  const chat = 'order-3';
  const write = () => server.call(server.token('bob'), 'send', { client_msg_id: randomUUID(), chat, body: 'Hello' });
  const notices = async () =>
    (await call('ann', 'history', { chat, client_msg_id: undefined })).messages.filter(({ system }) => system).length;
  for (const [isRemoved, expected] of [
    [false, 1],
    [false, 2],
    [true, 1],
  ]) {
    if (isRemoved) await app.orders.remove('3');
    await app.orders.open('3');
    assert.equal((await write()).status, 200);
    await app.orders.close('3');
    await app.orders.close('3');
    assert.deepEqual([(await write()).frame.name, await notices()], ['denied', expected]);
  }
  await app.orders.remove('3');
  await until('the removal has arrived', () => versionsOf(chat).filter(({ kind }) => kind === 'removed').length === 2);
  await app.reminders.sendDue(Date.now() + UNREAD_MS);
  texts.length = 0;
});

test('only a message that stays unread causes an SMS, and a failed SMS is repeated', async () => {
  const chat = 'order-1';
  const remind = async (nowMs = Date.now() + UNREAD_MS) => {
    await app.reminders.sendDue(nowMs);
    return texts.splice(0);
  };
  await app.orders.open('1');
  const first = await sendRecorded('bob', chat, 'I am at the door');
  assert.deepEqual(await remind(first.ts_ms + UNREAD_MS - 1), []);
  const service = sendSms;
  sendSms = () => Promise.reject(new Error('no credit'));
  await assert.rejects(remind(), /no credit/);
  sendSms = service;
  assert.deepEqual(await remind(), ['ann: You have an unread message about Order 1.']);
  await sendRecorded('bob', chat, 'Hello?');
  assert.deepEqual(await remind(), []);

  const third = await sendRecorded('bob', chat, 'Anyone?');
  await call('ann', 'read', { chat, seq: third.seq, client_msg_id: undefined });
  assert.deepEqual(await remind(), []);
  await sendRecorded('bob', chat, 'I have to leave');
  assert.equal((await remind()).length, 1);

  await sendRecorded('ann', chat, 'Wait');
  await app.orders.remove('1');
  assert.deepEqual(await remind(), []);
});

test('the journal gets every version after an outage, although the chat has been removed', async () => {
  const chat = 'order-2';
  await app.orders.open('2');
  const { port } = app.server.address();
  await new Promise((done) => app.server.close(done).closeAllConnections());
  const { seq } = await call('bob', 'send', { chat, body: '10 minutes' });
  await call('bob', 'message.edit', { chat, seq, body: '20 minutes' });
  await call('bob', 'message.delete', { chat, seq });
  await app.orders.remove('2');
  app.server.listen(port, '127.0.0.1');
  await until('the removal has arrived', () => versionsOf(chat).at(-1)?.kind === 'removed');
  assert.deepEqual(
    versionsOf(chat).map(({ kind, body }) => [kind, body]),
    [
      ['text', '10 minutes'],
      ['edited', '20 minutes'],
      ['deleted', null],
      ['removed', null],
    ],
  );
});

test('the report ignores duplicates, edits and system messages, and measures from the first unanswered message', () => {
  const own = new DatabaseSync(':memory:');
  const journal = new Journal(own);
  const events = [
    ['a', 'ann', '01T23:59:00'],
    ['a', 'ann', '01T23:59:30'],
    ['b', 'ann', '01T23:59:40'],
    ['a', 'ann', '01T23:59:50', { kind: 'edited' }],
    ['a', 'example', '01T23:59:55', { system: true }],
    ['a', 'bob', '02T00:00:00'],
    ['b', 'bob', '02T00:00:00'],
    ['a', 'ann', '02T00:00:05'],
  ];
  for (const [seq, [chat, sender, time, more]] of [...events.entries(), ...events.entries()]) {
    const tsMs = Date.parse(`2027-01-${time}Z`);
    journal.record(chat, { type: 'message', kind: 'text', messageId: `m${seq}`, seq, sender, tsMs, ...more });
  }
  journal.record('a', { type: 'gap', seq: 9, lastSeq: 12 });
  const plain = (value) => JSON.parse(JSON.stringify(value));
  assert.deepEqual(plain(journal.report()), {
    messagesPerDay: [
      { day: '2027-01-01', messages: 3 },
      { day: '2027-01-02', messages: 3 },
    ],
    responseTimes: [
      { sender: 'ann', responses: 1, average_seconds: 5 },
      { sender: 'bob', responses: 2, average_seconds: 40 },
    ],
  });
  assert.deepEqual(plain(own.prepare('SELECT * FROM gaps').all()), [{ chat: 'a', seq: 9, last_seq: 12 }]);
});
