// The behavior of <parley-chat> and <parley-chat-list> in a page: lifetime, isolation, attributes and hooks.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signToken } from '../lib/cluster.mjs';
import { count, lib, page, problems, run, see } from './host_page.mjs';

const { until } = lib;

test('elements with the same login share a client, which closes with the last one and keeps its draft', async () => {
  await run(async () => {
    for (const id of ['a', 'b']) add(id, { token: () => tokens.abe, chat: await group(id) });
  });
  await see('#a .body', 'in a');
  await see('#b .body', 'in b');
  await page.fill('#a #text', 'only here');
  assert.equal(await page.inputValue('#b #text'), '');
  const states = await run(async () => {
    const [element, { client }] = [a, b];
    const isShared = client === a.client;
    await b.remove();
    const before = client.connection.state;
    element.remove();
    await new Promise((done) => client.on('connection', ({ state }) => state === 'closed' && done()));
    document.body.append(element);
    return [isShared, before];
  });
  assert.deepEqual(states, [true, 'online']);
  await until('the draft is back', async () => (await page.inputValue('#a #text')) === 'only here');
  await run(() => Object.assign(a, { token: () => tokens.bea }).id);
  await see('#a .mine', 'in a');
});

test('a removed element is garbage collected, and another one in the same chat keeps working', async () => {
  await run(async () => {
    const chat = await group('twins', { body: '**bold**' });
    add('b', { client: own, chat });
    window.removed = new WeakRef(add('a', { client: own, chat }));
  });
  // A locator would keep the element alive.
  await until('the text is formatted', () => run(() => [a, b].every((one) => one.shadowRoot.querySelector('strong'))));
  await run(() => a.remove());
  const session = await page.context().newCDPSession(page);
  await until('the element is collected', async () => {
    await session.send('HeapProfiler.collectGarbage');
    return run(() => !removed.deref());
  });
  await run(() => [peer.open(b.chat), peer.typing(b.chat, true)]);
  await see('#b .typing');
});

test('a list opens chats in its target, and leaves the title, address and history of the page alone', async () => {
  const pageState = () => run(() => [document.title, location.href, history.length]);
  const before = await pageState();
  await run(async () => {
    await group('listed');
    add('list', { client: own }, 'parley-chat-list').setAttribute('for', 'a');
    add('a', { client: own, peer: 'bea' });
  });
  await see('#a #chat-title', 'Bea');
  await page.locator('#list [part=chat]', { hasText: 'listed' }).click();
  await see('#list .open', 'listed');
  await page.click('#a #about-group');
  await page.click('#a #panel-close');
  await see('#a .body', 'in listed');
  assert.deepEqual(await pageState(), before);
});

test('a chat outside the viewport neither scrolls the page nor marks messages as read', async () => {
  await run(async () => {
    add('a', { client: own, chat: await group('far') }).style.marginTop = '3000px';
  });
  await see('#a .body', 'in far');
  assert.deepEqual(await run(() => [scrollY, own.chat(a.chat).unread]), [0, 1]);
  await run(() => a.scrollIntoView());
  await until('the chat is read', () => run(() => own.chat(a.chat).unread === 0));
});

test('attributes, variables and translations change a running element', async () => {
  await run(async () => void add('a', { client: own, chat: await group('options') }));
  await see('#a .body', 'in options');
  const controls = { files: '#attach', reactions: '.to-react', replies: '.to-reply', header: '[part=header]' };
  for (const [feature, selector] of Object.entries(controls)) {
    assert.equal(await count(selector), 1, feature);
    await page.evaluate((name) => a.toggleAttribute(`no-${name}`), feature);
    assert.equal(await count(selector), 0, feature);
  }
  await run(() => a.style.setProperty('--parley-bubble', 'rgb(1, 2, 3)'));
  assert.equal(await page.$eval('.bubble', (node) => getComputedStyle(node).backgroundColor), 'rgb(1, 2, 3)');
  await run(() => ui.setTranslations('ar'));
  await see('#a [lang=ar][dir=rtl]');
  await run(() => ui.setTranslations('de', { today: 'Heute' }));
  await see('#a [dir=ltr] .day', 'Heute');
  await see('#a [aria-label=Send]');
  await run(() => ui.setTranslations('en'));
});

