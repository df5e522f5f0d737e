// How a page makes the elements its own: actions, slots, cards, lazy chats, and use as a small widget.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import { count, lib, page, problems, run, see } from './host_page.mjs';

const { pick, say, until } = lib;
const menu = () => page.locator('#popup .menu button').allTextContents();
const openMenu = (hasText) => page.locator('.bubble', { hasText }).click({ button: 'right' });
const nextFrame = () => run(() => new Promise((done) => requestAnimationFrame(() => setTimeout(done))));
const toEnd = () => page.$eval('#messages', (box) => box.scrollHeight - box.scrollTop - box.clientHeight);
const topOf = async (hasText) => Math.round((await page.locator('.bubble', { hasText }).boundingBox()).y);
async function scrollTo(hasText) {
  await page.locator('.bubble', { hasText }).evaluate((node) => node.scrollIntoView());
  await see('#newer');
}

test('one hook filters and extends the menus of messages, chats and members, and their buttons follow', async () => {
  await run(async () => {
    const actions = (all, { menu, message, user }) => [
      ...all.filter(({ id }) => ['copy', 'info'].includes(id)),
      menu !== 'chat' && { id: 'own', label: '<b>Own', run: () => (window.ran = message?.body ?? user) },
    ];
    add('a', { client: own, chat: await group('actions'), actions });
  });
  await openMenu('in actions');
  assert.deepEqual(await menu(), ['Copy text', '<b>Own']);
  await pick(page, '<b>Own');
  assert.equal(await run(() => ran), 'in actions');
  await page.click('#chat-menu');
  assert.deepEqual(await menu(), ['Group info']);
  await pick(page, 'Group info');
  await page.click('.member[data-user=bea]');
  assert.deepEqual(await menu(), ['<b>Own']);
  await pick(page, '<b>Own');
  assert.equal(await run(() => ran), 'bea');
  assert.equal(await count('#leave:visible, .face button:text("Mute"):visible, .to-react, .to-reply'), 0);
  await page.click('#panel-close');
  await see('#chat-menu:focus'); // a timer returns the focus, which would take it from the composer

  await say(page, 'mine');
  await see('.mine[data-seq]');
  await run(() => void (a.actions = () => []));
  await page.press('#text', 'ArrowUp');
  await openMenu('in actions');
  assert.equal(await count('.more, #chat-menu:visible, #about-group, #about, dialog[open]'), 0);
  await run(() => void (a.actions = undefined));
  await see('#chat-menu');
  await run(() => void (a.actions = () => JSON.parse('broken')));
  assert.equal(await count('#chat-menu:visible'), 0);
  await run(() => a.remove());
  assert.match(problems.splice(0).join(), /JSON/);
});

test('slots fill the header, the composer and a chat without messages', async () => {
  await run(async () => {
    const innerHTML = `<b slot="header">Help</b><button slot="header-actions">Close</button>
      <p slot="empty">Ask us</p><input slot="composer-actions" size="4">`;
    add('a', { client: own, chat: (await peer.createGroup('slots', ['abe'])).chat, innerHTML });
  });
  for (const name of ['header', 'header-actions', 'empty']) await see(`[slot=${name}]`);
  assert.equal(await page.isVisible('#chat-title'), false);
  await page.click('[slot=composer-actions]');
  await see('[slot=composer-actions]:focus');
  await run(() => [peer.open(a.chat), peer.typing(a.chat, true)]);
  await see('.typing-line', 'typing');
  await say(page, 'Hello');
  assert.equal(await page.isVisible('[slot=empty]'), false);
});

test('an empty list shows its slot, and focus() waits for its first chat unless the user has moved on', async () => {
  await run(() => (document.body.innerHTML = '<input id="elsewhere">'));
  const addList = (user) =>
    page.evaluate(
      ([id, token]) => add(id, { token, innerHTML: '<p slot="empty">No tickets</p>' }, 'parley-chat-list').focus(),
      [user, lib.token(user, user)],
    );
  await addList('eli');
  await see('#eli [slot=empty]');
  await run(() => peer.send({ to: 'eli', body: 'Hi' }));
  await see('#eli [data-chat]:focus');
  await addList('flo');
  await page.focus('#elsewhere');
  await run(() => peer.send({ to: 'flo', body: 'Hi' }));
  await see('#flo [data-chat]');
  await see('#elsewhere:focus');
});

