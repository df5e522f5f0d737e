// Scenario tests for the engine of one device, with a fake server and a virtual clock.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { padded } from '../../web/client/messages.js';
import { PLAIN, plainTest, SELECTED } from './lib/clients.mjs';
import { Device } from './lib/device.mjs';
import { Server } from './lib/server.mjs';
import { SlowRows, World } from './lib/world.mjs';

// Fixture: bob's device logs in for the first time, after ann has sent him 20 messages.
async function begin(more = () => {}) {
  const world = new World(1);
  const server = new Server(world);
  for (let i = 1; i <= 20; i++)
    server.store('ann', { type: 'send', to: 'bob', client_msg_id: `m${i}`, body: `text ${i}` });
  more(server);
  await world.run(1000);
  const bob = new Device(world, server, 'bob', 'bob1');
  const engine = await bob.start();
  await world.run(1000);
  const page = async (options) =>
    (await world.during(engine.history('d:ann.bob', options))).messages.map(({ seq, body }) => `${seq} ${body}`);
  return { world, server, bob, engine, page };
}
const edit = (server, seq, body) =>
  server.store('ann', { type: 'message.edit', chat: 'd:ann.bob', seq, client_msg_id: `${seq}${body}`, body });

test('a history page does not undo an edit that overtook it', async () => {
  const { world, server, page } = await begin();
  const answer = server.history.bind(server);
  server.history = (frame) => {
    const old = answer(frame);
    edit(server, 20, 'new');
    return old;
  };
  server.late = 1000; // delay the history page, so that it arrives after the edit
  assert.deepEqual(await page({ limit: 2 }), ['19 text 19', '20 new']);
  server.history = answer;
  await world.run(1000);
  assert.deepEqual(await page({ limit: 2 }), ['19 text 19', '20 new']);
});

test('a slow history page does not undo an edit of a cached message', async () => {
  const { world, server, engine, page } = await begin();
  await page({ limit: 5 });
  server.late = 2000;
  const slow = engine.history('d:ann.bob', { around: 18, limit: 5 });
  await world.run(200);
  edit(server, 18, 'new');
  await world.run(500);
  await world.during(slow);
  assert.deepEqual(await page({ limit: 3 }), ['18 new', '19 text 19', '20 text 20']);
});

test('a history page is fetched once and is then available offline', async () => {
  const { world, server, page } = await begin();
  let asked = 0;
  const answer = server.history.bind(server);
  server.history = (frame) => {
    asked++;
    return answer(frame);
  };
  assert.equal((await page({ limit: 10 })).length, 10);
  assert.equal((await page({ limit: 10, before: 11 })).length, 10);
  assert.equal(asked, 2);
  server.isDown = true;
  for (const wire of [...server.wires]) server.cut(wire, 1006);
  await world.run(1000);
  assert.deepEqual(await page({ limit: 3, before: 8 }), ['5 text 5', '6 text 6', '7 text 7']);
  assert.deepEqual(await page({ limit: 2, after: 18 }), ['19 text 19', '20 text 20']);
  assert.equal(asked, 2);
});

test('history can be read from the start of a chat', async () => {
  const { page } = await begin();
  assert.deepEqual(await page({ limit: 2, after: 0 }), ['1 text 1', '2 text 2']);
});

test('pagination skips pages that hold only reactions, in both directions', async () => {
  const { world, engine, page } = await begin((server) => {
    for (let i = 0; i < 70; i++)
      server.store('ann', {
        type: 'message.react',
        chat: 'd:ann.bob',
        seq: 1,
        client_msg_id: `r${i}`,
        reaction: `${i}`,
      });
    server.store('ann', { type: 'send', to: 'bob', client_msg_id: 'last', body: 'last' });
  });
  assert.deepEqual(await page({ after: 20, limit: 5 }), ['91 last']);
  assert.deepEqual(await page({ before: 80, limit: 2 }), ['20 text 20']);
  assert.equal((await world.during(engine.history('d:ann.bob', { after: 91, limit: 5 }))).hasMore, false);
});

