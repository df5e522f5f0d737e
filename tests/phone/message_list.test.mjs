// Tests the rules of the message list: its order, its position, what it renders and what it marks as read.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startStream } from '../client/lib/stream.mjs';
import { button, caughtUp, chatOn, INPUT, MESSAGE, message, PNG, setUp } from './lib/conversations.mjs';
import { loginOf } from './lib/options.mjs';

const world = setUp();
const LATEST = button(/^Latest/);

const numbersOn = (phone) => phone.rows(MESSAGE).map(({ label }) => Number(/Note (\d+)/.exec(label)?.[1]));

async function show(phone, props, query) {
  await phone.setProps(props);
  await phone.see(query);
  await phone.settle();
}

/** Fails unless the messages that are visible now are at the same position after `change`. */
async function assertStill(phone, change) {
  await phone.settle();
  const before = phone.rows(MESSAGE);
  assert.ok(before.length > 3);
  await change();
  await phone.settle();
  const after = phone.rows(MESSAGE).filter(({ label }) => before.some((row) => row.label === label));
  const placesOf = (rows) => rows.map(({ label, y, height }) => `${label} ${y} ${height}`).join('\n');
  assert.equal(placesOf(after), placesOf(before));
}

/** Delays the phone's requests for history until the returned function is called. */
async function holdHistory(phone) {
  await phone.run((bench) => {
    const { client } = bench;
    const gate = new Promise((resolve) => (bench.openGate = resolve));
    client.history = (...args) => gate.then(() => Object.getPrototypeOf(client).history.apply(client, args));
  });
  return async () => {
    const height = phone.scroller().maxOffset;
    await phone.run((bench) => bench.openGate());
    await phone.until('the page has arrived', () => phone.scroller().maxOffset > height);
  };
}

async function groupWith(t, user, count, { isRead = true, ...options } = {}) {
  const { chat } = await world.bob.createGroup('Notes', [user]);
  const seqs = await world.sendNotes(chat, 1, count);
  const phone = await world.phoneOf(t, user, options);
  await caughtUp(phone, chat, seqs[count]);
  if (isRead) await phone.run(({ client }, id) => client.read(id), chat);
  return { phone, chat, seqs };
}

test('the rows are in reading order, and stay still when anything loads or arrives', async (t) => {
  const { phone, chat } = await groupWith(t, 'ann', 160);
  const photo = await world.bob.upload({ chat }, PNG, { name: 'a.png', contentType: 'image/png' });
  await world.bob.send({ chat, body: 'Look', attachments: [{ ...photo, width: 192, height: 192 }] });
  const { 163: seq } = await world.sendNotes(chat, 161, 163);
  await caughtUp(phone, chat, seq);
  await phone.run(({ client }, id) => client.read(id), chat);
  await phone.run((bench) => {
    const { client } = bench;
    const gate = new Promise((resolve) => (bench.deliverFiles = resolve));
    const fileDataUrl = client.fileDataUrl.bind(client);
    client.fileDataUrl = (...args) => gate.then(() => fileDataUrl(...args));
  });
  await show(phone, { chat }, message('Note 163'));
  const numbers = numbersOn(phone).filter(Boolean);
  assert.deepEqual(
    numbers,
    [...numbers].sort((a, b) => a - b),
  );

  await assertStill(phone, async () => {
    await phone.run((bench) => bench.deliverFiles());
    await phone.see({ where: (view) => view.status === 'loaded' });
  });
  await assertStill(phone, async () => {
    world.bob.open(chat);
    await phone.until('bob is typing', () => (world.bob.typing(chat), phone.find('bob is typing…')));
  });

  const releaseHistory = await holdHistory(phone);
  await phone.scroll(-600);
  await assertStill(phone, async () => {
    await world.sendNotes(chat, 164, 166);
    await phone.see(button('Latest, 3 unread'));
  });
  await phone.scroll(-10000);
  await phone.see('Loading…');
  await assertStill(phone, releaseHistory);

  await assertStill(phone, async () => {
    await phone.setOnline(false);
    await phone.see(/^No connection/);
  });
  await phone.advance(2000); // an attempt to reconnect fails, with the system's own words
  await phone.until('the device has no older messages', async () => {
    await phone.scroll(-10000);
    await phone.settle();
    return phone.find('Older messages will load when you’re back online.');
  });
  assert.ok(phone.find(/^No connection/));
  await assertStill(phone, async () => {
    const height = phone.scroller().maxOffset;
    await phone.setOnline(true);
    await phone.gone({ role: 'status' });
    await phone.until('the older page has arrived', () => phone.scroller().maxOffset > height);
  });

  await phone.tap(LATEST);
  await phone.see(message('Note 166'));
  await phone.gone(LATEST);
});

