// End-to-end tests against a real server: every client method, and delivery guarantees across server crashes.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePort, sleep, until } from '../lib/cluster.mjs';
import { FileRows } from '../../web/client/storage/file.js';
import { plainTest } from './lib/clients.mjs';
import { Real } from './lib/real.mjs';

const folder = mkdtempSync(join(tmpdir(), 'parley-client-'));
let real;
before(async () => (real = await Real.up()));
after(async () => {
  await real.stop();
  rmSync(folder, { recursive: true, force: true });
});

const enter = (user, options) => real.enter(user, options);

test('metadata keeps its keys on messages and chats, and a deleted chat leaves the cache', async () => {
  const owner = await enter('shop');
  const buyer = await enter('buyer');
  const metadata = { order_id: 17, unitPrice: { net_value: 1.5 } };
  const { chat } = await owner.createGroup('Order', ['buyer'], { metadata });
  const { seq } = await owner.send({ chat, body: 'offer', metadata });
  await owner.edit(chat, seq, 'better offer');
  await owner.setMetadata(chat, { is_paid: true });
  await until('the change arrives', () => buyer.chat(chat)?.metadata?.is_paid);
  assert.deepEqual((await buyer.getChat(chat)).metadata, { is_paid: true });
  const offer = async () => (await buyer.history(chat)).messages.find((one) => one.seq === seq);
  assert.deepEqual([(await offer()).body, (await offer()).metadata], ['better offer', metadata]);

  await owner.deleteChat(chat);
  await until('the deletion arrives', () => buyer.chat(chat).deleted);
  assert.deepEqual([buyer.chat(chat).role, buyer.chat(chat).metadata, buyer.unread], ['none', undefined, 0]);
  assert.equal(await offer(), undefined);
  assert.deepEqual(await buyer.search('offer'), []);
  await Promise.all([owner.close(), buyer.close()]);
});

test('searchServer and searchPages find messages, and sendEvent reaches the viewers of its chat', async () => {
  const sender = await enter('streamer');
  const viewer = await enter('viewer');
  const { chat } = await sender.createGroup('Stream', ['viewer']);
  await sender.send({ chat, body: 'Crème' });
  const page = await viewer.searchServer('creme', { chat });
  assert.deepEqual([page.messages.map(({ body }) => body), page.next], [['Crème'], undefined]);
  await sender.send({ chat, body: 'Crème brûlée' });
  const found = [];
  for await (const { messages } of viewer.searchPages('creme', { chat, limit: 1 })) found.push(...messages);
  assert.deepEqual(
    found.map(({ body }) => body),
    ['Crème brûlée', 'Crème'],
  );
  const since = found[1].tsMs;
  const filters = { chat, sender: 'streamer', since, until: since + 3600_000, exclude: 'brulee' };
  assert.deepEqual((await viewer.searchServer('', filters)).messages, [found[1]]);
  assert.deepEqual((await viewer.searchServer('creme', { chat, until: since })).messages, []);
  const signal = AbortSignal.abort();
  await assert.rejects(viewer.searchPages('creme', { signal }).next(), { name: 'AbortError' });
  const events = [];
  viewer.on('chatEvent', (event) => events.push(event));
  viewer.open(chat);
  await until('the event arrives', () => sender.sendEvent(chat, 'reply', 'so far').then(() => events.length > 0));
  assert.deepEqual(events[0], { chat, user: 'streamer', name: 'reply', data: 'so far' });
  await Promise.all([sender.close(), viewer.close()]);
});