test('messages that expired on the server are deleted locally and not requested again', async () => {
  const { world, server, engine, page } = await begin();
  let asked = 0;
  const answer = server.history.bind(server);
  server.history = (frame) => {
    asked++;
    return answer(frame);
  };
  assert.equal((await page({ limit: 10 })).length, 10);
  server.chats.get('d:ann.bob').gone = 15;
  const { messages, hasMore } = await world.during(engine.history('d:ann.bob', { before: 11, limit: 10 }));
  assert.deepEqual([messages, hasMore, asked], [[], false, 2]);
  assert.deepEqual(await page({ limit: 10 }), ['16 text 16', '17 text 17', '18 text 18', '19 text 19', '20 text 20']);
  assert.equal((await world.during(engine.history('d:ann.bob', { limit: 10 }))).hasMore, false);
  assert.equal(asked, 2);
  assert.deepEqual(await world.during(engine.search('text', { limit: 50 })).then((found) => found.length), 5);
});

test('history has no more pages if all messages have expired', async () => {
  const { world, server, engine } = await begin();
  let asked = 0;
  const answer = server.history.bind(server);
  server.history = (frame) => {
    asked++;
    return answer(frame);
  };
  server.chats.get('d:ann.bob').gone = 20;
  const { messages, hasMore } = await world.during(engine.history('d:ann.bob', { limit: 10 }));
  assert.deepEqual([messages, hasMore, asked], [[], false, 1]);
});

test('a paginated or partly unavailable chat list is completed, even after a crash', async () => {
  const world = new World(2);
  const server = new Server(world);
  for (let i = 1; i <= 30; i++)
    server.store(`user${i}`, { type: 'send', to: 'bob', client_msg_id: `m${i}`, body: 'hi' });
  await world.run(1000);
  const whole = server.summaries.bind(server);
  let isBack = false;
  server.summaries = (user) =>
    whole(user).map((chat, i) =>
      i % 7 || isBack ? chat : { chat: chat.chat, kind: chat.kind, inbox_seq: chat.inbox_seq, unavailable: true },
    );
  server.pageOfChats = 8;
  const bob = new Device(world, server, 'bob', 'bob1');
  await bob.start();
  await world.run(150);
  bob.crash();
  const engine = await bob.start();
  await world.run(1000);
  const { chats } = engine.snapshot();
  assert.equal(chats.length, 30);
  assert.equal(chats.filter((chat) => chat.unavailable).length, 5);
  isBack = true;
  await world.run(70000);
  assert.equal(engine.snapshot().chats.filter((chat) => chat.unavailable || chat.last?.body !== 'hi').length, 0);
});

plainTest('an async message listener delays the next message and the acknowledgement', async () => {
  const { world, server, bob } = await begin();
  const events = [];
  let go;
  bob.hear = (event, detail) => {
    if (event !== 'message') return undefined;
    events.push(detail.body);
    return new Promise((done) => (go = done));
  };
  for (const body of ['a', 'b']) server.store('ann', { type: 'send', to: 'bob', client_msg_id: body, body });
  await world.run(2000);
  const [wire] = server.wires;
  assert.deepEqual([events, wire.acked], [['a'], 20]);
  go();
  await world.run(2000);
  go();
  await world.run(2000);
  assert.deepEqual([events, wire.acked], [['a', 'b'], 22]);
});

plainTest('after a crash, only the message with an unfinished listener is redelivered', async () => {
  const { world, server, bob } = await begin();
  bob.crash();
  for (let i = 21; i <= 60; i++)
    server.store('ann', { type: 'send', to: 'bob', client_msg_id: `m${i}`, body: `text ${i}` });
  const told = [];
  bob.hear = (event, detail) => {
    if (event !== 'message') return undefined;
    told.push(detail.seq);
    return new Promise((done) => world.set(done, 50));
  };
  await bob.start();
  while (told.length < 10) await world.run(10);
  await world.run(20); // let the cursor reach the disk
  bob.crash();
  await bob.start();
  await world.run(5000);
  const seqs = Array.from({ length: 40 }, (_, i) => i + 21);
  assert.deepEqual(told, [...seqs.slice(0, 10), ...seqs.slice(9)]);
});

