// Each SDK continues from the storage file that its earlier releases wrote. See tests/data/sdk/README.md.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { DRIVERS } from './lib/drivers.mjs';
import { showsState, withDevice } from './lib/exchange.mjs';
import { LiveDriver } from './lib/live_driver.mjs';
import { hasSdk, RELEASES, releasesWith, startSavedServer, UPLOAD_TEXT, unpackApp } from './lib/releases.mjs';
import { wiretap } from './lib/wiretap.mjs';

const resyncs = (server) => /^parley_edge_resyncs_total\S* (\d+)/m.exec(server.command('status', '--metrics'))[1];

for (const release of Object.keys(RELEASES)) {
  const read = (file) => readFileSync(`tests/data/sdk/${release}/${file}`);

  for (const [sdk, build] of Object.entries(DRIVERS)) {
    if (!hasSdk(release, sdk)) continue;
    test(`the ${sdk} SDK continues from the storage of ${release}`, async (t) => {
      const command = await build();
      const saved = JSON.parse(read(`${sdk}.json`));
      const server = await startSavedServer(release);
      const app = new LiveDriver(command, server, sdk);
      t.after(() => Promise.all([app.kill(), server.stop()]));
      writeFileSync(app.file, gunzipSync(read(`${sdk}.gz`)));

      // While the server is down, only the file can supply the state.
      await server.kill('SIGTERM');
      app.start();
      const unsent = { client_msg_id: 'unsent-1', body: 'unsent' };
      await app.shows({ pending: [unsent] });
      await showsState(app, saved);

      await app.kill();
      await server.start();
      await server.until('its own test login is over', () => server.output.includes('parley is up'));
      const before = resyncs(server);
      app.start();
      const chat = saved.group;
      await app.call('open', { chat });
      await app.shows({ pending: [], messages: [...saved.messages[chat], { body: 'missed' }, unsent] });
      assert.equal(resyncs(server), before, 'the SDK resumes from its cursor');
      const { messages } = await withDevice(server, 'ann', (ann) => ann.history(chat));
      assert.deepEqual(
        messages.slice(-2).map(({ body }) => body),
        ['missed', 'unsent'],
      );
    });
  }
}

const bodies = (...texts) => texts.map((body) => ({ body }));

for (const [release] of releasesWith('threads')) {
  for (const [sdk, build] of Object.entries(DRIVERS)) {
    test(`the ${sdk} SDK continues the threads and the upload of ${release}`, async (t) => {
      const command = await build();
      const { file, chat, threads, upload } = unpackApp(release, `${sdk}-threads`);
      const server = await startSavedServer(release, { settings: { MEDIA_FREE_MIN_MIB: 1 } });
      const tap = await wiretap(t, server);
      const app = new LiveDriver(command, tap, `${sdk}-threads`, file);
      app.threads = true;
      t.after(() => Promise.all([app.kill(), server.stop()]));

      // While the server is down, only the files can supply the state.
      await server.kill('SIGTERM');
      app.start();
      await app.call('open', { chat, thread: threads.unread });
      await app.shows({
        root: { body: 'unread', replies: 1 },
        messages: [{ body: 'reply to unread', thread_only: true }],
        threads: [
          { thread: threads.unread, unread: 1, mentions: 1 },
          { thread: threads.read, unread: 0 },
        ],
        pending: [{ body: 'file', files: [{ name: 'n.txt' }] }, { body: 'unsent' }],
      });

      await app.kill();
      await server.start();
      await server.until('its own test login is over', () => server.output.includes('parley is up'));
      const before = resyncs(server);
      app.start();
      await app.call('open', { chat, thread: threads.unread });
      await app.shows({
        pending: [],
        messages: bodies('reply to unread', 'missed'),
        threads: [
          { thread: threads.read, unread: 0 },
          { thread: threads.unread, unread: 2, mentions: 1 },
        ],
      });
      assert.equal(resyncs(server), before, 'the SDK resumes from its cursor');

      const ann = async (type, fields) => (await server.call(server.token('ann'), type, { chat, ...fields })).frame;
      const [{ seq, attachments }, reply] = (await ann('history')).messages.slice(-2);
      assert.deepEqual([reply.body, reply.thread, reply.thread_only], ['unsent', threads.read, true]);
      const [{ ref }] = attachments;
      assert.ok(ref.includes(upload.id), 'the SDK continues the same upload');
      const hasSeenOffset = ['Upload-Offset', 'upload-offset'].some((name) => tap.hasSeen(`${name}: ${upload.offset}`));
      assert.ok(hasSeenOffset, 'the SDK sends only the missing bytes');
      const { url } = await ann('download', { seq, ref });
      assert.equal(await (await fetch(new URL(url, server.url))).text(), UPLOAD_TEXT);
    });
  }
}
