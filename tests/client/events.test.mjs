// The event API (on, once, off) and the handling of listener errors.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Listeners } from '../../web/client/listeners.js';
import { padded } from '../../web/client/messages.js';
import { MemoryRows } from '../../web/client/storage/memory.js';
import { until } from '../lib/cluster.mjs';
import { CLIENTS, OFFLINE } from './lib/clients.mjs';
import { Real } from './lib/real.mjs';

const folder = mkdtempSync(join(tmpdir(), 'parley-client-'));
const library = new URL('../../web/client/node.js', import.meta.url).href;
let real;
before(async () => (real = await Real.up()));
after(async () => {
  await real.stop();
  rmSync(folder, { recursive: true, force: true });
});

const enter = (user, options) => real.enter(user, options);

test('on, off and once add and remove listeners', async () => {
  const [ann, bob] = await Promise.all([enter('ann'), enter('bob')]);
  const heard = { always: [], once: [], taken: [], gone: [] };
  const listener = ({ body }) => heard.taken.push(body);
  bob.on('message', ({ body }) => {
    heard.always.push(body);
    if (body === '2') bob.off('message', listener);
    if (body === '2') end();
  });
  bob.on('message', listener);
  const end = bob.on('message', ({ body }) => heard.gone.push(body));
  bob.once('message', ({ body }) => heard.once.push(body));
  const first = bob.once('message');
  for (const body of ['1', '2', '3']) await ann.send({ to: 'bob', body });
  assert.equal((await first).body, '1');
  await until('all messages arrive', () => heard.always.length === 3);
  assert.deepEqual(heard, { always: ['1', '2', '3'], once: ['1'], taken: ['1'], gone: ['1'] });

  const never = bob.once('typing');
  await Promise.all([ann.close(), bob.close()]);
  await assert.rejects(never, { name: 'closed' });
  await assert.rejects(bob.once('message'), { name: 'closed' });
});

test('the last event for a message has its current content, even if it changed within one batch', async () => {
  const [xia, yul, witness] = await Promise.all([enter('xia'), enter('yul'), enter('yul')]);
  const shown = new Map();
  let release;
  yul.on('changed', (message) => shown.set(message.seq, message));
  yul.on('message', (message) => {
    shown.set(message.seq, message);
    if (message.body === 'hold') return new Promise((resolve) => (release = resolve));
  });
  const { chat } = await xia.send({ to: 'yul', body: 'hold' });
  await until('the listener waits', () => release);
  const [edited, deleted] = [await xia.send({ chat, body: 'old' }), await xia.send({ chat, body: 'secret' })];
  await xia.edit(chat, edited.seq, 'new');
  await xia.remove(chat, deleted.seq);
  await xia.send({ chat, body: 'end' });
  await until('the batch has been delivered', () => witness.chat(chat)?.last?.body === 'end');
  release();
  const last = await xia.send({ chat, body: 'after' });
  await until('the batch has been handled', () => shown.has(last.seq));
  await Promise.all([xia, yul, witness].map((client) => client.close()));
  assert.deepEqual([shown.get(edited.seq).body, shown.get(deleted.seq).deleted], ['new', true]);
});

for (const { name, Client } of CLIENTS)
  test(`${name} client: a loop over once() misses no message of a burst`, async (t) => {
    const [cat, dan] = await Promise.all(['cat', 'dan'].map((user) => real.enter(`${user}-${name}`, {}, Client)));
    t.after(() => Promise.all([cat.close(), dan.close()]));
    const got = [];
    const reading = (async () => {
      while (got.length < 50) got.push((await dan.once('message')).body);
    })();
    const written = Array.from({ length: 50 }, (_, i) => `${i}`);
    await Promise.all(written.map((body) => cat.send({ to: dan.user, body })));
    await reading;
    assert.deepEqual(got, written);
  });

test('offline client: close() sends a reply to a message that once() took from the backlog', async (t) => {
  const options = { file: join(folder, 'backlog.json') };
  const [sender, first] = await Promise.all([enter('asks'), real.enter('answers', options, OFFLINE.Client)]);
  await first.close();
  const { chat } = await sender.send({ to: 'answers', body: 'question' });
  await sender.close();
  const reader = real.client('answers', options, OFFLINE.Client);
  t.after(() => reader.close());
  const question = reader.once('message');
  await reader.connect();
  await question;
  const [{ seq }] = await Promise.all([reader.send({ chat, body: 'reply' }), reader.close()]);
  assert.equal(seq, 2);
});