plainTest('closing stops message delivery and lets the running listener finish', async () => {
  const { world, server, bob, engine } = await begin();
  const told = [];
  const answers = [];
  const answer = async ({ seq }) => {
    for (const part of ['a', 'b'])
      answers.push((await bob.engine.write('send', { chat: 'd:ann.bob', body: `${part}${seq}` }, `${part}${seq}`)).seq);
  };
  bob.hear = (event, detail) => {
    if (event !== 'message' || detail.sender !== 'ann') return undefined;
    told.push(detail.seq);
    return answer(detail);
  };
  for (let i = 21; i <= 40; i++)
    server.store('ann', { type: 'send', to: 'bob', client_msg_id: `m${i}`, body: `text ${i}` });
  while (told.length < 5) await world.run(10);
  await world.during(engine.finish());
  assert.deepEqual([told.length, answers.length], [5, 10]);
  await engine.close();
  await bob.start();
  await world.run(20000);
  assert.deepEqual(
    told,
    Array.from({ length: 20 }, (_, i) => i + 21),
  );
});

plainTest('closing from inside a listener does not deadlock', async () => {
  const { world, server, bob, engine } = await begin();
  let isOver = false;
  bob.hear = (event) => (event === 'message' ? engine.finish().then(() => (isOver = true)) : undefined);
  server.store('ann', { type: 'send', to: 'bob', client_msg_id: 'quit', body: 'quit' });
  await world.run(1000);
  assert.ok(isOver);
});

test('only the newest entries stay on the device, and older ones come from the server', async () => {
  const { world, server, bob } = await begin();
  bob.crash();
  bob.keep = 40;
  const engine = await bob.start();
  for (let i = 21; i <= 200; i++)
    server.store('ann', { type: 'send', to: 'bob', client_msg_id: `m${i}`, body: `text ${i}` });
  await world.run(5000);
  const rows = await bob.rows.range('m/', 'm0');
  assert.ok(rows.length >= 40 && rows.length <= 50, `${rows.length} rows`);
  const messages = (await world.during(engine.history('d:ann.bob', { limit: 200 }))).messages;
  assert.equal(messages.length, 200);
});

test('offline edits are applied optimistically and rolled back if the server rejects them', async () => {
  const { world, server, bob, engine } = await begin();
  const shown = new Map();
  bob.hear = (event, detail) => void (event === 'changed' && shown.set(detail.seq, detail));
  const look = async () =>
    (await world.during(engine.history('d:ann.bob', { limit: 3 }))).messages.map(
      ({ body, deleted, reactions = [] }) => body ?? (deleted ? 'deleted' : '') + reactions.length,
    );
  await look();
  server.isDown = true;
  for (const wire of [...server.wires]) server.cut(wire, 1006);
  await world.run(1000);
  const write = (type, seq, more) => engine.write(type, { chat: 'd:ann.bob', seq, ...more }, `${type}${seq}`);
  write('message.edit', 18, { body: 'never' });
  write('message.delete', 19, {});
  write('message.react', 20, { reaction: 'x' });
  await world.run(10);
  const reactions = [{ reaction: 'x', count: 1, mine: true }];
  assert.deepEqual([shown.get(18).body, shown.get(19).deleted, shown.get(20).reactions], ['never', true, reactions]);
  assert.deepEqual(await look(), ['never', 'deleted0', 'text 20']);
  server.isDown = false;
  const seen = new Set();
  bob.hear = (event, detail) =>
    void (event === 'changed' && detail.seq === 20 && seen.add(JSON.stringify(detail.reactions)));
  await world.run(70000);
  assert.deepEqual(await look(), ['text 18', 'deleted0', 'text 20']);
  assert.deepEqual(
    [...seen],
    [JSON.stringify(reactions)],
    'the reaction stays visible between the response and the entry',
  );
});

test('on the first login, chats are emitted before the online state', async () => {
  const { world, server } = await begin();
  const phone = new Device(world, server, 'bob', 'bob2');
  const told = [];
  phone.hear = (event, detail) =>
    void (event === 'chats' ? told.push('chats') : event === 'connection' && told.push(detail.state));
  await phone.start();
  await world.run(1000);
  assert.deepEqual(
    told.filter((one, i) => one !== told[i - 1]),
    ['connecting', 'chats', 'online'],
  );
});