async function longChat(t, user, count) {
  const phone = await world.phoneOf(t, user);
  const { chat, seq } = await world.bob.send({ to: user, body: 'First' });
  await caughtUp(phone, chat, seq);
  // The first page gets the further messages, which is cheaper than sending them and scrolling through them.
  await phone.run(
    ({ client }, id, length) => {
      const history = client.history.bind(client);
      client.history = async (...args) => {
        const page = await history(...args);
        const last = page.messages.at(-1);
        const copy = (_, i) => ({ ...last, seq: i - length, sender: i % 3 ? 'bob' : 'eve', body: `Old ${i}` });
        return { ...page, messages: [...Array.from({ length }, copy), ...page.messages] };
      };
      return client.read(id);
    },
    chat,
    count,
  );
  await show(phone, { chat }, message('First'));
  return { phone, chat };
}

test('a long list drops old messages at its end, but not while the user reads further up', async (t) => {
  const { phone, chat } = await longChat(t, 'ivy', 2495);
  const isLong = () => phone.scroller().maxOffset > 2000 * 30;
  await phone.scroll(-600);
  await assertStill(phone, async () => {
    await world.sendNotes(chat, 1, 10);
    await phone.see(button('Latest, 10 unread'));
  });
  assert.ok(isLong());
  await phone.tap(LATEST);
  await phone.until('the old messages are dropped', () => !isLong());
  await phone.settle();
  assert.ok(phone.find(message('Note 10')) && phone.scroller().isAtEnd);
  await world.sendNotes(chat, 11, 14);
  await phone.see(message('Note 14'));
});

test('with 2,000 messages loaded, a message renders one row, a receipt its own, and a key press none', async (t) => {
  const { phone, chat } = await longChat(t, 'cat', 2000);
  assert.ok(phone.scroller().maxOffset > 2000 * 30);

  /** Returns how often rows and messages render during an action. */
  async function count(action) {
    const renders = phone.countRenders();
    await action();
    await phone.advance(1000);
    await phone.settle();
    return { rows: renders.Row ?? 0, messages: renders.Message ?? 0 };
  }
  const receive = async () => {
    await world.bob.send({ chat, body: 'Second' });
    await phone.see(message('Second'));
  };
  assert.deepEqual(await count(receive), { rows: 1, messages: 1 });
  assert.deepEqual(await count(() => phone.type(INPUT, 'Mine')), { rows: 0, messages: 0 });

  const release = phone.holdNetwork();
  const send = async () => {
    await phone.tap(button('Send'));
    await phone.see({ label: /^You: Mine, .*sending$/ });
  };
  assert.deepEqual(await count(send), { rows: 1, messages: 1 });
  const view = phone.find(message('Mine'));
  const confirmed = await count(async () => {
    release();
    await phone.see({ label: /^You: Mine, .*delivered$/ });
  });
  assert.ok(confirmed.rows <= 3, 'the row renders as sent, as stored and as delivered');
  assert.ok(phone.find(message('Mine')) === view, 'the row is not mounted again');

  const read = async (text) => {
    await world.bob.read(chat);
    await phone.see({ label: new RegExp(`^You: ${text}, .*read$`) });
  };
  assert.deepEqual(await count(() => read('Mine')), { rows: 1, messages: 1 });
  await phone.run(({ client }, id) => client.send({ chat: id, body: 'More' }), chat);
  await phone.see({ label: /^You: More, .*delivered$/ });
  await phone.settle();
  assert.deepEqual(await count(() => read('More')), { rows: 1, messages: 1 });
  assert.ok(phone.scroller().isAtEnd);
});

test('a chat opens at its first unread message after the user has answered without reading', async (t) => {
  const { phone, chat } = await groupWith(t, 'backlog', 1200, { isRead: false });
  await phone.run(({ client }, id) => client.send({ chat: id, body: 'I am back' }), chat);
  await caughtUp(phone, chat, (await world.sendNotes(chat, 1201, 1260))[1260]);
  await show(phone, { chat, isFocused: false }, 'New messages');
  assert.ok(phone.find('New messages').box.y < phone.find(message('Note 1201')).box.y);
  assert.ok(phone.find('New messages').box.y < 200);
});

