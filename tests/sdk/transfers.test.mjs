// Each SDK sends and receives a large file over a link that drops after every megabyte, and is killed halfway.
// Each also uploads through a proxy that blocks tus.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, tempDir, until } from '../lib/cluster.mjs';
import { DroppingLink } from '../lib/dropping_link.mjs';
import { BLOCKS_TUS, Firewall } from '../lib/firewall.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { LiveDriver } from './lib/live_driver.mjs';

const MIB = 1024 * 1024;
const TEXT = randomBytes(5 * MIB).toString('hex');
const TRANSFER_MS = 120000;

for (const [sdk, build] of Object.entries(DRIVERS)) {
  test(`the ${sdk} SDK transfers 10 MiB in under 13 MiB, across dropped connections and a kill`, async (t) => {
    const command = await build();
    const all = { MEDIA_DIR: tempDir('media'), MEDIA_FREE_MIN_MIB: 1 };
    const cluster = await Cluster.up({ edges: 1, routers: 1, replicas: 1, env: { all } });
    t.after(() => cluster.stop({ quiet: true }));
    const link = await DroppingLink.open(cluster.port, 1000000);
    t.after(() => link.close());
    const server = { port: link.port, token: (user) => cluster.token(user) };
    const [ann, bob] = ['ann', 'bob'].map((user) => new LiveDriver(command, server, user));
    t.after(() => Promise.all([ann.kill(), bob.kill()]));

    // Calls `begin`, kills the app at half of the file, and starts it again. Reports each drop as a phone would.
    async function interrupt(app, begin) {
      link.bytes = 0;
      link.onDrop = () => app.begin('network_changed', {});
      await begin();
      await until('half of the file has passed', () => link.bytes > 5 * MIB, TRANSFER_MS);
      link.onDrop = () => {};
      await app.kill();
      app.start();
      await app.shows({ connection: 'online' });
      link.onDrop = () => app.begin('network_changed', {});
    }
    function checkBytes(what) {
      t.diagnostic(`${what}: ${(link.bytes / MIB).toFixed(2)} MiB`);
      assert.ok(link.bytes > 10 * MIB && link.bytes < 13 * MIB, `${link.bytes} bytes`);
    }
    async function download(app, place) {
      const id = app.begin('download', place);
      const { value, error } = await until('the download ends', () => app.results.get(id), TRANSFER_MS);
      assert.ifError(error);
      assert.ok(Buffer.from(value.base64, 'base64').toString() === TEXT, 'the file differs');
    }

    ann.start();
    await ann.shows({ connection: 'online' });
    if (!ann.supports('resume')) return t.skip('needs resume');
    const { chat } = await ann.call('send', { to: 'bob', body: 'first' });
    await interrupt(ann, () => {
      ann.begin('send', { chat, files: [{ name: 'video.mp4', content_type: 'video/mp4', text: TEXT }] });
      return until('the upload begins', () => link.bytes > 100000).then(() =>
        ann.begin('send', { chat, body: 'next' }),
      );
    });
    await until('the whole file has passed', () => link.bytes > 10 * MIB, TRANSFER_MS);
    await ann.shows({ pending: [], chats: [{ last: { body: 'next' } }] });
    checkBytes('upload');
    if (!ann.supports('file_cache')) return;

    bob.start();
    await bob.shows({ connection: 'online', chats: [{}] });
    const { seq, attachments } = (await bob.history(chat)).at(-2);
    const place = { chat, seq, ref: attachments[0].ref };
    await interrupt(bob, () => bob.begin('download', place));
    await download(bob, place);
    checkBytes('download');

    link.close();
    for (const app of [ann, bob]) await download(app, place);
  });

  test(`the ${sdk} SDK uploads through a proxy that blocks tus`, async (t) => {
    const command = await build();
    const all = { MEDIA_DIR: tempDir('media'), MEDIA_FREE_MIN_MIB: 1 };
    const cluster = await Cluster.up({ edges: 1, routers: 1, replicas: 1, env: { all } });
    t.after(() => cluster.stop({ quiet: true }));
    const text = TEXT.slice(0, MIB);
    const uploads = Object.entries(BLOCKS_TUS).map(async ([name, newRule], i) => {
      const firewall = await Firewall.open(cluster.port);
      firewall.rule = newRule();
      const app = new LiveDriver(command, { port: firewall.port, token: (user) => cluster.token(user) }, `user${i}`);
      t.after(() => app.kill().then(() => firewall.close()));
      app.start();
      await app.shows({ connection: 'online' });
      const id = app.begin('send', { to: 'bob', files: [{ name: 'video.mp4', content_type: 'video/mp4', text }] });
      const { value, error } = await until(`${name}: the message is sent`, () => app.results.get(id), TRANSFER_MS);
      assert.equal(error, undefined, name);
      const [, file] = /parley:(\w{32})/.exec((await app.history(value.chat)).at(-1).attachments[0].ref);
      assert.ok(readFileSync(join(all.MEDIA_DIR, file.slice(-2), file), 'utf8') === text, `${name}: the file differs`);
    });
    await Promise.all(uploads);
  });
}