test('a burst of mutations causes few pending events', async () => {
  const { world, server, bob, engine } = await begin();
  server.isDown = true;
  for (const wire of [...server.wires]) server.cut(wire, 1006);
  await world.run(1000);
  let pending = [];
  let times = 0;
  bob.hear = (event, detail) => {
    if (event !== 'pending') return;
    times++;
    pending = detail;
  };
  bob.rows.write = async (batch) => bob.rows.apply(batch);
  for (let i = 0; i < 100; i++) engine.write('send', { chat: 'd:ann.bob', body: `${i}` }, `w${i}`);
  await world.run(100);
  assert.equal(pending.length, 100);
  assert.ok(times < 10, `${times} times`);
  server.isDown = false;
  await world.run(60000);
  assert.deepEqual(
    server.chats
      .get('d:ann.bob')
      .entries.slice(20)
      .map(({ body }) => Number(body)),
    Array.from({ length: 100 }, (_, i) => i),
  );
});

test('pending events are throttled for a long outbox, and the last one is empty', async () => {
  const { world, bob, engine } = await begin();
  let pending = [];
  let times = 0;
  bob.hear = (event, detail) => {
    if (event !== 'pending') return;
    times++;
    pending = detail;
  };
  const sent = Array.from({ length: 600 }, (_, i) => engine.write('send', { to: `user${i}`, body: 'hi' }, `w${i}`));
  await world.during(Promise.all(sent));
  await world.run(20000);
  assert.deepEqual(pending, []);
  assert.ok(times < 400, `${times} times`);
});

test('a confirmed message is marked as sent until its entry arrives', async () => {
  const { world, server, engine } = await begin();
  const { deliver } = server;
  server.deliver = () => {};
  assert.equal((await world.during(engine.write('send', { chat: 'd:ann.bob', body: 'hello' }, 'm'))).seq, 21);
  assert.deepEqual(
    engine.snapshot().pending.map(({ id, sent }) => [id, sent.seq]),
    [['m', 21]],
  );
  server.deliver = deliver;
  server.deliver('bob', server.chats.get('d:ann.bob'));
  await world.run(1000);
  assert.deepEqual(engine.snapshot().pending, []);
});

test('messages with the same ID reach every recipient, and each call gets its own result', async () => {
  const { world, engine } = await begin();
  const calls = ['ann', 'cat', 'dan', 'cat'].map((to) => engine.write('send', { to, body: 'hello' }, 'm'));
  const sent = (await world.during(Promise.all(calls))).map(({ chat }) => chat);
  assert.deepEqual(sent, ['d:ann.bob', 'd:bob.cat', 'd:bob.dan', 'd:bob.cat']);
  await world.run(1000);
  assert.deepEqual(engine.snapshot().pending, []);
});

test('an entry does not confirm a message with the same ID to another recipient', async () => {
  const { world, server, engine } = await begin();
  server.answer = () => ({ type: 'error', name: 'disk_full', code: 403, retry: 'later' });
  engine.write('send', { to: 'cat', body: 'hello' }, 'm');
  await world.run(1000);
  server.store('bob', { type: 'send', to: 'ann', client_msg_id: 'm', body: 'hello' });
  await world.run(1000);
  assert.equal(engine.snapshot().pending.length, 1);
});

test('rejected messages do not fill the outbox, even if loaded from storage', async () => {
  const { world, server, bob, engine } = await begin();
  const keep = (what) => {
    const row = (n) => [
      `o/${String(n).padStart(16, '0')}`,
      { id: `r${n}`, n, type: 'send', fields: { chat: 'd:ann.bob', body: 'x' }, atMs: 0, ...what },
    ];
    return world.during(bob.rows.write({ put: Array.from({ length: 10000 }, (_, i) => row(i + 1)) }));
  };
  await keep({ error: { name: 'denied', message: 'no', code: 203 } });
  await engine.close();
  const again = await bob.start();
  assert.equal((await world.during(again.write('send', { chat: 'd:ann.bob', body: 'good' }, 'good'))).seq, 21);
  await assert.rejects(world.during(again.write('send', { chat: 'd:ann.bob', body: 'never' }, 'bad')), {
    name: 'invalid',
  });
  await world.run(1000);
  const kept = (await bob.rows.range('o/', 'o0')).map(({ id }) => id);
  assert.deepEqual([kept.length, kept[0], kept.at(-1)], [1000, 'r9002', 'bad']);
  assert.deepEqual(
    again.snapshot().pending.map(({ id }) => id),
    kept,
  );
  await again.close();
  server.isDown = true;
  await keep({});
  await assert.rejects((await bob.start()).write('send', { chat: 'd:ann.bob', body: 'one too many' }, 'full'), {
    name: 'outbox_full',
  });
});

