// Unsent texts and files arrive in the order in which the user sent them, and can be seen and taken back meanwhile.
// `SEEDS=50` runs more random sequences, from `FIRST_SEED` on, and `SEED=N` replays one.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { limitQuota } from '../lib/quota.mjs';
import { findings } from './axe.mjs';
import {
  base,
  browser,
  bubble,
  caller,
  choose,
  confirm,
  confirmed,
  enterPerson,
  login,
  openChat,
  pick,
  restart,
  say,
  stopServer,
  token,
  until,
  warnsBeforeUnload,
} from './lib.mjs';

const { SEED, FIRST_SEED = 1, SEEDS = 2 } = process.env;
const STEPS = 30;
const ORDERED_BYTES = 10000000;

let isDown = false;
async function setOnline(isOnline, page) {
  if (isDown === isOnline) await (isOnline ? restart() : stopServer());
  isDown = !isOnline;
  await page?.evaluate(() => dispatchEvent(new Event('online'))); // ends the backoff
  await page?.locator(isOnline ? '#state:not(.off)' : '#state.off').waitFor();
}
afterEach(() => setOnline(true));

/** Gives a new user a chat. `received()` returns the texts that the user has sent to it. */
async function newChat(user) {
  const peer = caller(`${user}-peer`, 'Peer');
  const { chat } = await peer('send', { to: user, body: 'Hello' });
  async function received() {
    const { messages } = await peer('history', { chat, limit: 100 });
    return messages.filter(({ sender }) => sender === user).map(({ body }) => body);
  }
  async function receives(wanted) {
    await until('all have arrived', async () => (await received()).length >= wanted.length);
    assert.deepEqual(await received(), wanted);
  }
  return { chat, peer, received, receives };
}

/** Opens that chat in an app that also starts while the server is down. */
async function begin(t, user) {
  const chat = await newChat(user);
  let quota;
  const options = { serviceWorkers: 'allow', bypassCSP: true, reducedMotion: 'reduce' }; // spinners cost much CPU time
  const { page, context } = await login(user, user, options, async (page) => {
    quota = await limitQuota(await page.context().newPage(), base, 3 * ORDERED_BYTES);
    await page.bringToFront();
  });
  t.after(() => context.close());
  await openChat(page, 'Peer');
  await bubble(page, 'Hello').waitFor();
  await until('the worker controls the page', () => page.evaluate(() => navigator.serviceWorker.controller !== null));
  await page.evaluate(async () => (await caches.open('test')).add('/app/model.js')); // only tests load it
  return { ...chat, page, context, quota };
}

async function sendText(page, text) {
  await say(page, text);
  await bubble(page, text).waitFor();
}
async function sendFile(page, text, size = 100) {
  await page.locator('#file').evaluate((input, size) => {
    const chosen = new DataTransfer();
    chosen.items.add(new File([new Uint8Array(size)], 'plan.pdf', { type: 'application/pdf' }));
    input.files = chosen.files;
    input.dispatchEvent(new Event('change'));
  }, size);
  await page.locator('#chosen li').waitFor();
  await sendText(page, text);
}
const isStored = (page) => until('all is stored', async () => !(await warnsBeforeUnload(page)));
async function reload(page) {
  await page.reload();
  await page.locator('#text').waitFor();
}
async function secondTab(page) {
  const other = await page.context().newPage();
  other.problems = page.problems;
  other.on('pageerror', (error) => page.problems.push(String(error)));
  await other.goto(page.url());
  await other.locator('#text').waitFor();
  return other;
}
const storedKeys = (page) =>
  page.evaluate(() => Object.keys(localStorage).filter((key) => /^(parley first|refused|in doubt) /.test(key)));
const press = (page, text, name) => bubble(page, text).getByRole('button', { name }).click();
const hasText = (page, text, box = '#text') =>
  until(`the composer has "${text}"`, async () => (await page.inputValue(box)) === text);

