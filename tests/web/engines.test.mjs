// End-to-end tests of the web app in Firefox and WebKit (Safari's engine). They are skipped if the browser is missing;
// `scripts/deps.sh long` installs both. Screenshots for manual review go to build/screens.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Real } from '../../tests/client/lib/real.mjs';
import { parley, until } from '../lib/cluster.mjs';
import { Browser, missing } from './webdriver.mjs';

const dir = 'build/screens';
let real;
before(async () => {
  mkdirSync(dir, { recursive: true });
  real = await Real.up((data) => ({ PARLEY_MEDIA_DIR: join(data, 'media'), PARLEY_MEDIA_FREE_MIN_MIB: '1' }));
});
after(() => real?.stop());

const ONLINE = '#state:not(.off)';
const code = (user) =>
  execFileSync(parley, ['token', user, '--name', user, '--once', '--data', real.data], { encoding: 'utf8' }).trim();
const shoot = async (page, name) => writeFileSync(`${dir}/${name}.png`, await page.picture());

// Runs in the page. Returns the text of each message in the open chat.
const bodies = () => deep.all('.bubble .body').map(({ textContent }) => textContent);

// Runs in the page. Simulates typing `word` with an input method editor (IME) and confirming it with Enter. If
// `endsBefore` is true, the composition ends before the Enter keydown instead of after it.
function compose(word, endsBefore) {
  const box = deep.one('#text');
  const press = (init) =>
    box.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', bubbles: true, cancelable: true, ...init }));
  const say = (type, data) => box.dispatchEvent(new CompositionEvent(type, { data, bubbles: true }));
  box.focus();
  say('compositionstart', '');
  for (let i = 1; i <= word.length; i++) {
    say('compositionupdate', word.slice(0, i));
    box.value = word.slice(0, i);
    box.dispatchEvent(
      new InputEvent('input', {
        inputType: 'insertCompositionText',
        data: word.slice(0, i),
        isComposing: true,
        bubbles: true,
      }),
    );
  }
  if (endsBefore) say('compositionend', word);
  press({ keyCode: 229, isComposing: !endsBefore });
  if (!endsBefore) say('compositionend', word);
  return box.value;
}

// Runs in the page. Drops an image on the chat.
async function drop() {
  const canvas = Object.assign(document.createElement('canvas'), { width: 800, height: 500 });
  const pen = canvas.getContext('2d');
  pen.fillStyle = 'teal';
  pen.fillRect(0, 0, 800, 500);
  const blob = await new Promise((done) => canvas.toBlob(done, 'image/png'));
  const dataTransfer = new DataTransfer();
  dataTransfer.items.add(new File([blob], 'teal.png', { type: 'image/png' }));
  deep.one('#text').dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
}