test('a delayed message reports the reason until it is sent', async () => {
  const { world, server, bob, engine } = await begin();
  let pending = [];
  bob.hear = (event, detail) => {
    if (event === 'pending') pending = detail;
  };
  const { answer } = server;
  server.answer = () => ({ type: 'error', name: 'disk_full', code: 403, retry: 'later' });
  const sent = engine.write('send', { chat: 'd:ann.bob', body: 'hello' }, 'm');
  await world.run(5000);
  assert.deepEqual(
    pending.map(({ id, delay, error }) => [id, delay?.name, error]),
    [['m', 'disk_full', undefined]],
  );
  server.answer = answer;
  await world.run(60000);
  assert.equal((await sent).seq, 21);
  assert.deepEqual(pending, []);
});

test('an exhausted daily quota fails queries at once and delays mutations', async () => {
  const { world, server, bob, engine, page } = await begin();
  let pending = [];
  bob.hear = (event, detail) => {
    if (event === 'pending') pending = detail;
  };
  server.answer = () => ({
    type: 'error',
    name: 'rate_limited',
    code: 400,
    message: 'no more today',
    retry: 'same',
    after_ms: 3600000,
  });
  const begun = world.time;
  await assert.rejects(world.during(engine.ask('card', { user: 'zoe' })), {
    name: 'rate_limited',
    code: 400,
    message: 'no more today',
    afterMs: 3600000,
  });
  const local = SELECTED === PLAIN ? [] : ['20 text 20']; // the offline client shows the chat's last message
  assert.deepEqual(await page({ limit: 5 }), local, 'history falls back to local data');
  engine.write('chat.create', { kind: 'group', name: 'lunch', members: ['zoe'] }, 'g');
  await world.run(500);
  assert.deepEqual(
    pending.map(({ type, delay }) => [type, delay.name, delay.afterMs]),
    [['chat.create', 'rate_limited', 3600000]],
  );
  await world.during(engine.finish());
  assert.ok(world.time - begun < 2000, 'closing does not wait for the delayed mutation');
});

test('a query is retried while the server is briefly busy', async () => {
  const { world, server, engine } = await begin();
  const { answer } = server;
  server.answer = () => ({ type: 'error', name: 'busy', code: 401, retry: 'same', after_ms: 2000 });
  const asked = engine.ask('members', { chat: 'd:ann.bob' });
  await world.run(1000);
  server.answer = answer;
  assert.equal((await world.during(asked)).members.length, 2);
});

test('closing during an edge shutdown sends pending messages through the next edge', async () => {
  const { world, server, engine } = await begin();
  for (const wire of [...server.wires]) server.cut(wire, 4200);
  engine.write('send', { chat: 'd:ann.bob', body: 'last words' }, 'l');
  await world.during(engine.finish());
  assert.equal(server.chats.get('d:ann.bob').entries.at(-1).body, 'last words');
});

test('a skipped entry causes a gap event', async () => {
  const { world, server, bob, page } = await begin();
  await page({ limit: 5 });
  const gaps = [];
  bob.hear = (event, detail) => void (event === 'gap' && gaps.push(detail.chat));
  server.inbox('bob').next.set('d:ann.bob', 21); // bob's inbox skips the next message, which creates a gap
  server.store('ann', { type: 'send', chat: 'd:ann.bob', client_msg_id: 'away', body: 'away' });
  await world.run(1000);
  server.store('ann', { type: 'send', chat: 'd:ann.bob', client_msg_id: 'back', body: 'back' });
  await world.run(1000);
  assert.deepEqual(gaps, ['d:ann.bob']);
  assert.deepEqual(await page({ limit: 3 }), ['20 text 20', '21 away', '22 back']);
});