/** Gives a user a page on which `embed()` shows a new <parley-chat>, as after a navigation. */
async function site(t, user) {
  const page = await browser.newPage({ bypassCSP: true });
  t.after(() => page.close());
  async function embed(attributes, { created, isOnline = true } = {}) {
    await page.goto('about:blank');
    await setOnline(true);
    await page.goto(`${base}/lit/LICENSE.txt`);
    // Another user's element loads the scripts while the server is up.
    await page.evaluate(
      async (token) => {
        await import('/ui/index.js');
        document.body.replaceChildren(Object.assign(document.createElement('parley-chat-list'), { token }));
      },
      token(`${user}-peer`),
    );
    await page.locator('.chats .preview').first().waitFor();
    await setOnline(isOnline);
    await page.evaluate(
      ([token, attributes, created]) => {
        const element = Object.assign(document.createElement('parley-chat'), { token });
        for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
        window.offered = [];
        if (created) element.createChat = async ({ body }) => window.offered.push(body) && created;
        document.body.replaceChildren(element);
      },
      [token(user), attributes, created],
    );
    await page.locator('#attach').waitFor();
  }
  return { page, embed };
}

// ---- random sequences ----

/** Returns a function that draws a whole number below its argument. */
function randomOf(seed) {
  let state = Math.imul(seed, 2654435761) >>> 0;
  return (n) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * n);
  };
}

/** Waits until a reload of any tab would lose nothing, except for the files of these messages. */
const isStoredExcept = (tabs, bodies) =>
  until('the unsent messages are stored', async () => {
    const read = async () => {
      const { items, kept } = (await import('/app/model.js')).model.unsent;
      const keys = Object.keys(localStorage).filter((key) => key.startsWith('parley first '));
      return { unsent: [...items, ...keys.map((key) => JSON.parse(localStorage[key]))], kept: [...kept] };
    };
    const states = await Promise.all(tabs.map((tab) => tab.evaluate(read)));
    const kept = states.flatMap((state) => state.kept);
    const isSafe = ({ id, fields }) => kept.includes(id) || bodies.includes(fields.body);
    return states.every(({ unsent }) => unsent.every(isSafe));
  });

for (const seed of SEED ? [Number(SEED)] : Array.from({ length: Number(SEEDS) }, (_, i) => Number(FIRST_SEED) + i)) {
  test(`texts and files keep their order across tabs, reloads, outages and a full quota (seed ${seed})`, async (t) => {
    const { page: first, quota, received } = await begin(t, `random-${seed}`);
    let page = first; // the tab that the user writes in
    const others = [];
    const random = randomOf(seed);
    const typed = [];
    const unstored = []; // the messages with files for which the browser had no room
    const sizes = [300000, 1];
    let isFull = false;
    const next = () => typed[typed.push(`<${typed.length + 1}>`) - 1];
    const steps = {
      text: () => sendText(page, next()),
      async file() {
        await sendFile(page, next(), sizes.shift() ?? 1 + random(300000));
        if (isFull) unstored.push(typed.at(-1));
      },
      async reload() {
        await isStoredExcept([page, ...others], unstored);
        await reload(page);
      },
      async switchTab() {
        await isStoredExcept([page, ...others], unstored);
        const isNew = others.length === 0 || (others.length === 1 && random(2));
        const tab = isNew ? await secondTab(page) : others.shift();
        others.push(page);
        page = tab;
      },
      async closeTab() {
        const closing = page;
        await steps.switchTab();
        others.pop();
        await closing.close();
      },
      // The remaining tab is older than the messages, so it has not found them at its start.
      async abandonedUpload() {
        if (others.length === 0) await steps.switchTab();
        await setOnline(false, page);
        for (const name of ['file', 'text', 'closeTab', 'text']) await steps[name]();
      },
      network: () => setOnline(isDown, random(2) ? page : undefined),
      async quota() {
        await isStoredExcept([page, ...others], unstored);
        isFull = !isFull;
        await (isFull ? quota.fill() : quota.free());
      },
      // The quota has room for this file, so it must arrive. It has no room for many of them.
      async interruptedUpload() {
        if (isFull) await steps.quota();
        await setOnline(true, page);
        await sendFile(page, next(), ORDERED_BYTES);
        await setOnline(false);
        await steps.text();
      },
    };
    const weighted = ['text', 'text', 'text', 'text', 'file', 'file', 'file', 'reload', 'reload', 'network', 'quota'];
    weighted.push('switchTab', 'switchTab', 'closeTab');
    const names = ['network', ...Array.from({ length: STEPS }, () => weighted[random(weighted.length)])];
    names.splice(STEPS / 2 + random(STEPS / 3), 0, 'interruptedUpload');
    names.splice(1 + random(STEPS), 0, 'abandonedUpload');
    t.diagnostic(names.join(' '));
    for (const name of names) await steps[name]();

    await setOnline(true, page);
    const lostIn = (tab) => tab.locator('.bubble.failed .body').allTextContents();
    const lost = async () => [...new Set((await Promise.all([page, ...others].map(lostIn))).flat())];
    await until(
      'each has arrived or failed',
      async () => (await received()).length + (await lost()).length >= typed.length,
    );
    const failed = await lost();
    assert.deepEqual(
      failed.filter((body) => !unstored.includes(body)),
      [],
    );
    assert.deepEqual(
      await received(),
      typed.filter((body) => !failed.includes(body)),
    );
    assert.deepEqual(page.problems, []);
  });
}