test('a chat opens at its first unread message, and marks only what the user sees as read', async (t) => {
  const { phone, chat, seqs } = await groupWith(t, 'dan', 120, { isRead: false });
  await phone.run(({ client }, ...args) => client.read(...args), chat, seqs[40]);
  const readSeq = async () => {
    await phone.advance(1000);
    await phone.settle();
    return (await chatOn(phone, chat)).readSeq;
  };

  await show(phone, { chat, isFocused: false }, 'New messages');
  assert.ok(phone.find('New messages').box.y < phone.find(message('Note 41')).box.y);
  assert.ok(phone.find('New messages').box.y < 200);
  assert.equal(await readSeq(), seqs[40]);
  await assertStill(phone, async () => {
    await phone.setProps({ isFocused: true });
    await phone.until('something is read', async () => (await readSeq()) > seqs[40]);
  });
  assert.ok(phone.find('New messages'));
  assert.ok((await readSeq()) <= seqs[numbersOn(phone).at(-1)]);

  // The last page does not pull the reader to the end.
  await phone.until('the last page but one has loaded', async () => {
    await phone.scroll(300);
    return numbersOn(phone).at(-1) > 62;
  });
  await phone.settle();
  const releaseHistory = await holdHistory(phone);
  await phone.scroll(10000);
  await phone.see('Loading…');
  await assertStill(phone, releaseHistory);
  await phone.tap(LATEST);
  await phone.until('everything is read', async () => (await readSeq()) === seqs[120]);

  let number = 120;
  async function assertUnreadWhile(leave, comeBack) {
    const before = await readSeq();
    await leave();
    const { seq } = await world.bob.send({ chat, body: `Note ${++number}` });
    await caughtUp(phone, chat, seq);
    await phone.settle();
    assert.equal(await readSeq(), before);
    await comeBack();
    await phone.until('the message is read', async () => (await readSeq()) === seq);
  }
  await assertUnreadWhile(
    () => phone.scroll(-400),
    () => phone.tap(LATEST),
  );
  await assertUnreadWhile(
    () => phone.setAppState('inactive'),
    () => phone.setAppState('active'),
  );
  await assertUnreadWhile(
    async () => {
      await phone.longPress(message(`Note ${number}`));
      await phone.tap('Reply in thread');
      await phone.see('No replies yet');
    },
    () => phone.tap('Back'),
  );
  assert.deepEqual(phone.announcements, ['bob: Note 121']);

  // The user comes back to more messages than fit on the screen.
  await phone.setProps({ isFocused: false });
  const missed = await world.sendNotes(chat, 201, 240);
  await phone.see(message('Note 240'));
  await show(phone, { isFocused: true }, message('Note 201'));
  assert.ok(phone.find('New messages'));
  assert.ok((await readSeq()) < missed[230]);
});

test('a list that opens past unread messages leaves them unread, and leads back to them', async (t) => {
  const { phone, chat, seqs } = await groupWith(t, 'kim', 120, { isRead: false });
  const readSeq = async () => {
    await phone.advance(1000);
    await phone.settle();
    return (await chatOn(phone, chat)).readSeq;
  };
  async function assertReadsFirstScreen(first) {
    await phone.see('New messages');
    await phone.until('something is read', async () => (await readSeq()) >= seqs[first]);
    assert.ok(numbersOn(phone).includes(first) && (await readSeq()) <= seqs[numbersOn(phone).at(-1)]);
  }

  // Offline, the device has only the newest messages.
  await phone.run(({ client }, id) => client.history(id, { limit: 20 }), chat);
  await phone.setOnline(false);
  await phone.until('the client is offline', () => phone.run(({ client }) => !client.connection.live));
  await show(phone, { chat }, MESSAGE);
  await phone.scroll(10000);
  assert.equal(await readSeq(), 0);
  await phone.setOnline(true);
  await assertReadsFirstScreen(1);

  // The user leaves at once after scrolling.
  await phone.scroll(600);
  await phone.settle();
  const lastShown = numbersOn(phone).at(-1);
  await show(phone, { around: seqs[120] }, message('Note 120'));
  const reached = await readSeq();
  assert.ok(reached >= seqs[lastShown - 1] && reached <= seqs[lastShown]);
  await phone.tap(button(/^New messages, \d+ unread/));
  await assertReadsFirstScreen(reached - seqs[1] + 2);
  await phone.tap(LATEST);
  await phone.until('everything is read', async () => (await readSeq()) === seqs[120]);
  assert.deepEqual(
    phone.announcements.filter((text) => text.includes('Note')),
    [],
  );
});

test('a stream that began before the chat opened is announced once, at its end', async (t) => {
  const { phone, chat } = await groupWith(t, 'lea', 2);
  const pieces = startStream(world.bob, { chat });
  pieces.write('Once');
  await phone.until('the stream is open', async () => (await chatOn(phone, chat)).last.stream);
  await show(phone, { chat }, message('Once'));
  pieces.end(' upon');
  await pieces.result;
  await world.bob.react(chat, world.bob.chat(chat).last.seq, '👍');
  await world.bob.send({ chat, body: 'Done' });
  await phone.see(message('Done'));
  assert.deepEqual(phone.announcements, ['bob: Once upon', 'bob: Done']);
});

