// The Python SDK's encrypted bot continues from the folder that its earlier releases wrote. See
// tests/data/sdk/README.md.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releasesWith, startSavedServer, unpackApp } from './lib/releases.mjs';
import { BOT, botDevices, runBot } from './lib/saved_bot.mjs';

for (const [release] of releasesWith('bot')) {
  test(`the Python bot continues from the keys and the position of ${release}`, async (t) => {
    const { file, chat, devices } = unpackApp(release, BOT);
    const server = await startSavedServer(release);
    t.after(() => server.stop());
    const next = ['next', {}];
    const [first, second, sent] = await runBot('.', server, file, next, next, ['send', { chat, body: 'new' }]);
    assert.deepEqual([first.body, second.body, sent.seq], ['unhandled', 'missed', second.seq + 1]);
    assert.deepEqual(await botDevices(server), devices);
  });
}