test('the hook renders a custom message, follows its edits, and falls back to the text if it throws', async () => {
  await run(async () => {
    const chat = await group('offers', { body: '5', contentType: 'application/x-offer' });
    const renderMessage = ({ body }) =>
      Object.assign(document.createElement('output'), { value: `€${JSON.parse(body)}` });
    add('a', { client: own, chat, renderMessage });
    window.edit = (body) => peer.edit(chat, own.chat(chat).last.seq, body);
  });
  await see('#a > output', '€5');
  await run(() => edit('7'));
  await see('#a > output', '€7');
  await run(() => edit('broken'));
  await see('#a .body', 'broken');
  assert.equal(await count('output'), 0);
  assert.match(problems.splice(0).join(), /JSON/);
});

test('a failing token function is retried, and it and an unknown chat are reported', async () => {
  await run(() => {
    window.errors = [];
    const fetchToken = () => (errors.length > 0 ? tokens.abe : Promise.reject(new Error('backend is down')));
    add('a', { token: fetchToken, chat: 'g:unknown' }).addEventListener('parley-error', (e) =>
      errors.push(e.detail.error),
    );
  });
  await see('#a .nothing', /\w/);
  assert.deepEqual(await run(() => [errors.length, errors[0].message]), [2, 'backend is down']);
});

test('the token function gets an argument only after a rejection, also of a token that names no user', async () => {
  await run(() => {
    const [header, , signature] = tokens.abe.split('.');
    const cached = { a: tokens.bea.replace(/[^.]*$/, signature), b: `${header}.${btoa('{"uid":"abe"}')}.${signature}` };
    const fresh = { a: tokens.bea, b: tokens.abe };
    window.calls = { a: [], b: [] };
    for (const id of ['a', 'b']) {
      const fetchToken = (...args) => {
        calls[id].push(args);
        return args.length > 0 ? fresh[id] : cached[id];
      };
      add(id, { token: fetchToken, peer: 'cyd' });
    }
  });
  await until('both are online', () => run(() => [a, b].every(({ client }) => client?.connection.state === 'online')));
  const expected = [[], [{ rejected: true }]];
  assert.deepEqual(await run(() => calls), { a: expected, b: expected });
});

test('a token function that hangs shows a spinner, and is reported and called again', async () => {
  await run(() => {
    const { setTimeout } = window;
    window.setTimeout = (run, ms) => {
      if (ms !== 30000) return setTimeout(run, ms);
      Object.assign(window, { setTimeout, expire: run });
    };
    let calls = 0;
    const element = add('a', { token: () => (calls++ ? tokens.abe : new Promise(() => {})), peer: 'abe' });
    element.addEventListener('parley-error', ({ detail }) => {
      window.failure = [detail.error.message, element.shadowRoot.querySelector('[role=alert]').textContent];
    });
  });
  await page.locator('#a [role=progressbar]').waitFor();
  await run(() => expire());
  await page.locator('#a #text').waitFor();
  assert.deepEqual(await run(() => failure), [
    'the token function timed out after 30000 ms',
    'The service is temporarily unavailable.',
  ]);
});

test('a dialog covers the composer while a direct chat is slow to open, and after it has failed', async () => {
  await run(async () => {
    const { chat } = await peer.createGroup('crew', ['abe', 'dot']); // abe has no direct chat with dot
    const client = new ui.Client({ url: location.origin, user: 'abe', token: () => tokens.abe, file: null });
    client.createDirect = () => new Promise((done, fail) => Object.assign(window, { done, fail }));
    window.opened = [];
    add('a', { client, chat }).addEventListener('parley-open', ({ detail }) => opened.push(detail.chat));
  });
  await page.click('#a #about-group');
  const pick = async () => {
    await page.click('#a #members [data-user=dot]');
    await page.locator('#a #popup [role=menuitem]').first().click();
    await see('#a dialog:modal #pick-status', 'Loading…');
  };
  await pick();
  await run(() => fail({ name: 'too_many_chats', code: 1 }));
  await see('#a dialog:modal #pick-status', 'too many chats');
  await page.keyboard.press('Escape');
  await pick();
  await page.keyboard.press('Escape');
  await run(() => done({ chat: 'cancelled' }));
  await pick();
  await run(() => done({ chat: 'wanted' }));
  assert.deepEqual([await run(() => opened), await count('#a dialog:modal')], [['wanted'], 0]);
  await run(() => a.client.close());
});

