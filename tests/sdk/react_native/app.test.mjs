// The example of docs/clients/react-native.md, bundled with Metro, against a real server.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { sqliteStorage } from '../../../web/client/react-native/sqlite.js';
import { Real } from '../../client/lib/real.mjs';
import { tempDir, until } from '../../lib/cluster.mjs';
import { bundle } from './bundle.mjs';
import { expoSqlite, Phone } from './phone.mjs';

const folder = tempDir('phone');
const code = await bundle();
let real, bob;
before(async () => {
  real = await Real.up((data) => ({ PARLEY_MEDIA_DIR: join(data, 'media'), PARLEY_MEDIA_FREE_MIN_MIB: '1' }));
  bob = await real.enter('bob');
});
after(async () => {
  await bob.close();
  await real.stop();
});

async function launch(t, user, options) {
  const phone = new Phone(code, folder, options);
  t.after(() => phone.kill());
  const client = await phone.app.logIn(real.wsUrl, user, () => real.token(user));
  const screen = phone.app.render(client);
  const elements = (type) => [...(screen.toJSON()?.children ?? [])].filter((one) => one.type === type);
  const texts = () => elements('Text').map(({ children }) => children?.join(''));
  await until('the app has rendered', () => screen.toJSON());
  return {
    phone,
    client,
    press: () => void elements('Button')[0].props.onPress(),
    shows: (...wanted) => until(`the screen shows ${wanted}`, () => isDeepStrictEqual(texts(), wanted)),
  };
}

test('changes and a photo from flight mode survive a kill, and are sent when the network returns', async (t) => {
  const first = await launch(t, 'ann', { isOnline: false });
  first.press();
  await first.shows('Hello (sending)');
  first.phone.setOnline(true);
  await first.shows('Hello');
  const { id: chat, last } = first.client.directWith('bob');
  await bob.send({ chat, body: 'Grüße 😀', replyTo: last.seq });
  await first.shows('Hello', 'Grüße 😀');

  first.phone.setOnline(false);
  const photo = randomBytes(600001);
  first.client.edit(chat, last.seq, 'Héllo');
  first.client.send({ chat, body: 'Look', files: [{ bytes: first.phone.app.bytes(photo), contentType: 'image/png' }] });
  await first.shows('Héllo', 'Grüße 😀', 'Look (sending)');
  first.phone.kill();

  const { phone, client, shows } = await launch(t, 'ann', { isOnline: false });
  await shows('Héllo', 'Grüße 😀', 'Look (sending)');
  assert.equal((await client.search('grusse')).length, 1);
  const preview = await client.pendingFileUrl(client.pending.at(-1).files[0].id);
  assert.ok(preview === `data:image/png;base64,${photo.toString('base64')}`);
  const progress = [];
  client.on('pending', (items) => progress.push(items.at(-1)?.files?.[0].sentBytes));
  await until('the client waits to reconnect', () => {
    if (client.connection.state !== 'offline') return false;
    phone.setOnline(true);
    assert.equal(client.connection.state, 'connecting');
    return true;
  });
  await shows('Héllo', 'Grüße 😀', 'Look');
  assert.ok(progress.some((sent) => sent > 0 && sent < photo.length));
  await until('bob has the photo', () => bob.told.includes('Look'));
  const [edited, , { seq, attachments }] = (await bob.history(chat)).messages;
  assert.equal(edited.body, 'Héllo');
  assert.ok(photo.equals(Buffer.from(await (await bob.file(chat, seq, attachments[0].ref)).arrayBuffer())));
});

test("the user's activity follows the app's state until the client is closed", async (t) => {
  const { phone, client } = await launch(t, 'cat', { state: 'background' });
  await client.live();
  for (const state of ['active', 'inactive', 'background']) phone.events.emit('change', state);
  const states = phone.frames.flatMap(({ state }) => state ?? []);
  assert.deepEqual(states, ['inactive', 'inactive', 'active', 'away', 'inactive']);
  await client.erase();
  assert.deepEqual(phone.events.eventNames(), []);
});

test("uploads and streams work with React Native's signals and async iterators", async (t) => {
  const { phone, client, shows } = await launch(t, 'dan');
  const controller = new phone.globals.AbortController();
  const upload = () => client.upload({ to: 'bob' }, phone.app.bytes([1, 2]), { signal: controller.signal });
  assert.equal((await upload()).size, 2);
  controller.abort();
  await assert.rejects(async () => upload(), { name: 'cancelled' });
  // Babel compiles an async generator to an object with this key.
  await client.stream({ to: 'bob' }, { '@@asyncIterator': () => ['a', 'b'].values() });
  await shows('ab');
});

test('a second client cannot open the database until the first has closed', async (t) => {
  const { client } = await launch(t, 'eve');
  await assert.rejects(launch(t, 'eve'), { name: 'storage', message: /another client/ });
  await client.close();
  await launch(t, 'eve');
});

test('a write that is cut off at any statement changes nothing', async () => {
  let remaining = Infinity;
  const sqlite = expoSqlite(folder, () => void (remaining-- === 0 && sqlite.closeAll()));
  const open = sqliteStorage(sqlite, 'atomic.db');
  let storage = await open();
  await storage.write({ clear: [], put: [['a', 'old\0']] });
  const put = Array.from({ length: 300 }, (_, i) => [`b${1000 + i}`, i]);
  const batch = { clear: [['a', 'b']], put };
  for (let statement = 0; statement < 5; statement++) {
    remaining = statement;
    await assert.rejects(storage.write(batch));
    storage = await open();
    assert.deepEqual(await storage.range('', '~'), ['old\0']);
  }
  await storage.write(batch);
  assert.deepEqual(await storage.get(['a', ...put.map(([key]) => key)]), [undefined, ...put.keys()]);
  assert.deepEqual(await storage.range('b1001\0', '~', 2), [2, 3]);
  await storage.close();
});
