// Until its upgrade is finalized, release 2.0.0 ignores the list `changed`, and would clear the other fields.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { WebSocket } from '../../../examples/websocket.mjs';
import { Client } from '../../../web/client/node.js';
import { Backend } from '../../../web/client/server/index.js';
import { Parley } from '../../../web/parley.js';
import { callApi } from '../../lib/api.mjs';
import '../../lib/browser_globals.mjs';
import { until } from '../../lib/cluster.mjs';
import { version } from '../../lib/versions.mjs';
import { startSavedServer } from '../../sdk/lib/releases.mjs';

globalThis.WebSocket ??= WebSocket;

const { binary, skip } = version('previous');
const UNSUPPORTED = { name: 'unsupported', message: /finalize/ };

test('the SDKs change no setting until the upgrade to the previous release is finalized', { skip }, async (t) => {
  const server = await startSavedServer('1.5.0', { binary });
  const command = (...args) =>
    execFileSync(binary, [...args, '--data', server.data], { encoding: 'utf8', stdio: 'pipe' }).trim();
  const token = server.token('zoe');
  const connect = async () => {
    const client = new Client({ url: server.url, user: 'zoe', token: () => token, file: null });
    t.after(() => client.close());
    await client.connect();
    return client;
  };
  const page = new Parley({ url: server.wsUrl, token, device: 'page', storage: null });
  t.after(() => page.close());
  page.connect();
  const client = await connect();
  t.after(() => server.stop());
  const backend = new Backend({ url: server.url, key: command('key', 'make', 'settings', '--rights', 'manage,as') });
  await until('the server has read the key', () => backend.call('ping').catch(() => false));
  await callApi(server, token, 'settings', { hide_read: true });

  await assert.rejects(client.saveSettings({ requests: true }), UNSUPPORTED);
  await assert.rejects(client.request('settings', { requests: true, changed: ['requests'] }), UNSUPPORTED);
  await assert.rejects(page.saveSettings({ requests: true }), { message: /finalize/ });
  await assert.rejects(backend.call('settings', { as: 'zoe', requests: true }), UNSUPPORTED);
  await client.send({ to: 'bob', body: 'works' });
  assert.deepEqual(client.me.settings, { hideRead: true });

  command('cluster', 'finalize');
  await backend.call('settings', { as: 'zoe', requests: true });
  await (await connect()).saveSettings({ push: { locale: 'de' } });
  await until('the changes arrive', () => client.me.settings.push);
  const { hideRead, requests, push } = client.me.settings;
  assert.deepEqual([hideRead, requests, push.locale], [true, true, 'de']);
});