test('offline client: confirmed changes from before a crash are dropped without an event for each', async (t) => {
  const rows = new MemoryRows();
  const options = { storage: () => rows, prefetchChats: 0 };
  const first = await real.enter('crashed', options, OFFLINE.Client);
  const { chat, seq } = await first.send({ to: 'crashed', body: 'note' });
  await until('the message is stored', () => first.pending.length === 0);
  await first.close();
  const change = { type: 'message.react', atMs: 1, fields: { chat, seq, reaction: 'x' }, sent: { chat, seq } };
  const put = Array.from({ length: 40 }, (_, i) => [`r/${padded(i + 1)}`, { ...change, id: `c${i}`, n: i + 1 }]);
  await rows.write({ put });

  const client = real.client('crashed', options, OFFLINE.Client);
  t.after(() => client.close());
  let events = 0;
  client.on('chats', () => events++);
  await client.connect();
  await until('the rows are deleted', async () => (await rows.range('r/', 'r0')).length === 0);
  assert.ok(events < put.length, `${events} events`);
});

test('a message listener can send a question and await the reply', async () => {
  const [eve, bot] = await Promise.all([enter('eve'), enter('bot')]);
  bot.on('message', async ({ chat, sender, body }) => {
    if (sender !== 'eve' || body !== 'hello') return;
    // Subscribe before sending, because the reply may arrive before the response to send().
    let next = bot.once('message');
    await bot.send({ chat, body: 'your name?' });
    let answer = await next;
    while (answer.sender !== 'eve') {
      next = bot.once('message');
      answer = await next;
    }
    await bot.send({ chat, body: `hello ${answer.body}` });
  });
  eve.on('message', ({ chat, body }) => void (body === 'your name?' && eve.send({ chat, body: 'Eve' })));
  await eve.send({ to: 'bot', body: 'hello' });
  await until('the bot has replied', () => eve.told.includes('hello Eve'));
  await Promise.all([eve.close(), bot.close()]);
});

test('each connection state is emitted once, and online includes the welcome data', async () => {
  const kim = real.client('kim');
  const states = [];
  kim.on('connection', ({ state, live, server }) => states.push(`${state} ${live} ${server?.user}`));
  await kim.connect();
  await kim.live();
  await kim.close();
  assert.deepEqual(states, [
    'connecting false undefined',
    'online false kim',
    'online true kim',
    'closed false undefined',
  ]);
});

test('an own edit is emitted optimistically and again when its entry arrives', async () => {
  const nia = await enter('nia');
  const { chat, seq } = await nia.send({ to: 'ora', body: 'helo' });
  await until('the message arrives', () => nia.told.includes('helo'));
  const told = [];
  nia.on('changed', ({ body }) => told.push(body));
  await nia.edit(chat, seq, 'hello');
  await nia.send({ chat, body: 'next' });
  await until('the next message arrives', () => nia.told.includes('next'));
  assert.deepEqual(told, ['hello', 'hello']);
  await nia.close();
});

test('a stuck message listener causes a warning', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {});
  t.mock.timers.enable(process.version.startsWith('v18.') ? ['setTimeout'] : { apis: ['setTimeout'] });
  const listeners = new Listeners(true);
  let end;
  listeners.add('message', () => new Promise((done) => (end = done)));
  const first = listeners.emit('message', {});
  end();
  await first;
  t.mock.timers.tick(600000);
  assert.equal(warn.mock.callCount(), 0);
  listeners.emit('message', {});
  t.mock.timers.tick(600000);
  assert.match(warn.mock.calls[0].arguments[0], /the next message waits/);
});

test('an unknown event name or a missing listener throws', () => {
  for (const method of ['on', 'off', 'once'])
    assert.throws(
      () => real.client('ann')[method]('message.new', () => {}),
      /unknown event "message\.new"; the events/,
    );
  assert.throws(() => real.client('ann').once('message.new'), /unknown event/);
  assert.throws(() => real.client('ann').on('message'), /the listener must be a function/);
});