test('the search index is built in idle time before the first search', async () => {
  const { world, server, bob } = await begin();
  for (let i = 21; i <= 1200; i++)
    server.store('ann', { type: 'send', to: 'bob', client_msg_id: `m${i}`, body: `text ${i}` });
  await world.run(20000);
  bob.crash();
  let pieces = 0;
  bob.idle = () => new Promise((done) => world.set(() => done(pieces++), 500));
  bob.keep = 2000;
  const engine = await bob.start();
  await world.run(800);
  assert.equal(pieces, 1);
  for (const seq of [300, 1190]) edit(server, seq, `new ${seq}`); // message 1190 is already indexed; 300 is not
  await world.run(5000);
  assert.ok(pieces > 2);
  const { range } = bob.rows;
  bob.rows.range = (from, ...rest) => {
    assert.ok(!from.startsWith('m/'), 'the search must not scan storage');
    return range.call(bob.rows, from, ...rest);
  };
  const find = async (words) => (await world.during(engine.search(words))).map(({ seq }) => seq);
  assert.deepEqual(
    [await find('new'), await find('text 300'), await find('text 1190'), await find('text 1200')],
    [[1190, 300], [], [], [1200]],
  );
});

test('a start indexes only the recent messages, and a search still finds the oldest', async () => {
  const { world, bob, engine: first } = await begin();
  const { last } = first.context.cache.get('d:ann.bob');
  bob.crash();
  const rowOf = (chat, seq, body) => [`m/${chat}/${padded(seq)}`, { ...last, chat, seq, body, tsMs: seq }];
  const put = Array.from({ length: 30000 }, (_, i) => rowOf(last.chat, 1000001 + i, `common ${i}`));
  put.push(rowOf(last.chat, 5, 'rare, behind a gap'), rowOf('g:viewed', 7, 'rare, outside the chat list'));
  put.push([`c/${last.chat}`, { ...first.context.cache.get(last.chat), from: 1000001, head: 1030000 }]);
  await world.during(bob.rows.write({ put }));
  let reads = 0;
  const { range } = bob.rows;
  bob.rows.range = async (from, ...rest) => {
    const rows = await range.call(bob.rows, from, ...rest);
    if (from.startsWith('m/')) reads += rows.length;
    return rows;
  };
  bob.idle = () => new Promise((done) => world.set(done, 1));
  const engine = await bob.start();
  const find = async (words) => (await world.during(engine.search(words, { limit: 2 }))).map(({ seq }) => seq);
  await world.run(10000);
  assert.deepEqual(await find('common'), [1030000, 1029999]);
  assert.ok(reads < 11000, `${reads} rows were read`);
  assert.deepEqual(await find('rare'), [7, 5]);

  reads = 0;
  assert.deepEqual([await find('common 0'), reads], [[1000001], 0]);
  await world.run(120000); // the older rows leave the index
  reads = 0;
  assert.deepEqual(await find('common 0'), [1000001]);
  assert.ok(reads > 19000, `${reads} rows were read`);
});

test('searchOlder pages through the history on the server', async () => {
  const { world, server, bob } = await begin();
  for (let i = 21; i <= 900; i++)
    server.store('ann', {
      type: 'send',
      to: 'bob',
      client_msg_id: `m${i}`,
      body: i % 300 ? `text ${i}` : `found ${i}`,
    });
  await world.run(1000);
  bob.crash();
  bob.rows = new SlowRows(world);
  const engine = await bob.start();
  await world.run(1000);
  const search = async (before) => {
    const { messages, ...rest } = await world.during(engine.searchOlder('fou', 'd:ann.bob', before));
    return { found: messages.map(({ body }) => body), ...rest };
  };
  const first = await search();
  assert.deepEqual([first.found, first.hasMore], [['found 900'], true]);
  const second = await search(first.before);
  assert.deepEqual(second.found, ['found 600']);
  const third = await search(second.before);
  assert.deepEqual(third.found, ['found 300']);
  const last = await search(third.before);
  assert.deepEqual([last.found, last.hasMore], [[], false]);
});