// ---- the order ----

test('later messages overtake a stored upload of over 10 MB, but not a smaller one in another tab', async (t) => {
  const { page, context, receives, received } = await begin(t, 'ann');
  await context.addInitScript(() => {
    const { send } = XMLHttpRequest.prototype;
    XMLHttpRequest.prototype.send = function (body) {
      if (body?.size <= 10000000 || !body?.size) send.call(this, body);
    };
  });
  await setOnline(false, page);
  await sendFile(page, 'large', ORDERED_BYTES + 1);
  await sendFile(page, 'small');
  await sendText(page, 'text');
  await isStored(page);
  await reload(page);
  await bubble(page, 'small').waitFor();
  const other = await context.newPage();
  await other.goto(page.url());
  await sendText(other, 'other tab');
  await setOnline(true, other);
  await receives(['small', 'text', 'other tab']);
  await press(page, 'large', 'Cancel');
  await until('nothing is left', async () => (await storedKeys(page)).length === 0);
  assert.equal((await received()).length, 3);
});

for (const hasLocks of [true, false]) {
  test(`a tab shows and sends what a closed tab has left, ${hasLocks ? 'with' : 'without'} Web Locks`, async (t) => {
    const { page, context, receives } = await begin(t, hasLocks ? 'uma' : 'val');
    if (!hasLocks) {
      await context.addInitScript(() => delete Navigator.prototype.locks); // as on plain HTTP
      await reload(page);
    }
    const other = await secondTab(page);
    await setOnline(false, other);
    await sendText(other, 'one');
    await sendFile(other, 'two');
    for (const text of ['regret', 'three']) await sendText(other, text);
    await isStored(other);
    await sendText(page, 'four');
    assert.equal(await bubble(page, 'two').count(), 0, 'only one tab uploads the file');
    await other.close();
    await bubble(page, 'two').waitFor();
    await press(page, 'regret', 'Discard');
    await setOnline(true, page);
    await receives(['one', 'two', 'three', 'four']);
    await until('nothing is left', async () => (await storedKeys(page)).length === 0);
    assert.deepEqual(page.problems, []);
  });
}

test('an upload that the client gives up during an outage keeps its place', async (t) => {
  const { page, receives } = await begin(t, 'bea');
  await setOnline(false, page);
  await page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    client.upload = async () => {
      delete client.upload;
      throw Object.assign(new Error('no response'), { name: 'offline' });
    };
  });
  await sendFile(page, 'file');
  await sendText(page, 'text');
  await setOnline(true, page);
  await receives(['file', 'text']);
});

test("another tab's upload keeps its place for as long as it makes progress", async (t) => {
  const { page, context, receives } = await begin(t, 'ida');
  await page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    client.upload = (_where, _file, { onProgress }) => new Promise(() => (window.onProgress = onProgress));
  });
  await sendFile(page, 'slow');
  await isStored(page);
  const other = await context.newPage();
  await other.goto(page.url());
  await other.locator('#state:not(.off)').waitFor();
  await other.evaluate(async () => {
    const { model } = await import('/app/model.js');
    const after = model.after.bind(model);
    window.polls = [];
    model.after = (ms, run) => (ms === 1000 ? window.polls.push(run) : after(ms, run));
  });
  await sendText(other, 'text');
  await until('the other tab polls', () => other.evaluate(() => window.polls.length > 0));
  const poll = (seconds) =>
    other.evaluate((seconds) => {
      for (let i = 0; i < seconds; i++) for (const run of window.polls.splice(0)) run();
      return window.polls.length > 0;
    }, seconds);
  const [key] = (await storedKeys(other)).filter((key) => key.startsWith('parley first'));
  const stored = () => other.evaluate((key) => localStorage[key], key);
  for (let round = 0; round < 2; round++) {
    const before = await stored();
    await until('the progress is stored', async () => {
      await page.evaluate(() => window.onProgress({ sent: 1 }));
      return (await stored()) !== before;
    });
    assert.equal(await poll(40), true);
  }
  await poll(40);
  await receives(['text']);
});

