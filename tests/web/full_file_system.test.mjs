// The file system under Chromium's IndexedDB fills up. Unlike a full quota (full_disk.test.mjs), that also keeps the
// browser from opening or deleting a database.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { chromium } from 'playwright-core';
import { LONG_MS, sleep, tempDir, until } from '../lib/cluster.mjs';
import { mountTmpfs, noMounts } from '../lib/mounts.mjs';
import { startServer } from '../lib/server.mjs';
import { launching } from './chromium.mjs';

const DISK_MIB = 64;
const PLAIN = 'chat.test'; // a host name for plain HTTP, which only the test's browser resolves

let server;
before(async () => {
  server = await startServer();
});
after(() => server.stop());

const send = (to, body) => server.call(server.token('doctor'), 'send', { to, body, client_msg_id: randomUUID() });
const seePreview = (page, text) => page.locator('#chats button', { hasText: text }).waitFor();
const databases = (page) => page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name));

/** Opens the app in a new profile, and fills its disk. */
async function begin(t, user, host = '127.0.0.1') {
  const profile = tempDir('profile');
  const disk = join(profile, 'Default/IndexedDB');
  mkdirSync(disk, { recursive: true });
  mountTmpfs(disk, DISK_MIB);
  const args = [...launching.args, `--host-resolver-rules=MAP ${PLAIN} 127.0.0.1`];
  const context = await chromium.launchPersistentContext(profile, { ...launching, args });
  context.setDefaultTimeout(LONG_MS);
  t.after(async () => {
    await context.close();
    execFileSync('umount', ['-l', disk]);
  });
  const counts = { sockets: 0 };
  async function openTab(hash = '') {
    const page = await context.newPage();
    page.on('websocket', () => counts.sockets++);
    await page.goto(`${server.url.replace('127.0.0.1', host)}/${hash}`);
    return page;
  }
  await send(user, 'Your result');
  const page = await openTab(`#token=${server.token(user)}`);
  await seePreview(page, 'Your result');

  const filler = join(disk, 'filler');
  assert.throws(() => writeFileSync(filler, Buffer.alloc(DISK_MIB << 20)), { code: 'ENOSPC' });
  for (let i = 0; i < 3; i++) await send(user, 'refused '.repeat(400));
  await page.locator('#storage-failed').waitFor();
  return { page, openTab, counts, free: () => rmSync(filler) };
}

async function logOut(page) {
  await page.click('#my-menu');
  await page.getByRole('menuitem', { name: 'Log out' }).click();
  await page.getByText('The disk is too full to erase your messages').waitFor();
}

test('a logout warns, and erases the data once there is room, also after a reload', { skip: noMounts }, async (t) => {
  const { page, openTab, free } = await begin(t, 'ann');
  const other = await openTab();
  await seePreview(other, 'refused');
  await logOut(page);
  await other.locator('#login-form').waitFor();
  await other.close();
  await page.reload();
  free();
  await until('the database is deleted', async () => (await databases(page)).length === 0);
});

test('an unfinished erasure does not delete the data of the next login', { skip: noMounts }, async (t) => {
  const { page, openTab, free } = await begin(t, 'bea');
  const deviceIn = (tab) => tab.evaluate(async () => (await import('/app/model.js')).model.client.connection.device);
  const first = await until('the app is online', () => deviceIn(page));
  await logOut(page);
  free();
  const next = await openTab(`#token=${server.token('bea')}`);
  assert.notEqual(await until('the app is online', () => deviceIn(next).catch(() => '')), first);
  await sleep(6000); // the first tab's retry
  assert.equal((await databases(next)).length, 1);
});

test('on plain HTTP, a tab that opens on a full disk shares the engine', { skip: noMounts }, async (t) => {
  const { page, openTab, counts, free } = await begin(t, 'cat', PLAIN);
  const other = await openTab();
  await seePreview(other, 'refused');
  free();
  for (const tab of [page, other]) await tab.locator('#storage-failed').waitFor({ state: 'detached' });
  const { sockets } = counts;
  await send('cat', 'Afterwards');
  for (const tab of [page, other]) await seePreview(tab, 'Afterwards');
  await sleep(3000); // tabs with an engine each would replace one another without end
  assert.ok(counts.sockets - sockets <= 2, `${counts.sockets - sockets} new connections`);
});