test('with an error listener, delivery continues after a listener fails', async () => {
  const [fay, gus] = await Promise.all([enter('fay'), enter('gus')]);
  const errors = [];
  gus.on('error', (error) => errors.push(error.message));
  gus.on('message', ({ body }) => {
    if (body === '1') throw new Error('at once');
  });
  gus.on('message', async ({ body }) => {
    if (body === '2') throw new Error('later');
  });
  for (const body of ['1', '2', '3']) await fay.send({ to: 'gus', body });
  await until('all messages arrive', () => gus.told.includes('3'));
  assert.deepEqual(errors, ['at once', 'later']);
  await Promise.all([fay.close(), gus.close()]);
});

test('a message that crashes the program is skipped after the second crash', async () => {
  const program = `
    import { Client } from '${library}';
    const bot = new Client({ url: '${real.wsUrl}', user: 'hal', token: () => '${real.token('hal')}', file: '${join(folder, 'hal.log')}' });
    bot.on('message', ({ sender, chat, body }) => {
      if (sender !== 'hal') bot.send({ chat, body: body.toUpperCase() }).catch(() => {});
    });
    await bot.connect();
    await bot.live();
    console.log('live');`;
  const start = () => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', program]);
    child.out = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (child.out += bytes));
    child.over = once(child, 'close');
    return child;
  };
  const ivy = await enter('ivy');
  let bot = start();
  await until(
    'the bot is online',
    () => bot.out.includes('live'),
    60000,
    () => bot.out,
  );
  bot.kill('SIGSTOP'); // pause the bot, so that it receives all messages in one batch
  for (const body of ['one', 'two']) await ivy.send({ to: 'hal', body });
  await ivy.createGroup('friends', ['hal']); // creating a group sends a message without a body
  await ivy.send({ to: 'hal', body: 'still there?' });
  bot.kill('SIGCONT');
  for (let times = 1; times <= 2; times++) {
    await until(
      'the bot exits',
      () => bot.exitCode !== null,
      60000,
      () => bot.out,
    );
    await bot.over;
    assert.match(bot.out, /TypeError: Cannot read properties of undefined \(reading 'toUpperCase'\)/, `${times}`);
    bot = start();
  }
  await until(
    'the bot answers the later message',
    () => ivy.told.includes('STILL THERE?'),
    60000,
    () => bot.out,
  );
  assert.deepEqual(
    ivy.told.filter((body) => /^[A-Z?! ]+$/.test(body)).sort(),
    ['ONE', 'STILL THERE?', 'TWO'],
    'each message is answered once',
  );
  bot.kill();
  await bot.over;
  await ivy.close();
});

test('the echo bot in the README replies, even after a message without a body', async () => {
  const [, program] = /## Bots\n\s*```js\n([\s\S]*?)```/.exec(
    readFileSync(new URL('../../web/client/README.md', import.meta.url), 'utf8'),
  );
  writeFileSync(join(folder, 'echo.mjs'), program.replace('@parley/client', library));
  const lea = await enter('lea');
  const bot = spawn(process.execPath, ['echo.mjs', real.wsUrl, 'max', real.token('max')], {
    cwd: folder,
    stdio: 'inherit',
  });
  try {
    await until('the bot is online', () =>
      lea.send({ to: 'max', body: 'there?' }).then(() => lea.told.includes('You wrote: there?')),
    );
    await lea.createGroup('friends', ['max']);
    await lea.send({ to: 'max', body: 'hi' });
    await until('the bot replies', () => lea.told.includes('You wrote: hi'));
  } finally {
    bot.kill();
    await once(bot, 'exit');
  }
  await lea.close();
});

test('the constructor rejects a missing or invalid user ID', () => {
  for (const user of [undefined, '', 'ann smith'])
    assert.throws(() => real.client('ann', { user }), /user: must be 1 to 255 printable/);
});

test('the stack trace of an error points to the caller', async () => {
  const joe = await enter('joe');
  for (const ask of [
    () => joe.send({ to: 'no id', body: 'x' }),
    () => joe.history('nobodys'),
    () => joe.createGroup('friends', 'kim'),
  ]) {
    const error = await ask().catch((reason) => reason);
    assert.match(error.stack, new RegExp(`^${error.name}: ${error.message}\n[^]*events\\.test\\.mjs`));
  }
  await assert.rejects(joe.setStatus('busy'), /status must be an object, got "busy"/);
  await assert.rejects(joe.upload({ to: 'kim' }, 'photo.jpg'), /expected a File, Blob or Buffer, got photo\.jpg/);
  const { chat } = await joe.createGroup('myself');
  await until('the group has one member', () => joe.chat(chat).memberCount === 1);
  await joe.close();
});