test('a direct chat has unread counts, receipts, edits, typing indicators and presence', async () => {
  const ann = await enter('ann');
  const bob = await enter('bob');
  const { chat } = await ann.send({ to: 'bob', body: 'hello' });
  await until('the message arrives', () => bob.unread === 1 && ann.told.includes('hello'));
  assert.equal(bob.directWith('ann').id, chat);
  assert.equal(ann.chat(chat).title, 'bob');
  assert.equal(ann.connection.server.limits.textCodePoints, 100000);
  assert.equal(ann.unread, 0);

  await bob.read(chat);
  assert.equal(bob.unread, 0);
  await until('ann gets the read receipt', () => ann.chat(chat).othersReadSeq === 1);
  assert.deepEqual(
    (await ann.who(chat, 1)).users,
    [{ user: 'bob', name: 'bob', delivered: true, read: true }].map(({ name, ...rest }) => rest),
  );

  await bob.react(chat, 1, '👍');
  await ann.edit(chat, 1, 'hello!');
  await bob.send({ chat, body: 'hi', replyTo: 1 });
  await until('the reply arrives', () => ann.told.includes('hi'));
  const { messages, from } = await ann.history(chat);
  assert.equal(from, 'device');
  assert.deepEqual(
    messages.map(({ body, reactions, quote }) => [body, reactions?.[0].reaction, quote?.body]),
    [
      ['hello!', '👍', undefined],
      ['hi', undefined, 'hello!'],
    ],
  );
  await ann.remove(chat, 1);
  await until('the quote is marked as deleted', async () => (await bob.history(chat)).messages.at(-1).quote?.deleted);
  assert.deepEqual(await bob.search('hello'), []);
  assert.deepEqual(
    (await bob.search('h')).map(({ body }) => body),
    ['hi'],
  );

  const typing = [];
  ann.on('typing', ({ users }) => typing.push(users.join()));
  ann.open(chat);
  bob.open(chat);
  bob.setActivity('active');
  // open() sends a `focus` frame and has no response to await. A later round trip ensures that both clients have sent
  // that frame.
  await Promise.all([ann.members(chat), bob.members(chat)]);
  await until('ann sees bob typing', () => {
    bob.typing(chat);
    return typing.includes('bob');
  });
  ann.watch(['bob']);
  await until('bob is online', () => ann.presence.get('bob')?.state === 'online');

  await bob.setStatus({ show: 'invisible' });
  await until('the typing indicator ends', () => {
    bob.typing(chat);
    return typing.at(-1) === '';
  });
  await Promise.all([ann.close(), bob.close()]);
});

test('presence arrives promptly after many rapid watch() calls', async () => {
  const [kim, lee] = await Promise.all(['kim', 'lee'].map((user) => enter(user)));
  lee.setActivity('active');
  await lee.send({ to: 'kim', body: 'hi' });
  for (let i = 0; i < 60; i++) {
    kim.watch([`user${i}`]);
    await sleep(20); // as if scrolling through a list
  }
  const rested = performance.now();
  kim.watch(['lee']);
  await until('lee is online', () => kim.presence.get('lee')?.state === 'online');
  // The client must skip outdated watch lists: sending all 60 would take about 9 s.
  assert.ok(performance.now() - rested < 5000);
  await Promise.all([kim.close(), lee.close()]);
});