test('without threads, a reply in a thread arrives as a silent message, and is announced', async (t) => {
  const { phone, chat, seqs } = await groupWith(t, 'mia', 1, { client: {} });
  await show(phone, { chat }, message('Note 1'));
  await world.bob.replyInThread({ chat, thread: seqs[1], body: 'Aside' });
  await phone.see(message('Aside'));
  assert.equal((await chatOn(phone, chat)).last.silent, true);
  assert.deepEqual(phone.announcements, ['bob: Aside']);
});

test('a quote leads to its message, loaded or not, and `around` opens there', async (t) => {
  const { phone, chat, seqs } = await groupWith(t, 'eve', 150);
  await world.bob.send({ chat, body: 'Far', replyTo: seqs[10] });
  const { seq } = await world.bob.send({ chat, body: 'Near', replyTo: seqs[120] });
  await caughtUp(phone, chat, seq);
  const isHighlighted = (text) => phone.find({ testID: 'parley-highlight' })?.parent.text.includes(`${text}\n`);
  await show(phone, { chat }, message('Near'));
  for (const text of ['Note 120', 'Note 10']) {
    await phone.tap(button(`Reply to bob: ${text}`));
    await phone.until(`${text} is highlighted`, () => isHighlighted(text));
    await phone.settle();
    await phone.type(INPUT, `After ${text}`);
    await phone.tap(button('Send'));
    await phone.see(message(`After ${text}`));
    await phone.settle();
  }
  await phone.setProps({ around: seqs[70] });
  await phone.until('Note 70 is highlighted', () => isHighlighted('Note 70'));
  await phone.advance(2000);
  await phone.gone({ testID: 'parley-highlight' });

  // Offline, a place that the device lacks does not keep the user waiting.
  const other = await world.phoneOf(t, 'eve');
  await other.run(({ client }, id) => client.read(id), chat);
  await show(other, { chat }, message('Far'));
  await other.setOnline(false);
  await other.see({ role: 'status' });
  await other.tap(button('Reply to bob: Note 10'));
  await other.advance(2000);
  await other.see('Older messages will load when you’re back online.');
  await other.setProps({ around: seqs[10] });
  await other.settle();
  await other.see(MESSAGE);
});

test('changed metadata, themes, parts and languages show while the rows are mounted', async (t) => {
  const { phone, chat } = await groupWith(t, 'fay', 2);
  const { seq } = await world.bob.send({ chat, body: 'Order', metadata: { order: 'placed' } });
  await show(phone, { chat }, message('Order'));
  await show(phone, { hasOrders: true }, 'Order placed');
  await world.bob.editMetadata(chat, seq, { order: 'shipped' });
  await phone.see('Order shipped');
  await show(phone, { hasStars: true }, '★');
  assert.equal(phone.findAll('★').length, 3);
  await phone.setProps({ theme: { bubble: '#ffeedd' } });
  await phone.until('the bubbles have the color', () => {
    return phone.findAll({ where: ({ props }) => props.backgroundColor >>> 0 === 0xffffeedd }).length === 3;
  });
  await show(phone, { language: 'de' }, 'Heute');
  await phone.setProps({ language: 'en', without: ['events'] });
  await phone.see('Today');
  await phone.gone(/created/);
  await phone.run(() => {
    const tomorrow = new Date().setHours(36);
    Date.now = () => tomorrow;
  });
  await phone.setAppState('inactive');
  await phone.see('Yesterday');
});

test('a cold start clears the mark "unread", and another client has its own read position', async (t) => {
  const { phone: first, chat } = await groupWith(t, 'gus', 2);
  await first.run(({ client }, id) => client.markUnread(id), chat);
  const phone = await first.restart({ props: { chat } });
  await phone.see(message('Note 2'));
  await phone.until('the mark is cleared', async () => !(await chatOn(phone, chat)).markedUnread);

  await world.bob.addMembers(chat, ['hal']);
  const { seq } = await world.bob.send({ chat, body: 'Both' });
  await phone.until('gus has read it', async () => (await chatOn(phone, chat)).readSeq === seq);
  await phone.run((bench, login) => bench.logIn(login), loginOf({ server: world.server, user: 'hal' }));
  await caughtUp(phone, chat, seq);
  await show(phone, {}, 'New messages');
  await phone.until('hal has read it', async () => (await chatOn(phone, chat)).readSeq === seq);
});

test('a leap to the top just after a page has loaded shows that page, and the next one moves nothing', async (t) => {
  const { phone, chat } = await groupWith(t, 'joe', 160);
  await show(phone, { chat }, message('Note 160'));
  const releaseFirst = await holdHistory(phone);
  await phone.scroll(-10000);
  await phone.see('Loading…');
  await phone.settle();
  await releaseFirst();
  const releaseSecond = await holdHistory(phone);
  phone.scroller().scrollTo(0);
  await phone.see('Loading…');
  await assertStill(phone, releaseSecond);
});