// Holds back inbox deliveries. Returns a function that releases them.
function holdDeliveries(server) {
  const deliver = server.deliver.bind(server);
  server.deliver = () => {};
  return () => {
    server.deliver = deliver;
    deliver('bob', server.chats.get('d:ann.bob'));
  };
}

test('a confirmed message stays pending through a resync until it arrives, or for a limited time', async () => {
  for (const arrives of [true, false]) {
    const { world, server, engine, page } = await begin();
    const release = holdDeliveries(server);
    await world.during(engine.write('send', { chat: 'd:ann.bob', body: 'mine' }, 'own'));
    let resets = 0;
    const hello = server.hello.bind(server);
    server.hello = (wire, frame) => {
      resets++;
      hello(wire, { ...frame, cursor: undefined });
    };
    for (const wire of [...server.wires]) server.cut(wire, 1006);
    await world.run(3000);
    assert.deepEqual([resets, engine.snapshot().pending.length], [1, 1]);
    if (arrives) release();
    await world.run(arrives ? 1000 : 15000);
    assert.deepEqual(engine.snapshot().pending, []);
    if (arrives) assert.deepEqual(await page({ limit: 1 }), ['21 mine']);
  }
});

test('a repeated thread-only reply leaves the outbox although a resync has skipped its entry', async () => {
  const reply = { chat: 'd:ann.bob', body: 'mine', replyTo: 1, threadOnly: true };
  const { world, engine } = await begin((server) => {
    server.store('bob', { type: 'send', chat: reply.chat, client_msg_id: 'own', body: reply.body });
    const summaries = server.summaries.bind(server);
    server.summaries = (user) =>
      summaries(user).map((summary) => ({ ...summary, last: server.chats.get(summary.chat).entries.at(-2) }));
  });
  assert.ok((await world.during(engine.write('send', reply, 'own'))).dup);
  await world.run(15000);
  assert.deepEqual(engine.snapshot().pending, []);
});

test('history includes a message that the chat list has reported ahead of the inbox', async () => {
  const { world, server, engine, page } = await begin();
  await page({ limit: 5 });
  holdDeliveries(server);
  server.store('ann', { type: 'send', to: 'bob', client_msg_id: 'ahead', body: 'ahead' });
  const summaries = server.summaries.bind(server);
  server.summaries = (user) =>
    summaries(user).map((summary) => ({ ...summary, last: server.chats.get(summary.chat).entries.at(-1) }));
  // Toggle the chat's `left` flag, which makes the client request the chat list.
  for (const left of [true, false])
    for (const wire of server.wires)
      server.say(wire, {
        type: 'state',
        era: server.era,
        state_seq: left ? 1 : 2,
        chats: [{ chat: 'd:ann.bob', left }],
      });
  await world.run(3000);
  assert.equal(engine.snapshot().chats[0].last.seq, 21);
  assert.deepEqual(await page({ limit: 2 }), ['20 text 20', '21 ahead']);
});

test('messages that the state lists as hidden are deleted, whether they arrive before or after it', async () => {
  const { world, server, bob, engine, page } = await begin();
  await page({ limit: 5 });
  const changed = [];
  bob.hear = (event, detail) => {
    if (event === 'changed') changed.push([detail.seq, detail.deleted]);
  };
  for (const wire of server.wires)
    server.say(wire, {
      type: 'state',
      era: server.era,
      state_seq: 1,
      chats: [{ chat: 'd:ann.bob', hidden: [20, 21] }],
    });
  await world.run(1000);
  assert.deepEqual(changed, [[20, true]]);
  assert.equal(engine.snapshot().chats[0].last.deleted, true);
  server.store('ann', { type: 'send', to: 'bob', client_msg_id: 'late', body: 'late' });
  await world.run(1000);
  assert.deepEqual(await page({ limit: 3 }), ['19 text 19', '20 undefined', '21 undefined']);
  assert.equal(engine.snapshot().chats[0].last.deleted, true);
});