test('a guest gets no composer for a direct chat until the other user has started it', async () => {
  await run(() => {});
  await page.evaluate(
    (token) => add('a', { token, peer: 'bea' }).toggleAttribute('lazy'),
    lib.token('gil', 'Gil', { rights: 'parley-guest' }),
  );
  await see('#a p', 'have access');
  assert.equal(await count('#a #composer:visible'), 0);
  await run(() => peer.send({ to: 'gil', body: 'Welcome' }));
  await see('#a .body', 'Welcome');
});

test('a lazy direct chat is created by the first message', async () => {
  await run(() => {
    add('a', { client: own, peer: 'dot', innerHTML: '<p slot="empty">Ask us</p>' }).toggleAttribute('lazy');
    a.focus(); // before the element has rendered
  });
  await see('[slot=empty]');
  await page.keyboard.type('Hi');
  assert.deepEqual(await run(() => [own.directWith('dot'), own.pending.filter(({ type }) => type === 'chat.create')]), [
    undefined,
    [],
  ]);
  await page.keyboard.press('Enter');
  await see('.mine[data-seq]', 'Hi');
  await see('#text:focus');
});

test('a lazy direct chat keeps its draft, and a photo can create it', async () => {
  const addLazy = () => run(() => void add('a', { client: own, peer: 'gil' }).toggleAttribute('lazy'));
  await addLazy();
  await page.fill('#text', 'Look');
  await run(() => a.remove());
  await addLazy();
  await page.setInputFiles('#file', 'web/app/settings/icon-192.png');
  await page.press('#text', 'Enter');
  await see('.mine[data-seq]:has(img)', 'Look');
});

test("the focus stays in the page's form when a chat opens, a file has been read, or createChat fails", async () => {
  await run(() => {
    document.body.innerHTML = '<input id="email">';
    add('a', { client: own, createChat: () => new Promise((_, fail) => (window.fail = fail)) });
    const decode = createImageBitmap;
    window.createImageBitmap = async (file) => {
      window.createImageBitmap = decode;
      await new Promise((done) => (window.finish = done));
      return decode(file);
    };
  });
  await say(page, 'Hello');
  await page.setInputFiles('#file', 'web/app/settings/icon-192.png');
  await page.fill('#email', 'abe@');
  await until('the file is being read, and the chat created', () => run(() => Boolean(window.finish && window.fail)));
  await run(() => finish());
  await see('#chosen');
  await run(() => fail(new Error('the shop is down')));
  await see('#notice', 'unavailable');
  await run(async () => void (a.chat = await group('focus')));
  await see('.bubble', 'in focus');
  await see('#chosen');
  assert.equal(await page.inputValue('#text'), 'Hello');
  assert.equal(await run(() => document.activeElement.id), 'email');
});

test('createChat runs once for several messages, and loses no text if it fails or is slow', async () => {
  await run(() => {
    Object.assign(window, { calls: [], events: [] });
    const createChat = ({ body }) => (calls.push(body) === 1 ? {} : new Promise((done) => (window.finish = done)));
    document.documentElement.lang = 'en';
    document.body.innerHTML = '<main><h1>Shop</h1></main>';
    document.body.firstChild.append(add('a', { client: own, createChat }));
    for (const type of ['parley-open', 'parley-error'])
      a.addEventListener(type, ({ detail }) => events.push(detail.error?.message ?? detail.chat === a.chat));
  });
  await say(page, 'one');
  await see('#notice', 'unavailable');
  await page.press('#text', 'Enter');
  await say(page, 'two');
  await page.fill('#text', 'three');
  assert.deepEqual(await findings(page), []);
  await until('createChat was called again', () => run(() => calls.length > 1));
  await run(async () => finish((await peer.createGroup('ticket', ['abe'])).chat));
  await see('.mine[data-seq]', 'two');
  await see('.mine[data-seq]', 'one');
  assert.deepEqual(await lib.bodies(page), ['one', 'two']);
  assert.equal(await page.inputValue('#text:focus'), 'three');
  assert.deepEqual(await run(() => calls), ['one', 'one']);
  assert.deepEqual(await run(() => events), ["createChat must return the chat's ID as a string", true]);
});

