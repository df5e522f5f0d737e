// The offline client continues from the storage file of each release that has one. See tests/data/sdk/README.md.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Client } from '../../web/client/offline/node.js';
import { Drafts } from '../../web/client/react/drafts.js';
import { tempDir, until } from '../lib/cluster.mjs';
import { hasSdk, releasesWith, startSavedServer } from '../sdk/lib/releases.mjs';

const SETTINGS = { MEDIA_FREE_MIN_MIB: 1, EDGE_EDIT_S: 0 }; // the queued edit is years old
const texts = ({ messages }) => messages.filter(({ kind }) => kind === 'text');

for (const [release] of releasesWith('offline')) {
  test(`the offline client continues from the storage of ${release}`, async (t) => {
    const file = join(tempDir('offline'), 'storage');
    writeFileSync(file, gunzipSync(readFileSync(`tests/data/sdk/${release}/offline.gz`)));
    const server = await startSavedServer(release, { settings: SETTINGS });
    const client = new Client({ url: server.wsUrl, user: 'oli', token: () => server.token('oli'), file });
    t.after(() => client.close().then(() => server.stop()));
    let resyncs = 0;
    client.on('reset', () => void resyncs++);

    // While the server is down, only the file can supply the state.
    await server.kill('SIGTERM');
    await client.connect();
    const [{ id: chat }] = client.chats;
    const outbox = () => client.pending.map(({ type, error }) => [type, error?.name]);
    const rejected = ['message.pin', 'not_found'];
    assert.deepEqual(outbox(), [
      rejected,
      ['message.edit', undefined],
      ['message.react', undefined],
      ['send', undefined],
    ]);
    assert.equal(
      await client.pendingFileUrl(client.pending.at(-1).files[0].id),
      `data:image/png;base64,${btoa('cat')}`,
    );
    assert.deepEqual(
      texts(await client.history(chat)).map(({ body }) => body),
      ['cached', 'edited'],
    );

    await server.start();
    client.networkChanged();
    await until('the outbox is sent', () => client.pending.length === 1);
    assert.deepEqual(outbox(), [rejected]);
    assert.equal(resyncs, 0, 'the client resumes from its cursor');
    const { frame } = await server.call(server.token('ann'), 'history', { chat });
    const stored = texts(frame);
    assert.deepEqual(
      stored.map(({ body }) => body),
      ['cached', 'edited', 'missed', 'unsent'],
    );
    assert.deepEqual(stored[0].reactions, [{ reaction: '👍', count: 1 }]);
    const { seq, attachments } = stored.at(-1);
    assert.equal(await (await client.file(chat, seq, attachments[0].ref)).text(), 'cat');

    if (!hasSdk(release, 'drafts')) return;
    const drafts = new Drafts(client);
    drafts.subscribe(() => {});
    await until('the draft is restored', () => drafts.get({ chat, thread: stored[0].seq }).text === 'thread draft');
  });
}