test('a message that is addressed to a user ends the typing indicator of the direct chat', async () => {
  const { world, server, engine } = await begin();
  const take = server.take.bind(server);
  let indicators = 0;
  server.take = (wire, frame) => {
    if (frame.type === 'typing') indicators++;
    take(wire, frame);
  };
  engine.screen('tab', { activity: 'active', open: ['d:ann.bob'], watch: [] });
  engine.typing('d:ann.bob', true);
  engine.write('send', { to: 'ann', body: 'hello' }, 'hello');
  engine.typing('d:ann.bob', true);
  await world.run(1000);
  assert.equal(indicators, 2);
});

// ---- cancelling after a restart ----

function goDown(server) {
  server.isDown = true;
  for (const wire of [...server.wires]) server.cut(wire, 1006);
}
const queue = (engine, id) => void engine.write('send', { chat: 'd:ann.bob', body: id }, id).catch(() => {});

/** Like begin(), but no response to a message arrives. `cancelAfterRestart()` runs offline. */
async function beginWithoutResponses() {
  const { world, server, bob } = await begin();
  const transmitted = [];
  const open = bob.open.bind(bob);
  bob.open = (events) => {
    const socket = open(events);
    const send = (text) => (text.includes('"send"') ? transmitted.push(text) : socket.send(text));
    return { ...socket, send };
  };
  async function restart() {
    bob.crash();
    await bob.start();
    await world.run(1000);
    return bob.engine;
  }
  async function cancelAfterRestart(id) {
    goDown(server);
    return world.during((await restart()).cancel(id));
  }
  await restart();
  return { world, server, bob, transmitted, restart, cancelAfterRestart };
}

plainTest('a message that was sent online cannot be cancelled after a restart, and costs one write', async () => {
  const { world, bob, transmitted, cancelAfterRestart } = await beginWithoutResponses();
  queue(bob.engine, 'online');
  await world.run(1000);
  assert.equal(transmitted.length, 1);
  assert.equal(bob.rows.disk.filter(({ put }) => put?.some(([key]) => key.startsWith('o/'))).length, 1);
  assert.equal(await cancelAfterRestart('online'), false);
});

test('a message that was written offline can be cancelled after a restart, until it is transmitted', async () => {
  const { world, server, bob, transmitted, restart, cancelAfterRestart } = await beginWithoutResponses();
  goDown(server);
  await world.run(1000);
  for (const id of ['first', 'second']) queue(bob.engine, id);
  await world.run(1000);
  assert.equal(await cancelAfterRestart('first'), true);
  server.isDown = false;
  await restart();
  assert.equal(transmitted.length, 1);
  assert.equal(await cancelAfterRestart('second'), false);
});

test('cancelling a ban also cancels its deletion, which waits for a forward', async () => {
  const { world, server, bob, restart, cancelAfterRestart } = await beginWithoutResponses();
  const write = (type, fields, id) => void bob.engine.write(type, fields, id).catch(() => {});
  const queuedTypes = async () => (await world.during(bob.rows.range('o/', 'o0'))).map(({ type }) => type);
  goDown(server);
  await world.run(1000);
  write('send', { chat: 'd:ann.bob', forward: { chat: 'g:team', seq: 4 } }, 'forward');
  write('chat.ban', { chat: 'g:team', user: 'ann', deleteMessages: true }, 'ban');
  await world.run(1000);
  assert.deepEqual(await queuedTypes(), ['send', 'chat.ban', 'chat.ban']);
  assert.equal(await cancelAfterRestart('ban'), true);
  await restart();
  assert.deepEqual(await queuedTypes(), ['send']);
});

plainTest('a message that release 1.5.0 has stored cannot be cancelled', async () => {
  const { world, bob, cancelAfterRestart } = await beginWithoutResponses();
  const item = { id: 'old', n: 1, type: 'send', fields: { chat: 'd:ann.bob', body: 'old' }, atMs: 1 };
  const converted = { ...item, id: 'converted', n: 2, behind: [] }; // its conversion has ended
  await world.during(bob.rows.write({ put: [item, converted].map((one) => [`o/${padded(one.n)}`, one]) }));
  for (const id of ['old', 'converted']) assert.equal(await cancelAfterRestart(id), false);
});