test('without an opt-in, only the user makes the element call createChat again', async () => {
  await run(() => {
    window.calls = [];
    window.addFor = (seller) => {
      const createChat = () => new Promise((_, fail) => calls.push(seller) && (window.fail = fail));
      add('a', { client: own, createChat });
    };
    addFor('first seller');
    Object.defineProperty(navigator, 'onLine', { value: false, configurable: true });
  });
  const isInComposer = async () => (await page.inputValue('#text')) === 'How much?';
  await say(page, 'How much?');
  await until('createChat was called', () => run(() => calls.length));
  await run(() => fail(new Error('offline')));
  await until('the text is in the composer', isInComposer);
  await run(() => delete navigator.onLine);
  await page.press('#text', 'Enter');
  await see('.mark.sending');
  await until('createChat was called again', () => run(() => calls.length > 1));
  await run(async () => {
    a.remove();
    await new Promise((done) => setTimeout(done));
    fail(new Error('aborted'));
    addFor('second seller');
  });
  await until('the text is in the composer', isInComposer);
  assert.deepEqual(await run(() => calls), ['first seller', 'first seller']);
  await page.fill('#text', '');
});

test('erase() deletes the draft and the first messages of a pending chat, with their files', async () => {
  await run(() => {
    const client = new ui.Client({ url: location.origin, user: 'bea', token: () => tokens.bea, file: null });
    add('a', { client, createChat: () => new Promise((_, fail) => (window.fail = fail)) });
    window.countFiles = () =>
      new Promise((done) => {
        indexedDB.open('parley first').onsuccess = ({ target: { result: db } }) => {
          db.transaction(db.name).objectStore(db.name).count().onsuccess = ({ target }) => done(target.result);
        };
      });
  });
  const secrets = () => run(() => Object.values(localStorage).filter((value) => value.includes('secret')).length);
  await page.setInputFiles('#file', 'web/app/settings/icon-192.png');
  await see('#chosen');
  await say(page, 'A secret message');
  await page.fill('#text', 'A secret draft');
  await until('the file is stored', () => run(() => countFiles()));
  assert.equal(await secrets(), 2);
  await run(() => a.client.erase());
  await run(() => fail(new Error('logged out')));
  await nextFrame();
  assert.equal(await secrets(), 0);
  await until('the file is deleted', async () => (await run(() => countFiles())) === 0);
});

test('a stored message that had only files creates no chat if the browser did not keep them', async () => {
  await run(() => {
    const message = { id: 'lost', fields: { chat: 'key lost', body: '' }, hasFiles: true };
    window.storedKey = `parley first ${own.url} ${own.tenant} abe key lost\nlost`;
    localStorage[storedKey] = JSON.stringify(message);
    window.calls = [];
    add('a', { client: own, createChat: (first) => void calls.push(first) }).setAttribute('chat-key', 'lost');
  });
  await until('the message is deleted', () => run(() => !localStorage[storedKey]));
  assert.deepEqual(await run(() => calls), []);
});

test('a card is rebuilt only if a field that it reads changes, and the hook can keep its node even then', async () => {
  await run(async () => {
    const input = (title, node = document.createElement('input')) => Object.assign(node, { title });
    const renderMessage = ({ metadata }) => input(metadata.label);
    const renderExtra = (message, previous) =>
      input(`${structuredClone(message).reactions?.length ?? 0} votes`, previous);
    add('a', { client: own, chat: await group('cards', { metadata: { label: 'Email' } }), renderMessage, renderExtra });
  });
  await page.fill('[title=Email]', 'abe@');
  await page.fill('[title="0 votes"]', 'kept');
  await run(() => peer.react(a.chat, own.chat(a.chat).last.seq, '👍'));
  assert.equal(await page.inputValue('[title="1 votes"]:focus'), 'kept');
  assert.equal(await page.inputValue('[title=Email]'), 'abe@');

  await run(() => void (a.renderMessage = () => ({ type: 'b', props: {} })));
  await see('.body', 'in cards');
  assert.equal(await count('#a > input'), 1);
  await run(() => a.remove());
  assert.match(problems.splice(0).join(), /For JSX, use Chat/);
});

test('a card that grows later neither stops the list from following nor moves what the user reads', async () => {
  await run(async () => {
    const renderExtra = ({ body }) =>
      Object.assign(document.createElement('div'), { id: body.slice(0, 6).replace(' ', '') });
    add('a', { client: own, chat: await longGroup('growing'), renderExtra });
  });
  await see('.bubble[data-seq]', 'part 4');
  await page.$eval('#messages', (box) => box.scrollTo(0, box.scrollHeight));
  await nextFrame();
  await run(() => (part4.style.height = '300px'));
  await nextFrame();
  assert.ok((await toEnd()) <= 1);
  await run(() => {
    part4.style.height = '600px';
    return own.send({ chat: a.chat, body: 'later' }); // renders before the observer reports the new size
  });
  await see('.bubble[data-seq]', 'later');
  assert.ok((await toEnd()) <= 1);
  await scrollTo('part 3');
  const top = await topOf('part 3');
  await run(() => (part1.style.height = '300px'));
  await nextFrame();
  assert.equal(await topOf('part 3'), top);
});