test('group, chat state, contact and settings methods work', async () => {
  const cat = await enter('cat');
  const { chat } = await cat.createGroup('lunch', ['dan', 'eve']);
  await cat.send({ chat, body: 'pizza?', mentions: ['dan'] });
  await until('the group has the message', () => cat.chat(chat)?.last?.body === 'pizza?');
  await cat.rename(chat, 'dinner');
  await cat.removeMembers(chat, ['eve']);
  await cat.addMembers(chat, ['gil']);
  await cat.setRole(chat, 'dan', 'admin');
  await cat.setRules(chat, { post: 'member' });
  await cat.pin(chat, 2);
  await until('all group changes arrive', () => cat.chat(chat).pinnedMessages[0] === 2);
  assert.equal(cat.chat(chat).title, 'dinner');
  assert.equal(cat.chat(chat).memberCount, 3);
  assert.deepEqual(
    (await cat.members(chat)).members.map(({ user, role }) => `${user} ${role}`),
    ['cat owner', 'dan admin', 'gil member'],
  );

  await cat.pinChat(chat);
  await cat.muteChat(chat, 4102444800000);
  await cat.saveDraft(chat, 'or pas');
  await cat.markUnread(chat);
  const { pinned, mutedUntilMs, draft, markedUnread } = cat.chat(chat);
  assert.deepEqual(
    { pinned, mutedUntilMs, draft, markedUnread },
    { pinned: true, mutedUntilMs: 4102444800000, draft: 'or pas', markedUnread: true },
  );
  await cat.readAll();
  await cat.archiveChat(chat);
  assert.equal(cat.chat(chat).archived, true);
  await cat.tagChat(chat, ['food']);
  assert.deepEqual(cat.chat(chat).tags, ['food']);
  assert.equal((await cat.filterChats({ tag: 'food', archived: true })).chats[0].chat, chat);
  assert.equal((await cat.filterChats({ tag: 'food', archived: false })).chats, undefined);
  assert.equal((await cat.unreadTotals()).mentions, 0);
  await assert.rejects(cat.searchUsers('d'), /edge\.user_search/);

  await cat.setName('Catherine');
  await cat.addContact('dan', 'Danny');
  await cat.block('eve');
  await cat.saveSettings({ hideRead: true });
  await cat.setAudience({ online: { to: 'contacts' } });
  await cat.setStatus({ show: 'busy', text: 'at lunch' });
  assert.deepEqual(cat.me.contacts, { dan: 'Danny' });
  assert.deepEqual(cat.me.blocked, ['eve']);
  assert.equal(cat.me.status.text, 'at lunch');
  assert.deepEqual((await cat.contacts()).contacts, [{ user: 'dan', name: 'Danny' }]);
  assert.deepEqual((await cat.blocks()).users, ['eve']);
  await cat.removeContact('dan');
  await cat.report(chat, 2, 'pineapple');
  await cat.registerPush();
  assert.deepEqual((await cat.pushes()).devices, undefined);
  await cat.createDirect('dan');
  await until('the direct chat has its title', () => cat.directWith('dan')?.title === 'dan');

  const dan = await enter('dan');
  await dan.answer(dan.directWith('cat').id, true);
  await dan.leave(chat);
  assert.equal(dan.chat(chat).title, 'dinner');
  await until('dan has left', () => dan.chat(chat).role === 'none');
  const error = await dan.send({ chat, body: 'still here?' }).catch((reason) => reason);
  assert.equal(error.name, 'denied');
  assert.equal(dan.pending[0].fields.body, 'still here?');
  assert.equal(await dan.cancel(error.id), true);
  assert.deepEqual(dan.pending, []);
  await Promise.all([cat.close(), dan.close()]);
});

test("a former member's deletion for themselves reaches their other devices", async () => {
  const [ida, phone, laptop] = await Promise.all([enter('ida'), enter('jon'), enter('jon')]);
  const { chat } = await ida.createGroup('hikers', ['jon']);
  const { seq } = await ida.send({ chat, body: 'secret' });
  await until('the message arrives', () => laptop.chat(chat)?.last?.seq === seq);
  await phone.leave(chat);
  const changed = [];
  laptop.on('changed', (message) => changed.push([message.seq, message.deleted]));
  await phone.remove(chat, seq, { forMe: true });
  await until('the other device deletes the message', () => changed.length > 0);
  assert.deepEqual(changed, [[seq, true]]);
  assert.deepEqual(await laptop.search('secret'), []);
  await Promise.all([ida.close(), phone.close(), laptop.close()]);
});

test('a rejected message is reported and does not block later ones', async () => {
  const hal = await enter('hal');
  const refused = [];
  hal.on('refused', (item) => refused.push(item));
  const sizes = [
    [100001, 'text_too_long'],
    [100000, ''],
  ];
  const results = sizes.map(([length]) =>
    hal.send({ to: 'ivy', body: 'é'.repeat(length) }).then(
      () => '',
      (error) => error.name,
    ),
  );
  const last = hal.send({ to: 'ivy', body: 'short' });
  assert.deepEqual(
    await Promise.all(results),
    sizes.map(([, name]) => name),
  );
  await last;
  await assert.rejects(hal.send({ to: 'no id', body: 'kept' }), { name: 'invalid' });
  assert.deepEqual(
    refused.map((item) => item.fields.body),
    ['kept'],
  );
  await hal.close();
});

test('messages are sent exactly once when the local disk is full', async (t) => {
  const nia = await enter('nia', { file: join(folder, 'nia.log') });
  const { chat } = await nia.send({ to: 'ora', body: '0' });
  t.mock.method(FileRows.prototype, 'write', () =>
    Promise.reject(Object.assign(new Error('no space left'), { code: 'ENOSPC' })),
  );
  const sent = await Promise.all(['1', '2', '3'].map((body) => nia.send({ chat, body })));
  assert.ok((await nia.send({ chat, body: '4' })).seq > Math.max(...sent.map(({ seq }) => seq)));
  const ora = await enter('ora');
  assert.deepEqual(
    (await ora.history(chat)).messages.map(({ body }) => body),
    ['0', '1', '2', '3', '4'],
  );
  await Promise.all([nia.close(), ora.close()]);
});