test('a chat whose lookup fails temporarily is requested again', async () => {
  await run(() => void add('a', { token: tokens.abe, peer: 'abe' }));
  await page.locator('#a #text').waitFor();
  await run(() => {
    const element = document.getElementById('a');
    const { client } = element;
    client.createDirect = () => {
      delete client.createDirect;
      return Promise.reject({ name: 'busy', code: 401 });
    };
    element.addEventListener('parley-error', ({ detail }) => (window.failure = detail.error.name));
    element.peer = 'latecomer';
  });
  await see('#a #frame', /latecomer/);
  assert.equal(await run(() => failure), 'busy');
});

test('the same user ID in another tenant has its own client, chats and drafts', async () => {
  await run(() => void add('a', { token: tokens.abe, peer: 'abe' }));
  await page.fill('#a #text', 'a private note');
  await page.press('#a #text', 'Enter');
  await see('#a [data-seq] .body', 'a private note');
  await page.fill('#a #text', 'a private draft');
  await run(() => dispatchEvent(new Event('pagehide'))); // writes the draft to localStorage
  const other = signToken(lib.data, 'abe', { tenant: 'other' });
  await page.evaluate((token) => void add('b', { token, peer: 'abe' }), other);
  assert.equal(await page.inputValue('#b #text'), '');
  assert.deepEqual(await run(() => b.client.chats.filter(({ last }) => last?.body).length), 0);
});

test('an element follows a renewed token that is for another user', async () => {
  await run(async () => (window.chat = await group('renewed')));
  const start = (unused) => void add('a', { token: () => unused.pop() ?? tokens.bea, chat });
  await page.evaluate(start, [signToken(lib.data, 'abe', { seconds: -3600 })]);
  await see('#a .mine', 'in renewed');
});

test("typing works in more chats than a connection keeps open, and runs none of the page's shortcuts", async () => {
  await run(async () => {
    add('a', { client: own, chat: await group('keys') });
    window.keys = [];
    addEventListener('keydown', ({ key }) => keys.push(key));
  });
  await see('#a .body', 'in keys');
  await run(async () => {
    for (let i = 0; i < 8; i++) add(`other${i}`, { client: own, chat: await group(`other ${i}`) });
  });
  await see('#other7 .body', 'in other 7');
  for (const key of ['/', 'ArrowLeft', 'Escape']) await page.press('#a #text', key);
  assert.deepEqual(await run(() => keys), ['Escape']);
});

test('a client without encryption is not offered it, and keeps the users that other elements watch', async () => {
  await run(() => {
    own.watch = (users) => (window.watched = users);
    add('b', { client: own, peer: 'cid' });
  });
  await until('the first peer is watched', () => run(() => window.watched?.includes('cid')));
  await run(() => void add('a', { client: own, peer: 'bea' }));
  await page.click('#a #chat-menu');
  await see('#a #popup', 'Search');
  assert.doesNotMatch(await page.textContent('#a #popup'), /encryption/);
  await until('the peer is watched', () => run(() => watched.includes('bea')));
  assert.deepEqual(await run(() => delete own.watch && watched), ['cid', 'bea']);
});

test('an element that was hidden shows its whole draft, and moving it closes its menu', async () => {
  await run(async () => {
    const chat = await group('widget');
    await own.saveDraft(chat, 'one\ntwo\nthree');
    add('a', { client: own, chat, hidden: true });
  });
  await until('the draft is loaded', () => page.inputValue('#a #text'));
  await run(() => (a.hidden = false));
  await until('the draft fits', () => page.$eval('#a #text', (box) => box.scrollHeight <= box.clientHeight));
  await page.click('#a #chat-menu');
  await run(() => document.body.prepend(a));
  assert.equal(await count('dialog[open]'), 0);
});