test('a hidden element keeps its reading position, and reports unread messages without marking them', async () => {
  await run(async () => {
    document.body.innerHTML = '<div id="box"></div>';
    box.append(add('a', { client: own, chat: await longGroup('hiding') }));
    add('list', { client: own, hidden: true }, 'parley-chat-list');
    window.unread = {};
    addEventListener('parley-unread', ({ target, detail }) => (unread[target.id] = detail.count));
  });
  const setStyle = (id, style) => page.$eval(id, (node, text) => (node.style.cssText = text), style).then(nextFrame);
  const receive = async (expected) => {
    await run(() => peer.send({ chat: a.chat, body: 'news' }));
    await until('the event has fired', async () => (await run(() => unread.a)) === expected);
  };
  await see('.bubble[data-seq]', 'part 4');
  for (const [id, style] of [
    ['#a', 'display: none'],
    ['#a', 'height: 0'],
    ['#box', 'height: 0; overflow: hidden'],
  ]) {
    await scrollTo('part 2');
    const top = await topOf('part 2');
    await setStyle(id, style);
    await receive(1);
    await setStyle(id, '');
    assert.deepEqual([await topOf('part 2'), await run(() => a.unread)], [top, 1], style);
    await page.click('#newer');
    await until('the chat is read', () => run(() => unread.a === 0));

    const others = await run(() => unread.list);
    await setStyle(id, style);
    await receive(1);
    await receive(2);
    assert.equal(await run(() => unread.list), others + 2);
    await setStyle(id, '');
    await until('the end is in view again', () => run(() => unread.a === 0));
  }
});

test('menus stay inside a small widget, and close when it is hidden', async () => {
  await run(async () => {
    add('a', { client: own, chat: await group('small'), style: 'width: 280px; height: 340px; margin: 200px' });
  });
  const fits = async (content) => {
    await see(`#popup ${content}`);
    await nextFrame();
    const overflow = await page.$eval('#popup', (popup) => {
      const [inner, outer] = [popup, a].map((node) => node.getBoundingClientRect());
      const sides = [
        outer.left - inner.left,
        outer.top - inner.top,
        inner.right - outer.right,
        inner.bottom - outer.bottom,
      ];
      return Math.max(...sides, popup.scrollWidth - popup.clientWidth);
    });
    assert.ok(overflow < 1, `${content} overflows by ${overflow} px`);
  };
  for (const width of [1200, 700]) {
    await page.setViewportSize({ width, height: 1100 }); // a narrow window has bottom sheets
    await openMenu('in small');
    await fits('.menu');
    await pick(page, 'More reactions');
    await fits('.emoji-grid');
    await page.keyboard.press('Escape');
    await lib.chooseForChat(page, 'Leave…');
    await fits('.confirm');
    await page.keyboard.press('Escape');
  }
  await page.click('#chat-menu');
  await run(() => (a.hidden = true));
  await until('the menu is closed', async () => (await count('dialog[open]')) === 0);
});

test('token errors go to the console and the event, and the user sees a neutral text', async () => {
  await run(() => {
    Object.assign(window, { errors: {}, logged: [] });
    console.error = (text) => logged.push(text);
    addEventListener('parley-error', ({ target, detail }) => (errors[target.id] = detail.error.message));
    add('malformed', { token: '<html>' });
    add('failing', { token: () => Promise.reject(new Error('HTTP 500 from /chat-token')) });
    add('forged', { token: tokens.abe.replace(/[^.]+$/, tokens.bea.split('.')[2]) });
  });
  for (const id of ['malformed', 'failing', 'forged']) {
    await see(`#${id} :is(.lost, .offline)`, /temporarily unavailable|No connection/);
    const [messages, lines] = await run(() => [errors, logged]);
    assert.ok(lines.includes(`<parley-chat>: ${messages[id]}`), id);
    assert.ok(!(await page.textContent(`#${id} #frame`)).includes(messages[id]), id);
  }
});