test('close() sends messages that were not awaited', async () => {
  const quy = await enter('quy');
  const pat = real.client('pat');
  pat.connect();
  for (const body of ['1', '2', '3']) pat.send({ to: 'quy', body });
  await pat.close();
  await until('all messages arrive', () => quy.told.length === 3);
  assert.deepEqual(quy.told, ['1', '2', '3']);
  await quy.close();
});

plainTest('a bot that is repeatedly closed and restarted answers each message once', async () => {
  const file = join(folder, 'tom.log');
  await (await enter('tom', { file })).close();
  const uma = await enter('uma');
  const questions = Array.from({ length: 60 }, (_, i) => `${i}`);
  await Promise.all(questions.map((body) => uma.send({ to: 'tom', body })));
  const told = [];
  while (told.length < questions.length) {
    const tom = real.client('tom', { file });
    const before = told.length;
    tom.on('message', async ({ sender, chat, body }) => {
      if (sender === 'tom') return;
      told.push(body);
      for (const part of ['a', 'b']) await tom.send({ chat, body: `${body}${part}` });
    });
    await tom.connect();
    await until('some messages are answered', () => told.length >= Math.min(before + 13, questions.length));
    await tom.close();
  }
  assert.deepEqual(told, questions);
  await until('all replies arrive', () => uma.told.includes('59b'));
  assert.deepEqual(
    uma.told.filter((body) => /[ab]$/.test(body)),
    questions.flatMap((body) => [`${body}a`, `${body}b`]),
  );
  await uma.close();
});

test('the reliable bot in the README answers each message once, despite crashes and a lost file', async () => {
  const [, program] = /```js\n(\/\/ Answers each message once[\s\S]*?)```/.exec(
    readFileSync(new URL('../../web/client/README.md', import.meta.url), 'utf8'),
  );
  writeFileSync(
    join(folder, 'bot.mjs'),
    program.replace('@parley/client', new URL('../../web/client/node.js', import.meta.url).href),
  );
  const kim = await enter('kim');
  const answers = () => kim.told.filter((body) => body.startsWith('You wrote: '));
  let n = 0;
  const write = (count) => Promise.all(Array.from({ length: count }, () => kim.send({ to: 'otto', body: `${++n}` })));
  const run = async (seen) => {
    const bot = spawn(process.execPath, ['bot.mjs', real.wsUrl, 'otto', real.token('otto')], {
      cwd: folder,
      stdio: 'inherit',
    });
    try {
      await until(
        `${seen} answers`,
        () => answers().length >= seen,
        60000,
        () => `${answers().length}`,
      );
    } finally {
      bot.kill('SIGKILL');
      await once(bot, 'exit');
    }
  };
  await write(70);
  for (const seen of [20, 60, 90]) {
    await run(seen);
    if (seen === 60) rmSync(join(folder, 'otto.log'));
    await write(20);
  }
  await run(n);
  assert.deepEqual(
    answers(),
    Array.from({ length: n }, (_, i) => `You wrote: ${i + 1}`),
  );
  await kim.close();
});

test('without a server, close() returns and the connection error has the reason', async () => {
  const ray = real.client('ray', { url: `ws://127.0.0.1:${await freePort(0)}` });
  const reasons = [];
  ray.on('connection', ({ state, error }) => state === 'offline' && reasons.push(error?.message));
  await ray.connect();
  const sent = ray.send({ to: 'quy', body: 'lost' });
  await until('long polling has failed too', () => reasons.length >= 3);
  await Promise.all([ray.close(), assert.rejects(sent, { name: 'closed' })]);
  for (const reason of reasons) assert.match(reason, /ECONNREFUSED/);
});

test('a token for another user rejects mutations, which are sent later with a valid token', {
  timeout: 60000,
}, async () => {
  const file = join(folder, 'vic.log');
  const vic = real.client('vic', { file, token: () => real.token('wes') });
  const written = vic.connect().then(() => vic.send({ to: 'wes', body: 'early' }));
  await assert.rejects(written, { name: 'wrong_user', message: 'the token is for wes, not for vic' });
  await assert.rejects(vic.send({ to: 'wes', body: 'late' }), { name: 'wrong_user' });
  await assert.rejects(vic.live(), { name: 'wrong_user' });
  await vic.close();
  await assert.rejects(vic.live(), { name: 'closed' });
  const again = await enter('vic', { file });
  await until('the outbox is empty', () => again.pending.length === 0 && again.directWith('wes'));
  assert.deepEqual(
    (await again.history(again.directWith('wes').id)).messages.map(({ body }) => body),
    ['early', 'late'],
  );
  await again.close();
});