test('a first message with a file is sent by an element that names the chat', async (t) => {
  const { chat } = await newChat('jan');
  const { page, embed } = await site(t, 'jan');
  await embed({ peer: 'jan-friend', lazy: '' });
  const friend = caller('jan-friend', 'Friend');
  await friend('send', { to: 'jan-peer', body: 'I exist' });
  await setOnline(false);
  await sendFile(page, 'file');
  await sendText(page, 'text');
  await isStored(page);
  await embed({ chat });
  await until('nothing is left', async () => (await storedKeys(page)).length === 0);
  const { chat: direct } = await friend('send', { to: 'jan', body: 'Thanks' });
  const { messages } = await friend('history', { chat: direct, limit: 100 });
  assert.deepEqual(
    messages.flatMap(({ body }) => body ?? []),
    ['file', 'text', 'Thanks'],
  );
});

// ---- a full quota ----

const withModel = (page, run) => page.evaluate(`import('/app/model.js').then(({ model }) => (${run})(model))`);
const hasSavedQueued = (page, count) =>
  until('the queued texts are saved', async () => {
    const saved = await withModel(page, ({ client, unsent }) => client.pending.filter(({ id }) => unsent.kept.has(id)));
    return saved.length === count;
  });
/** Checks that the only waiting message cannot be taken back. */
async function cannotWithdraw(page, text) {
  await bubble(page, text).waitFor();
  await page.locator('#state.off').waitFor();
  assert.equal(await withModel(page, ({ unsent, pending }) => unsent.withdraw(pending[0].id)), false);
  assert.equal(await bubble(page, text).getByRole('button', { name: 'Discard' }).count(), 0);
}

test('under a full quota, a text that the server may have survives its tab, and cannot be withdrawn', async (t) => {
  const { page, quota, receives } = await begin(t, 'kim');
  const other = await secondTab(page);
  await quota.fill();
  await sendText(page, 'first');
  await confirmed(page);
  await until('it is online in memory', () =>
    withModel(page, ({ client: { connection } }) => connection.storageError && connection.live),
  );
  await page.evaluate(() => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (frame) {
      if (String(frame).includes('only in memory')) window.isLost = true;
      else send.call(this, frame);
    };
  });
  await sendText(page, 'only in memory');
  await hasSavedQueued(other, 1);
  await until('it is on its way', () => page.evaluate(() => window.isLost));
  await setOnline(false, page);
  await page.close();
  await until('the other tab leads', () =>
    withModel(other, ({ client }) => !client.pending.some(({ type }) => type === 'send')),
  );
  await reload(other);
  await cannotWithdraw(other, 'only in memory');
  await setOnline(true, other);
  await receives(['first', 'only in memory']);
  await until('nothing is left', async () => (await storedKeys(other)).length === 0);
});

test('under a full quota, the texts of two tabs keep their order when the leader closes', async (t) => {
  const { page, quota, receives } = await begin(t, 'quin');
  const other = await secondTab(page);
  await setOnline(false, page);
  await quota.fill();
  const texts = ['one', 'two', 'three', 'four', 'five'];
  for (const [i, text] of texts.entries()) {
    await sendText(i % 2 ? other : page, text);
    for (const tab of [page, other]) await hasSavedQueued(tab, i + 1);
  }
  await page.close();
  await until('the other tab leads', () =>
    withModel(other, ({ client }) => !client.pending.some(({ fields }) => fields.body === 'five')),
  );
  await sendText(other, 'six');
  await setOnline(true, other);
  await receives([...texts, 'six']);
  await until('nothing is left', async () => (await storedKeys(other)).length === 0);
});

test('a stored text that was delivered under a full quota cannot be withdrawn by the next page', async (t) => {
  const { page, quota, receives } = await begin(t, 'ray');
  await setOnline(false, page);
  await sendText(page, 'stored');
  await until('it is queued', () =>
    withModel(page, ({ client }) => client.pending.some(({ type }) => type === 'send')),
  );
  await quota.fill();
  await setOnline(true, page);
  await receives(['stored']);
  await confirmed(page);
  await setOnline(false, page);
  const address = page.url();
  await page.goto('about:blank');
  await quota.free();
  await page.goto(address);
  await cannotWithdraw(page, 'stored');
  await setOnline(true, page);
  await sendText(page, 'next');
  await receives(['stored', 'next']);
  await until('nothing is left', async () => (await storedKeys(page)).length === 0);
});