for (const engine of ['Firefox', 'WebKit']) {
  const lacks = missing(engine);
  const skip = lacks ? `not installed: ${lacks}` : false;

  test(`${engine}: login link, messages, IME, files, tabs, reconnect and groups`, { skip }, async (t) => {
    const ann = `ann-${engine}`;
    const bob = real.client('bob');
    await bob.connect();
    await bob.request('profile', { name: 'bob' });
    const page = await Browser.open(engine, real.port);
    t.after(async () => {
      await shoot(page, `${engine}-end`).catch(() => {});
      await page.close();
      await bob.close();
    });
    const address = `http://127.0.0.1:${real.port}/`;
    await page.go(`${address}#code=${code(ann)}`);
    await page.see(ONLINE, 'online');

    await page.type('#new-who', 'bob\n');
    await page.see('#messages[role=log]');
    await page.type('#text', 'hello\n');
    await until('Bob receives the message', () => bob.told.includes('hello'));
    await bob.send({ to: ann, body: 'hi, ann' });
    await page.see('.bubble .body', 'hi, ann');

    assert.equal(await page.evaluate(compose, 'にほん', true), 'にほん', 'event order of Safari');
    await page.type('#text', '\n');
    await until('Bob receives the word', () => bob.told.includes('にほん'));
    assert.equal(await page.evaluate(compose, '中文', false), '中文', 'event order of other browsers');
    await page.type('#text', '\n');
    await until('Bob receives the word', () => bob.told.includes('中文'));

    await page.evaluate(drop);
    await page.see('.chosen');
    await page.type('#text', 'a picture\n');
    await until('Bob receives the image', () => bob.told.includes('a picture'));
    await until('the image is shown', () => page.evaluate(() => deep.one('.bubble img')?.naturalWidth > 0));
    await bob.send({ to: ann, body: 'مرحبا يا صديقي، كيف حالك؟' });
    await page.see('.bubble .body', 'مرحبا');
    await shoot(page, `${engine}-chat`);

    await page.reload();
    await page.see(ONLINE, 'online');
    const first = await page.tab();
    const second = await page.openTab(address);
    await page.see('.chats button', 'bob');
    await page.click('.chats button');
    await page.see('.bubble .body', 'مرحبا');
    await page.type('#text', 'from the second tab\n');
    await page.turnTo(first);
    await page.click('.chats button');
    await page.see('.bubble .body', 'from the second tab');

    await real.kill();
    await page.see('#state.off');
    await page.type('#text', 'written without a connection\n');
    await page.see('.bubble .mark.sending');
    await shoot(page, `${engine}-offline`);
    // The tabs share one connection. If this tab owns the connection, the second tab must take over.
    await page.closeTab();
    await page.turnTo(second);
    await real.start();
    await until('the message is sent', () => bob.told.includes('written without a connection'));
    await page.see('.bubble .body', 'written without a connection');
    const all = [
      'hello',
      'hi, ann',
      'にほん',
      '中文',
      'a picture',
      'مرحبا يا صديقي، كيف حالك؟',
      'from the second tab',
      'written without a connection',
    ];
    assert.deepEqual(await page.evaluate(bodies), all);

    const cat = real.client('cat');
    t.after(() => cat.close());
    await cat.connect();
    await cat.request('profile', { name: 'cat' });
    await page.click('#new-menu');
    await page.click('#popup .menu button:nth-of-type(2)');
    await page.type('#pick-who', 'bob\n');
    await page.see('#popup .chips', 'bob');
    await page.type('#pick-who', 'cat\n');
    await page.see('#popup .chips', 'cat');
    await page.type('#pick-name', 'Friends\n');
    await page.see('#chat-title', 'Friends');
    await page.type('#text', 'all here?\n');
    await until('Bob receives the message', () => bob.told.includes('all here?'));
    await page.click('#about-group');
    await page.see('#members', 'cat');
    await shoot(page, `${engine}-group`);
  });

  test(`${engine}: tabs share one connection on plain HTTP`, { skip }, async (t) => {
    const bob = real.client('bob');
    await bob.connect();
    await bob.request('profile', { name: 'bob' });
    const page = await Browser.open(engine, real.port);
    t.after(async () => {
      await page.close();
      await bob.close();
    });
    const address = `http://chat.test:${real.port}/`;
    await page.go(`${address}#code=${code(`cem-${engine}`)}`);
    await page.see(ONLINE, 'online');
    assert.deepEqual(await page.evaluate(() => [isSecureContext, 'locks' in navigator]), [false, false]);
    await page.type('#new-who', 'bob\n');
    await page.see('#messages[role=log]');
    await page.type('#text', 'one\n');
    await until('the message is sent', () => bob.told.includes('one'));
    const first = await page.tab();
    const second = await page.openTab(address);
    await page.click('.chats button');
    await page.type('#text', 'two\n');
    await until('the message is sent', () => bob.told.includes('two'));
    assert.equal(page.proxy.sockets.size, 1);
    await page.turnTo(first);
    await page.see('.bubble .body', 'two');
    await page.closeTab();
    await page.turnTo(second);
    await page.type('#text', 'three\n');
    await until('the message is sent', () => bob.told.includes('three'));
    assert.equal(page.proxy.sockets.size, 1);
    await page.see('.bubble .mark:not(.sending)');
    assert.deepEqual(await page.evaluate(bodies), ['one', 'two', 'three']);
  });

  test(`${engine}: the Arabic UI is laid out right to left`, { skip }, async (t) => {
    const page = await Browser.open(engine, real.port, 'ar-EG');
    t.after(() => page.close());
    await page.go(`http://127.0.0.1:${real.port}/#code=${code(`amr-${engine}`)}`);
    await page.see(ONLINE);
    assert.equal(await page.evaluate(() => getComputedStyle(document.body).direction), 'rtl');
    await page.type('#new-who', 'unknown\n');
    await page.click('#confirm-yes');
    await page.type('#text', 'مرحبا bob\n');
    await page.see('.bubble .body', 'مرحبا bob');
    await shoot(page, `${engine}-arabic`);
  });
}