test('mutations keep waiting if a listener reconnects after a fatal error', async () => {
  let user = 'yan';
  const xia = real.client('xia', { token: () => real.token(user) });
  xia.on('connection', ({ state }) => {
    if (state !== 'closed' || user !== 'yan') return;
    user = 'xia';
    xia.connect();
  });
  await xia.connect();
  assert.equal((await xia.send({ to: 'yan', body: 'hi' })).seq, 1);
  await xia.close();
});

test('send() before connect() fails even if it is not awaited', () => {
  const program = `import { Client } from './web/client/node.js'; new Client({ url: 'ws://host', user: 'tom', token: () => '' }).send({ to: 'quy', body: 'lost' });`;
  const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    cwd: new URL('../..', import.meta.url),
    encoding: 'utf8',
  });
  assert.equal(status, 1);
  assert.match(stderr, /call connect\(\) first/);
});

test('short forms of the server URL are accepted', async () => {
  const host = `127.0.0.1:${real.port}`;
  for (const url of [`http://${host}`, `ws://${host}/`, `WS://${host}/v1/ws/`, ` ws://${host}/v1/ws\n`])
    await (await enter('sam', { url })).close();
  for (const url of [host, '', undefined]) assert.throws(() => real.client('sam', { url }), /wss:\/\/HOST/);
});

test('messages written offline are sent in order after a restart', async () => {
  const file = join(folder, 'joe.log');
  let joe = await enter('joe', { file });
  const { chat } = await joe.send({ to: 'kim', body: '0' });
  await until('the message arrives', () => joe.told.length === 1);
  await real.kill();
  for (let i = 1; i <= 20; i++) joe.send({ chat, body: `${i}` });
  joe.read(chat);
  await until('all messages are in the outbox', () => joe.pending.length >= 20);
  assert.deepEqual(
    (await joe.history(chat)).messages.map(({ body }) => body),
    ['0'],
  );
  await joe.close();
  joe = real.client('joe', { file });
  await joe.connect();
  assert.equal(joe.chat(chat).last.body, '0');
  assert.equal(joe.pending.filter(({ type }) => type === 'send').length, 20);
  await real.start();
  const kim = await enter('kim');
  await until('all messages arrive', async () => (await kim.history(chat)).messages.length === 21);
  assert.deepEqual(
    (await kim.history(chat)).messages.map(({ body }) => Number(body)),
    Array.from({ length: 21 }, (_, i) => i),
  );
  await until('the outbox is empty', () => joe.pending.length === 0);
  await Promise.all([joe.close(), kim.close()]);
});