test('under a full quota, a queued text can be discarded or corrected, unless the storage keeps it', async (t) => {
  const { page, quota, receives } = await begin(t, 'sue');
  await setOnline(false, page);
  await sendText(page, 'stored');
  await bubble(page, 'stored').getByRole('button', { name: 'Discard' }).waitFor();
  await until('it is queued', () =>
    withModel(page, ({ client }) => client.pending.some(({ type }) => type === 'send')),
  );
  await quota.fill();
  for (const text of ['regret', 'second regret', 'frst']) await sendText(page, text);
  await hasSavedQueued(page, 4);
  await cannotWithdraw(page, 'stored');
  await press(page, 'regret', 'Discard');
  await page.press('#text', 'ArrowUp');
  await hasText(page, 'frst');
  for (const text of ['first', 'lst']) await sendText(page, text);
  await hasSavedQueued(page, 4);
  await reload(page);
  await press(page, 'second regret', 'Discard');
  await press(page, 'lst', 'Edit and resend');
  await hasText(page, 'lst');
  await sendText(page, 'last');
  await setOnline(true, page);
  await receives(['stored', 'first', 'last']);
});

test("under a full quota, a message that the page's own code cancels is not sent", async (t) => {
  const { page, chat, quota, receives } = await begin(t, 'ole');
  await setOnline(false, page);
  await quota.fill();
  await page.evaluate(async (chat) => {
    window.client = (await import('/app/model.js')).model.client;
    window.client.send({ chat, body: 'regret', clientMsgId: 'regret' }).catch(() => {});
  }, chat);
  await until('it is saved', async () => (await storedKeys(page)).length === 1);
  assert.equal(await page.evaluate(() => window.client.cancel('regret')), true);
  await sendText(page, 'text');
  await setOnline(true, page);
  await receives(['text']);
});

// ---- other pages ----

test('after a navigation, a stalled first message keeps its place, unless its file is large', async (t) => {
  await newChat('pia');
  const { page, embed } = await site(t, 'pia');
  const attributes = { peer: 'pia-friend', lazy: '' };
  await page.route('**/v1/media/**', () => {});
  await page.clock.install();
  await embed(attributes);
  await sendFile(page, 'small');
  await sendText(page, 'text');
  await sendFile(page, 'large', ORDERED_BYTES + 1);
  await isStored(page);
  await embed(attributes);
  const passable = () =>
    page.evaluate(() =>
      Object.entries(localStorage)
        .filter(([key]) => key.startsWith('parley first'))
        .flatMap(([, text]) => (JSON.parse(text).isPassable ? JSON.parse(text).fields.body : [])),
    );
  await until('other tabs may overtake the large file', async () => (await passable()).join() === 'large');
  await bubble(page, 'text').waitFor();
  for (let second = 0; second < 70; second++) await page.clock.runFor(1000);
  const { chats = [] } = await caller('pia-friend', 'Friend')('chats', {});
  assert.deepEqual(
    chats.flatMap(({ last }) => last?.body ?? []),
    [],
  );
});

/** Writes five unsent messages as an earlier release has stored them. `orders` has the fields that order each one. */
async function assertSendsOldMessages(t, user, orders) {
  const { page, chat, receives } = await begin(t, user);
  await setOnline(false, page);
  const store = async ({ user, chat, orders }) => {
    const { model } = await import('/app/model.js');
    const resultOf = (request) => new Promise((done) => (request.onsuccess = () => done(request.result)));
    const opening = indexedDB.open('parley first');
    opening.onupgradeneeded = () => opening.result.createObjectStore('parley first');
    const db = await resultOf(opening);
    for (const n of [4, 1, 2, 3, 5]) {
      const id = model.newMessageId();
      const message = { id, fields: { chat, body: `old ${n}` }, ...orders[n - 1] };
      const error = n === 5 ? { name: 'denied', message: 'denied', code: 1 } : undefined;
      if (n === 2 || n > 3) {
        localStorage[`refused ${user} ${id}`] = JSON.stringify({ ...message, type: 'send', isPrivate: false, error });
        continue;
      }
      const key = `parley first ${user} uploads\n${id}`;
      const file = new File(['plan'], 'plan.pdf', { type: 'application/pdf' });
      const files = [
        { file, name: file.name, size: file.size, type: file.type, picture: null, address: '', isOriginal: false },
      ];
      localStorage[key] = JSON.stringify({ ...message, hasFiles: true });
      await resultOf(db.transaction('parley first', 'readwrite').objectStore('parley first').put(files, key));
    }
    await resultOf(db.transaction('parley first').objectStore('parley first').count()); // follows the commits
  };
  await page.evaluate(store, { user, chat, orders });
  await reload(page);
  await sendText(page, 'new');
  await setOnline(true, page);
  await receives(['old 1', 'old 2', 'old 3', 'old 4', 'new']);
  assert.deepEqual(await page.locator('.bubble.failed .body').allTextContents(), ['old 5']);
}
const recentTimes = () => [1, 2, 3, 4, 5].map((n) => Date.now() - 60000 + 1000 * n);

