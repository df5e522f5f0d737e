// Each SDK continues from the storage file that its earlier releases wrote. See tests/data/sdk/README.md.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { DRIVERS } from './lib/drivers.mjs';
import { showsState, withDevice } from './lib/exchange.mjs';
import { LiveDriver } from './lib/live_driver.mjs';
import { hasSdk, RELEASES, startSavedServer } from './lib/releases.mjs';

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
