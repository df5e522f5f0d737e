// Each SDK continues from the storage file that its earlier releases wrote. See tests/data/sdk/README.md.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Client } from '../../web/client/node.js';
import { caller } from '../lib/level10.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { showsState, withDevice } from './lib/exchange.mjs';
import { LiveDriver } from './lib/live_driver.mjs';
import { hasSdk, inTenant, RELEASES, releasesWith, startSavedServer, UPLOAD_TEXT, unpackApp } from './lib/releases.mjs';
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

for (const [sdk, build] of Object.entries(DRIVERS).filter(([sdk]) => sdk !== 'javascript')) {
  test(`the ${sdk} SDK converts the single row in which 1.5.0 has all contacts`, async (t) => {
    const server = await startSavedServer('1.5.0');
    const app = new LiveDriver(await build(), server, sdk);
    t.after(() => Promise.all([app.kill(), server.stop()]));
    await server.kill('SIGTERM');
    writeFileSync(app.file, gunzipSync(readFileSync(`tests/data/sdk/1.5.0/${sdk}.gz`)));
    /** @param {string} sql */
    const query = (sql) => {
      using database = new DatabaseSync(app.file);
      return database.prepare(sql).all();
    };
    query(`REPLACE INTO parley VALUES ('contacts', '{"ann":"Annie","team/bob":""}')`);

    for (let starts = 0; starts < 2; starts++) {
      app.start();
      await app.shows({ chats: [{}, { title: 'Annie' }, {}] });
      await app.close();
      const keys = query(`SELECT key FROM parley WHERE key LIKE 'contact%' ORDER BY key`).map(({ key }) => key);
      assert.deepEqual(keys, ['contact/ann', 'contact/team/bob']);
    }
  });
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

/** Unpacks the app of a family's tenant, and starts its server. `launch` starts the app with a tenant's token. */
async function openTenantApp(t, release, sdk, name = 'tenant') {
  const command = await DRIVERS[sdk]();
  const { file, ...saved } = unpackApp(release, `${sdk}-${name}`);
  const server = await startSavedServer(release, { settings: { MEDIA_FREE_MIN_MIB: 1 } });
  t.after(() => server.stop());
  function launch(tenant) {
    const app = new LiveDriver(command, inTenant(server, tenant), 'ann', file);
    t.after(() => app.kill());
    app.start();
    return app;
  }
  return { ...saved, server, launch, annIn: (tenant) => caller(server, server.token('ann', { tenant })) };
}

/** @param {Awaited<ReturnType<typeof openTenantApp>>} saved */
async function assertContinuesInTenant({ server, launch, annIn, tenant, chat }) {
  // While the server is down, only the files can supply the state.
  await server.kill('SIGTERM');
  const app = launch(tenant);
  await app.call('open', { chat });
  await app.shows({
    chats: [{ draft: 'draft' }],
    messages: [{ kind: 'created' }, { body: 'cached' }],
    pending: bodies('unsent', 'file'),
  });

  await server.start();
  await app.call('network_changed', {});
  await app.shows({
    chats: [{ draft: 'draft' }],
    messages: [{ kind: 'created' }, ...bodies('cached', 'unsent', 'file')],
    pending: [],
    changes: [],
  });
  const ann = annIn(tenant);
  const { seq, attachments } = (await ann('history', { chat })).messages.at(-1);
  const { url } = await ann('download', { chat, seq, ref: attachments[0].ref });
  assert.equal(await (await fetch(new URL(url, server.url))).text(), 'unsent file');
}

for (const [release] of releasesWith('tenants')) {
  for (const sdk of Object.keys(DRIVERS)) {
    test(`the ${sdk} SDK keeps the draft and the unsent messages of a tenant's storage of ${release}`, async (t) => {
      await assertContinuesInTenant(await openTenantApp(t, release, sdk));
    });

    // In a storage of 1.3.0, only the push registration names the tenant.
    test(`the ${sdk} SDK refuses another tenant on a storage of ${release}, and erases nothing`, async (t) => {
      const saved = await openTenantApp(t, release, sdk);
      const { chat, other } = saved;
      const app = saved.launch(other);
      await app.shows({ connection: 'closed' });
      await assert.rejects(app.call('history', { chat }), /wrong_user/);
      await app.close();
      assert.equal((await saved.annIn(other)('history', { chat })).last_seq, 1, 'the other tenant has a message');
      await assertContinuesInTenant(saved);
    });
  }
}

for (const [release] of releasesWith('polls')) {
  for (const sdk of Object.keys(DRIVERS)) {
    test(`the ${sdk} SDK keeps the tenant, the cleared chat, the polls and the vote of ${release}`, async (t) => {
      const { server, launch, annIn, tenant, other, chat, cleared } = await openTenantApp(t, release, sdk, 'polls');
      const stranger = launch(other);
      await stranger.shows({ connection: 'closed' });
      await assert.rejects(stranger.call('history', { chat }), /wrong_user/);
      await stranger.close();

      // While the server is down, only the files can supply the state.
      await server.kill('SIGTERM');
      const app = launch(tenant);
      await app.call('open', { chat: cleared });
      await app.shows({ chats: [{ chat }, { chat: cleared, cleared: true, last: null }], messages: [] });
      await app.call('open', { chat });
      const voted = { poll: { options: 2, choices: 1 }, reactions: [{ reaction: '2️⃣', count: 1, mine: true }] };
      await app.shows({ messages: [{ kind: 'created' }, voted], pending: [{}], changes: [{}, {}] });

      await server.start();
      await app.call('network_changed', {});
      const unsent = { options: 3, choices: 2 };
      await app.shows({ messages: [{ kind: 'created' }, voted, { poll: unsent }], pending: [], changes: [] });
      const polls = (await annIn(tenant)('history', { chat })).messages.filter(({ poll }) => poll);
      assert.deepEqual([polls[0].reactions, polls[1].poll], [voted.reactions, unsent]);
      await app.call('open', { chat: cleared });
      await app.shows({ messages: bodies('missed'), has_more: false });
    });
  }
}

for (const [release] of releasesWith('votes')) {
  for (const [sdk, build] of Object.entries(DRIVERS)) {
    test(`the ${sdk} SDK keeps the channel vote, and the forward, leave and clear of ${release}`, async (t) => {
      const command = await build();
      const { file, channel, left, source, target } = unpackApp(release, `${sdk}-votes`);
      const server = await startSavedServer(release);
      const app = new LiveDriver(command, server, `${sdk}-votes`, file);
      t.after(() => Promise.all([app.kill(), server.stop()]));
      const vote = (reaction) => ({ reactions: [{ reaction, count: 1, mine: true }] });

      // While the server is down, only the file can supply the state.
      await server.kill('SIGTERM');
      app.start();
      await app.call('open', { chat: channel });
      await app.shows({
        messages: [{ kind: 'created' }, vote('1️⃣'), { reactions: [] }],
        pending: [{}],
        changes: [{ type: 'chat.leave' }, { type: 'chat.clear' }],
      });
      await app.shows(({ chats }) => {
        assert.ok(chats.some(({ chat }) => chat === left));
        return { chats: chats.map(({ chat }) => (chat === left ? { role: 'none' } : {})) };
      });

      await server.start();
      await app.call('network_changed', {});
      await app.shows({ messages: [{ kind: 'created' }, vote('1️⃣'), vote('2️⃣')], pending: [], changes: [] });
      const ann = caller(server, server.token('ann'));
      assert.equal((await ann('history', { chat: target })).messages.at(-1).body, 'forwarded');
      // Only the era in its row lets the clear cover the entry of the leave, which ends the chat.
      const { kind, seq } = (await ann('history', { chat: source })).messages.at(-1);
      assert.equal(kind, 'left');
      await app.shows({ chats: [{ chat: target }, { chat: channel }, { chat: left }] });
      const { chats } = await caller(server, server.token(app.user))('heads', { chats: [source] });
      assert.equal(chats[0].cleared_seq, seq);
    });
  }
}

for (const [release] of releasesWith('annotations')) {
  for (const [sdk, build] of Object.entries(DRIVERS)) {
    test(`the ${sdk} SDK keeps the contacts, annotations, ended chat and changed fields of ${release}`, async (t) => {
      const [command, user] = [await build(), `${sdk}-annotations`];
      const { file, chat, ended, forgotten } = unpackApp(release, user);
      const server = await startSavedServer(release, { settings: { EDGE_EDIT_S: 0 } }); // the queued edit is years old
      const app = new LiveDriver(command, server, user, file);
      t.after(() => Promise.all([app.kill(), server.stop()]));
      const direct = { chat, title: 'Annie', unread: 2 }; // the agent's message counts, and reads no other
      const messages = [
        { body: 'Servus', unedited: false, patched_keys: ['mood'], metadata: { mood: 'friendly' } },
        { unedited: true, patched_keys: ['parley.buttons'], metadata: { 'parley.buttons': [{ label: 'Yes' }] } },
        { sender: user, via: 'Calendar', keep_unread: true },
      ];

      // While the server is down, only the file can supply the state.
      await server.kill('SIGTERM');
      app.start();
      await app.call('open', { chat });
      await app.shows({
        chats: [direct, { chat: forgotten }],
        messages,
        changes: [{ type: 'message.edit' }, { type: 'settings' }, { type: 'chat.delete' }],
      });

      await server.start();
      await server.until('its own test login is over', () => server.output.includes('parley is up'));
      await app.call('network_changed', {});
      await app.shows({ chats: [direct], messages, changes: [] });
      const tablet = new Client({ url: server.url, user, token: () => server.token(user), file: null });
      t.after(() => tablet.close());
      await tablet.connect();
      await server.until('a new device has the settings', () => tablet.me.settings.hideRead);
      assert.equal(tablet.me.settings.requests, true, "the queued request keeps the other device's change");

      // No chat has needed the second contact so far.
      const { chat: second } = await caller(server, server.token('bob'))('send', { to: user, body: 'hello' });
      await caller(server, server.token('ann'))('chat.add', { chat: ended, members: [user] });
      await app.shows({ chats: [{ chat: ended, role: 'member' }, { chat: second, title: 'Bobby' }, direct] });
      await app.call('open', { chat: ended });
      await app.shows({ messages: [{ kind: 'added' }], has_more: false });
    });
  }
}