test('the unsent messages that release 1.5.0 has stored are sent in their order', (t) => {
  const orders = recentTimes().map((atMs) => ({ atMs }));
  return assertSendsOldMessages(t, 'cat', orders);
});

test('the unsent messages that release 2.0.0 has stored are sent by their positions, not their times', (t) => {
  const orders = recentTimes().map((position, i, times) => ({ position, atMs: times.at(-1 - i) }));
  return assertSendsOldMessages(t, 'cleo', orders);
});

test('elements keep the order after a navigation, and their chat list shows the waiting upload', async (t) => {
  const { chat, receives } = await newChat('dan');
  const page = await browser.newPage({ bypassCSP: true });
  t.after(() => page.close());
  async function embed(...tags) {
    await page.goto(`${base}/lit/LICENSE.txt`);
    await page.evaluate(
      async ([token, chat, tags]) => {
        await import('/ui/index.js');
        document.body.replaceChildren(
          ...tags.map((tag) => Object.assign(document.createElement(tag), { token, chat })),
        );
      },
      [token('dan'), chat, tags],
    );
    await page.locator('.chats .preview').waitFor();
  }
  await embed('parley-chat-list', 'parley-chat');
  await page.locator('#attach').waitFor();
  await setOnline(false);
  await sendFile(page, 'one');
  await page.locator('.chats .preview', { hasText: 'one' }).waitFor();
  await sendText(page, 'two');
  await sendFile(page, 'three');
  await sendText(page, 'four');
  await isStored(page);
  await page.goto('about:blank');
  await setOnline(true);
  await embed('parley-chat-list');
  await receives(['one', 'two', 'three', 'four']);
});

test('a chat list sends what a closed tab has left, and leaves a failed upload to the next chat', async (t) => {
  const { chat, receives } = await newChat('dora');
  const context = await browser.newContext({ bypassCSP: true });
  t.after(() => context.close());
  async function openTab(tag) {
    const page = await context.newPage();
    await page.goto(`${base}/lit/LICENSE.txt`);
    await page.evaluate(
      async ([token, chat, tag]) => {
        await import('/ui/index.js');
        document.body.replaceChildren(Object.assign(document.createElement(tag), { token, chat }));
      },
      [token('dora'), chat, tag],
    );
    await page.locator('#attach, .chats .preview').waitFor();
    return page;
  }
  const list = await openTab('parley-chat-list');
  await list.locator('parley-chat-list').evaluate(({ client }) => {
    const upload = client.upload.bind(client);
    const denied = Object.assign(new Error('denied'), { name: 'denied' });
    client.upload = (where, file, options) => (file.size === 1 ? Promise.reject(denied) : upload(where, file, options));
  });
  const page = await openTab('parley-chat');
  await page.locator('parley-chat').evaluate(({ client }) => void (client.upload = () => new Promise(() => {})));
  await sendFile(page, 'failed', 1);
  await sendFile(page, 'file');
  await sendText(page, 'text');
  await isStored(page);
  await page.close();
  await receives(['file', 'text']);
  await openTab('parley-chat');
  await receives(['file', 'text', 'failed']);
  await until('nothing is left', async () => (await storedKeys(list)).length === 0);
});

// ---- waiting messages ----