test('no message is lost, duplicated or reordered across server crashes and client restarts', async () => {
  const users = ['lea', 'max'];
  const told = { lea: [], max: [] };
  const written = { lea: 0, max: 0 };
  const clients = {};
  const open = async (user) => {
    const client = real.client(user, { file: join(folder, `${user}.log`) });
    client.on('message', ({ seq, sender, body }) => void told[user].push({ seq, sender, body }));
    await client.connect();
    clients[user] = client;
    return client;
  };
  for (const user of users) {
    const client = await open(user);
    // messages that arrive before the client is live emit no events
    await until('the client is live', () => client.connection.live);
  }
  let isOver = false;
  const talks = users.map(async (user, i) => {
    // The limit keeps a slow machine from falling behind for good.
    for (; !isOver; await sleep(15))
      if (clients[user]?.pending.length < 50)
        clients[user].send({ to: users[1 - i], body: `${user} ${++written[user]}` });
  });
  // Waits until both users receive messages that were written after this call.
  const flowing = () => {
    const before = { ...written };
    const isNew = ({ sender, body }) => Number(body.split(' ')[1]) > before[sender] + 10;
    return until('messages are flowing', () => users.every((user) => told[user].some(isNew)));
  };
  for (let round = 0; round < 3; round++) {
    await flowing();
    await real.kill();
    await until('both outboxes have a backlog', () => users.every((user) => clients[user].pending.length > 10));
    const user = users[round % 2];
    const old = clients[user];
    assert.ok(old.pending.length > 0);
    clients[user] = null;
    await old.close();
    await open(user);
    await real.start();
  }
  await flowing();
  isOver = true;
  await Promise.all(talks);
  const tell = () =>
    users
      .map((user) =>
        JSON.stringify([
          user,
          written[user],
          told[user].length,
          clients[user].pending.length,
          clients[user].connection,
          clients[user].pending[0],
        ]),
      )
      .join('\n');
  await until('the outbox is empty', () => users.every((user) => clients[user].pending.length === 0), 60000, tell);
  // An empty outbox does not mean that the other user has the messages, and history() reads the cache.
  const total = written.lea + written.max;
  await until('all messages are delivered', () => users.every((user) => told[user].length >= total), 60000, tell);
  const chat = clients.lea.directWith('max').id;
  const all = [];
  for (let after = 0; ; after = all.at(-1).seq) {
    const { messages, hasMore } = await clients.lea.history(chat, { after, limit: 200 });
    all.push(...messages);
    if (!hasMore) break;
  }
  for (const user of users) {
    const own = all.filter(({ sender }) => sender === user).map(({ body }) => Number(body.split(' ')[1]));
    assert.deepEqual(
      own,
      Array.from({ length: written[user] }, (_, i) => i + 1),
      `${user}: stored`,
    );
    const heard = told[user].map(({ seq }) => seq);
    assert.deepEqual(
      heard,
      all.map(({ seq }) => seq),
      `${user}: told`,
    );
  }
  console.log(`${all.length} messages`);
  await Promise.all(users.map((user) => clients[user].close()));
});

test('an edit keeps the mentions unless it replaces them, also for a message that is not on the device', async () => {
  const phone = await enter('editor');
  const { chat } = await phone.createGroup('team', ['mentioned']);
  const { seq } = await phone.send({ chat, body: 'one', mentions: ['mentioned'], mentionAll: true });
  const laptop = await enter('editor');
  const stored = async () => {
    const { body, mentions, mentionAll } = (await phone.request('history', { chat })).messages[seq - 1];
    return [body, mentions, mentionAll];
  };
  await laptop.edit(chat, seq, 'two');
  assert.deepEqual(await stored(), ['two', ['mentioned'], true]);
  await phone.edit(chat, seq, 'three');
  assert.deepEqual(await stored(), ['three', ['mentioned'], true]);
  await Promise.all([phone.edit(chat, seq, 'four', { mentions: [] }), phone.edit(chat, seq, 'five')]);
  assert.deepEqual(await stored(), ['five', undefined, undefined]);
  await Promise.all([phone.close(), laptop.close()]);
});

test('a chat opens with its messages after hundreds of reactions', async () => {
  const old = await enter('reactor', { keep: 10 });
  const { chat } = await old.createGroup('team', ['member']);
  const { seq } = await old.send({ chat, body: 'first' });
  await old.setRole(chat, 'member', 'admin');
  await until('the new role arrives', () => old.told.includes('role'));
  const shown = async (client, options) =>
    (await client.history(chat, options)).messages.map(({ body, kind }) => body ?? kind);
  assert.deepEqual(await shown(old), ['created', 'first', 'role']);
  assert.deepEqual(await shown(old, { messagesOnly: true }), ['created', 'first']);
  for (let i = 0; i < 260; i++) await old.react(chat, seq, '👍', i % 2 === 0);
  await old.send({ chat, body: 'second' });
  await until('the second message arrives', () => old.told.includes('second'));
  for (const client of [await enter('reactor'), old]) {
    assert.deepEqual(await shown(client, { limit: 3 }), ['created', 'first', 'second']);
    await client.close();
  }
});

test('a quote follows the deletion of a message that is no longer on the device', async () => {
  const client = await enter('quoter', { keep: 4 });
  const { chat } = await client.createGroup('team', []);
  const { seq } = await client.send({ chat, body: 'secret' });
  for (const replyTo of [0, 0, seq, 0]) await client.send({ chat, body: 'more', replyTo });
  await client.remove(chat, seq);
  const quote = async () => (await client.history(chat, { limit: 2 })).messages[0].quote;
  await until('the quote is marked as deleted', async () => (await quote())?.deleted);
  await client.close();
});
