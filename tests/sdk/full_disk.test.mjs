// Each native SDK's own SQLite storage on a file system that fills up.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { mountTmpfs, noMounts } from '../lib/mounts.mjs';
import { startServer } from '../lib/server.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { LiveDriver } from './lib/live_driver.mjs';

const { javascript: _, ...native } = DRIVERS; // see tests/client/full_disk.test.mjs

for (const [sdk, driver] of Object.entries(native)) {
  test(`${sdk}: a full disk rejects a send, and the next client has lost nothing`, { skip: noMounts }, async (t) => {
    const [server, folder] = [await startServer(), tempDir('small')];
    mountTmpfs(folder, 2);
    const app = new LiveDriver(driver(), server, 'ann', join(folder, 'storage'));
    t.after(async () => {
      await Promise.all([app.kill(), server.stop()]);
      execFileSync('umount', ['-l', folder]);
    });
    app.start();
    const { chat } = await app.call('send', { to: 'bob', body: 'stored' });

    const filler = join(folder, 'filler');
    assert.throws(() => writeFileSync(filler, Buffer.alloc(4 << 20)), { code: 'ENOSPC' });
    await assert.rejects(app.call('send', { chat, body: 'refused '.repeat(10000) }), /failed with storage/);
    await server.call(server.token('bob'), 'send', { chat, body: 'meanwhile', client_msg_id: 'meanwhile' });
    await app.kill();

    rmSync(filler);
    app.start();
    await app.call('open', { chat });
    await app.shows({ messages: [{ body: 'stored' }, { body: 'meanwhile' }] });
    assert.ok(!readdirSync(folder).includes('storage.damaged'));
  });
}