test('an unsent forward, first message and group are listed with their content, also after a reload', async (t) => {
  const { page, receives } = await begin(t, 'wyn');
  const friend = caller('wyn-friend', 'Friend');
  await friend('send', { to: 'wyn-peer', body: 'I exist' });
  const row = (text) => page.locator('.chats button', { hasText: text });
  await setOnline(false, page);
  await choose(page, 'Hello', 'Forward…', 'Peer');
  await confirm(page);
  for (const name of ['Hikers', 'Regret']) {
    await page.click('#new-menu');
    await pick(page, 'New group');
    await page.fill('#pick-name', name);
    await page.click('#pick-create');
    await row(name).waitFor();
  }
  await row('Regret').click();
  await confirm(page);
  await row('Regret').waitFor({ state: 'detached' });
  await enterPerson(page, 'wyn-friend');
  await confirm(page);
  await sendText(page, 'first words');
  await sendFile(page, 'first file');
  await isStored(page);
  await row('You: Hello').click();
  await reload(page);

  await page.locator('.bubble.mine', { hasText: /Forwarded from Peer\s*Hello/ }).waitFor();
  await row('Hikers').waitFor();
  await row('You: first file').click();
  for (const text of ['first words', 'first file']) await bubble(page, text).waitFor();
  assert.deepEqual(await findings(page), []);
  await setOnline(true, page);
  await receives(['Hello']);
  await until('the friend has both', async () => (await friend('chats', {})).chats[0].last.body === 'first file');
  await until('each chat has one row', async () => {
    const ids = await page.locator('.chats button').evaluateAll((rows) => rows.map(({ dataset }) => dataset.chat));
    return ids.length === 3 && !ids.join().includes(' ');
  });
  assert.deepEqual(page.problems, []);
});

test("an element's list opens the chat of an unsent first message", async (t) => {
  const { chat } = await newChat('xan');
  const { page, embed } = await site(t, 'xan');
  await embed({ id: 'chat', chat });
  await setOnline(false);
  await page.evaluate((token) => {
    const list = Object.assign(document.createElement('parley-chat-list'), { token });
    list.setAttribute('for', 'chat');
    document.body.prepend(list);
    document.querySelector('parley-chat').client.send({ to: 'xan-friend', body: 'first words' });
  }, token('xan'));
  await page.locator('.chats button', { hasText: 'You: first words' }).click();
  await bubble(page, 'first words').waitFor();
  await page.locator('.chats button', { hasText: 'Hello' }).click();
  await page.getByRole('heading', { name: 'Peer' }).waitFor();
  await setOnline(true); // a page around the first unread message is not available offline
  await bubble(page, 'Hello').waitFor();
});

test('a waiting text can be discarded or corrected, and the Up key takes the last one', async (t) => {
  const { page, receives } = await begin(t, 'eve');
  await sendText(page, 'delivered');
  await bubble(page, 'delivered').and(page.locator('[data-seq]')).waitFor();
  await setOnline(false, page);
  for (const text of ['regret', 'queud']) await sendText(page, text);
  await press(page, 'regret', 'Discard');
  await page.press('#text', 'ArrowUp');
  await hasText(page, 'queud');
  await sendText(page, 'queued');
  await sendFile(page, 'file');
  for (const text of ['second regret', 'behnd', 'lst']) await sendText(page, text);
  assert.deepEqual(await findings(page), []);
  await isStored(page);
  await reload(page);
  await press(page, 'second regret', 'Discard');
  await page.press('#text', 'ArrowUp');
  await hasText(page, 'lst');
  await page.fill('#text', '');
  await press(page, 'behnd', 'Edit and resend');
  await hasText(page, 'behnd');
  await sendText(page, 'behind');
  await isStored(page);
  await reload(page);
  await setOnline(true, page);
  await receives(['delivered', 'queued', 'file', 'behind']);
  await until('nothing is left', async () => (await storedKeys(page)).length === 0);
  assert.deepEqual(page.problems, []);
});

test('first messages that are discarded after a reload offline are not sent by the next page', async (t) => {
  const { chat, receives } = await newChat('lea');
  const { page, embed } = await site(t, 'lea');
  const attributes = { 'chat-key': 'support' };
  await embed(attributes, { created: chat });
  await page.evaluate(() => (document.querySelector('parley-chat').client.upload = () => new Promise(() => {})));
  await sendFile(page, 'file');
  await sendText(page, 'regret');
  await until('the text is stored twice', async () => (await storedKeys(page)).length === 3);
  await isStored(page);
  await embed(attributes, { created: chat, isOnline: false });
  await press(page, 'regret', 'Discard');
  await until('only the file is left', async () => (await storedKeys(page)).length === 1);
  await embed(attributes, { created: chat });
  await until('nothing is left', async () => (await storedKeys(page)).length === 0);
  await receives(['file']);
});

