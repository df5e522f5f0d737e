// The React components, and the elements inside the modal dialogs of Radix, MUI, Bootstrap and the browser.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { count, lib, page, run, see } from './host_page.mjs';

const { pick, until } = lib;

let loading;
async function load() {
  const { outputFiles } = await createRequire(`${resolve('build/page')}/`)('esbuild').build({
    entryPoints: ['tests/web/frameworks.jsx'],
    nodePaths: ['tests/web/node_modules'],
    alias: { '@parley/client/ui': 'data:text/javascript,' }, // the page has already loaded the elements
    globalName: 'pages',
    jsx: 'automatic',
    bundle: true,
    write: false,
  });
  await run(async () => (window.longChat = await longGroup('dialogs')));
  await page.addScriptTag({ content: outputFiles[0].text });
  await page.addStyleTag({ path: 'tests/web/node_modules/bootstrap/dist/css/bootstrap.css' });
}

async function show(name, props) {
  loading ??= load();
  await loading;
  const render = ([name, props]) =>
    void (window.root = pages.show(pages[name], { client: own, chat: longChat, ...props }));
  await page.evaluate(render, [name, props]);
}

/** Presses a key until the focus is back on the dialog's own button. Returns the IDs of the controls in between. */
async function tabAround(key) {
  const ids = [];
  await page.focus('#other');
  while (ids.at(-1) !== 'other') {
    assert.ok(ids.length < 20, `${key} is trapped: ${ids}`);
    await page.keyboard.press(key);
    ids.push(await run(() => (a.shadowRoot.activeElement ?? document.activeElement).id));
  }
  return ids.slice(0, -1).filter(Boolean);
}

async function checkTab() {
  await see('.bubble[data-seq]', 'part 4');
  const ids = await tabAround('Tab');
  const expected = ['about-group', 'chat-menu', 'slotted', 'messages', 'text', 'emoji'];
  assert.deepEqual(
    ids.filter((id) => expected.includes(id)),
    expected,
  );
  assert.deepEqual(await tabAround('Shift+Tab'), ids.reverse());
}

/** Presses Escape, and checks that it closes this and leaves the dialog open. */
async function dismiss(selector) {
  await see(selector);
  await page.keyboard.press('Escape');
  await page.locator(selector).waitFor({ state: 'hidden' });
  assert.ok(await page.isVisible('#a'), selector);
}

async function closeDialog() {
  await run(() => a.focus());
  await see('#text:focus');
  await page.keyboard.press('Escape');
  await page.locator('#a').waitFor({ state: 'detached' });
  await run(() => root.unmount());
}

for (const kind of ['Radix', 'MUI', 'Bootstrap', 'Native'])
  test(`${kind} dialog: Tab, the wheel, Escape and focus() work in the chat`, async () => {
    await show('InDialog', { kind, isChatFirst: true });
    await checkTab();
    await closeDialog();
    await show('InDialog', { kind });
    await checkTab();

    await run(() => getSelection().removeAllRanges()); // a caret in the composer would lift Radix's scroll lock
    await page.hover('#messages');
    await page.$eval('#messages', (box) => box.scrollTo(0, 600));
    await page.mouse.wheel(0, -300);
    await until('the wheel has scrolled', () => page.$eval('#messages', (box) => box.scrollTop < 400));

    await page.click('#chat-menu');
    await page.keyboard.press('Tab');
    await dismiss('#popup button:nth-of-type(2):focus');
    await see('#chat-menu:focus');
    await page.click('#about-group');
    await dismiss('#panel:focus-within');
    await page.locator('.bubble', { hasText: 'part 3' }).click({ button: 'right' });
    await pick(page, 'Reply');
    await dismiss('#about');
    await closeDialog();
  });

test('a JSX card has the context, keeps its state, contains its errors, and unmounts with its message', async () => {
  await show('Inbox');
  await run(async () => (window.chat = await group('offer', { body: '5', metadata: { offer: true } })));
  await see('output', '1 unread');
  await page.locator('[part=chat]', { hasText: 'offer' }).click();
  await page.getByLabel('€5').fill('deal');
  await page.keyboard.press('Enter');
  await see('#a small', 'deal');
  await run(async () => {
    window.seq = own.chat(chat).last.seq;
    await peer.react(chat, seq, '👍');
    await peer.edit(chat, seq, '7');
  });
  await see('#a label', '€7');
  assert.equal(await page.inputValue('#a label input:focus'), 'deal');

  await run(() => peer.edit(chat, seq, 'broken'));
  await see('#a > [slot]', 'broken');
  await run(() => peer.edit(chat, seq, '9'));
  await see('#a label', '€9');
  await until('the card is mounted', () => run(() => pages.mounted.offers === 1));
  await run(() => peer.remove(chat, seq));
  await until('the card is unmounted', () => run(() => pages.mounted.offers === 0));
  assert.equal(await count('#a > [slot]'), 0);
  await run(() => root.unmount());
});