test('an upload that is cancelled during a long outage is not left for the next page', async (t) => {
  await newChat('max');
  const { page, embed } = await site(t, 'max');
  await embed({ peer: 'max-friend', lazy: '' });
  await setOnline(false);
  await page.evaluate(async () => {
    const { client } = document.querySelector('parley-chat');
    if (client.connection.live) await new Promise((done) => client.on('connection', done));
    client.upload = () => Promise.reject(Object.assign(new Error('no response'), { name: 'offline' }));
  });
  await sendFile(page, 'file');
  await isStored(page);
  await press(page, 'file', 'Cancel');
  await until('nothing is left', async () => (await storedKeys(page)).length === 0);
});

test('offline, a message to a chat that does not exist yet can be discarded or corrected', async (t) => {
  const { chat, peer, receives } = await newChat('ned');
  const { page, embed } = await site(t, 'ned');
  const attributes = { 'chat-key': 'support' };
  await embed(attributes, { created: chat });
  await embed(attributes, { created: chat, isOnline: false });
  await sendText(page, 'regret');
  await sendFile(page, 'fle');
  await isStored(page);
  await page.press('#text', 'ArrowUp');
  await hasText(page, 'fle');
  await sendText(page, 'file');
  await press(page, 'regret', 'Discard');
  await until('only the file is left', async () => (await storedKeys(page)).length === 1);
  await setOnline(true);
  await page.evaluate(() => dispatchEvent(new Event('online')));
  await receives(['file']);
  const { messages } = await peer('history', { chat });
  assert.equal(messages.find(({ body }) => body === 'file').attachments[0].name, 'plan.pdf');
  assert.deepEqual(await page.evaluate(() => window.offered), ['file']);
});

test('in a thread, the Up key takes the waiting reply, and a text that the server may have stays', async (t) => {
  const { page } = await begin(t, 'fay');
  await page.evaluate(async () => (await import('/app/model.js')).model.openThread(1, 0));
  await page.fill('#thread-text', 'reply');
  await setOnline(false, page);
  await page.press('#thread-text', 'Enter');
  await bubble(page, 'reply').getByRole('button', { name: 'Discard' }).waitFor();
  await page.press('#thread-text', 'ArrowUp');
  await hasText(page, 'reply', '#thread-text');
  await bubble(page, 'reply').waitFor({ state: 'detached' });

  await sendText(page, 'in doubt');
  await page.evaluate(async () => ((await import('/app/model.js')).model.client.cancel = async () => false));
  await press(page, 'in doubt', 'Edit and resend');
  await page.getByText('This message may already have been sent.').waitFor();
  assert.deepEqual([await page.inputValue('#text'), await bubble(page, 'in doubt').count()], ['', 1]);
});

test('a page that starts offline accepts files, and its chat list shows the waiting upload', async (t) => {
  const { page, receives } = await begin(t, 'gus');
  await caller('gus-friend', 'Friend')('send', { to: 'gus', body: 'Newer' });
  await page.locator('.chats li:first-child', { hasText: 'Newer' }).waitFor();
  await setOnline(false);
  await reload(page);
  await page.locator('#attach').waitFor();
  await page.getByRole('button', { name: 'Record voice' }).waitFor();
  await sendFile(page, '');
  await page.locator('.chats li:first-child .preview', { hasText: 'plan.pdf' }).waitFor();
  await setOnline(true, page);
  await receives([undefined]);
});

test('offline, a photo or voice message that is not stored says so', async (t) => {
  const { page, chat } = await begin(t, 'hal');
  await page.evaluate(async (chat) => {
    const { client } = (await import('/app/model.js')).model;
    const canvas = new OffscreenCanvas(320, 240);
    canvas.getContext('2d');
    const photo = await client.upload({ chat }, await canvas.convertToBlob());
    await client.send({ chat, body: 'photo', attachments: [{ ...photo, width: 320, height: 240 }] });
    const voice = await client.upload({ chat }, new Blob(['voice'], { type: 'audio/webm' }));
    await client.send({ chat, attachments: [voice], metadata: { voice: { seconds: 3, waveform: '123' } } });
  }, chat);
  const note = page.locator('.not-stored:visible');
  const photo = page.locator('.picture[src^="blob:"]');
  await photo.waitFor();
  await page.locator('.player .play').waitFor();
  await setOnline(false, page);
  assert.equal(await note.count(), 0);
  await reload(page);
  assert.match(await note.textContent(), /^Not stored on this device/);
  await page.click('.player .play');
  await page.locator('#notice', { hasText: 'Not stored on this device' }).waitFor();
  await setOnline(true, page);
  await photo.waitFor();
  assert.equal(await note.count(), 0);
});
