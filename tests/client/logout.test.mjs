// The clients report that a logout has ended their token, and erase nothing. Uses a real server.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { WebSocket } from '../../examples/websocket.mjs';
import { Accounts, Client } from '../../web/client/node.js';
import { Parley } from '../../web/parley.js';
import '../lib/browser_globals.mjs';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

// Unlike a browser's, the example's socket cannot be closed before it has opened.
globalThis.WebSocket ??= class extends WebSocket {
  close(code) {
    if (this.socket) super.close(code);
  }
};

const server = await startServer({ settings: { CLUSTER_ACCOUNTS: 'on' } });
after(() => server.stop());
const accounts = new Accounts(server.url);
const password = 'correct horse';
await accounts.signUp({ user: 'peer', password });

const ENDINGS = {
  logout: [true, ({ token }) => accounts.logOut(token)],
  everywhere: [true, ({ token }) => accounts.logOut(token, { everywhere: true })],
  deletion: [true, ({ token }) => accounts.remove(token, password)],
  password: [false, ({ token, user }) => accounts.setPassword(token, { user, password, newPassword: 'correct pony' })],
};

for (const [name, [loggedOut, end]] of Object.entries(ENDINGS))
  test(`${name}: loggedOut is ${loggedOut} in the session, at each login and over HTTP`, async (t) => {
    const account = await accounts.signUp({ user: name, password });
    const client = new Client({ url: server.url, user: account.user, token: () => account.token });
    t.after(() => client.close());
    const flags = [];
    client.on('connection', ({ error }) => error?.name === 'unauthorized' && flags.push(Boolean(error.loggedOut)));
    await client.connect();
    await client.send({ to: 'peer', body: 'hello' });
    await end(account);
    await until('the token has been refused twice', () => flags.length >= 2);
    assert.deepEqual(flags.slice(0, 2), [loggedOut, loggedOut]);
    assert.equal(client.chats.length, 1);
    const refusal = await until('HTTP refuses it', () =>
      accounts.remove(account.token, 'wrong horse').catch((error) => error.name === 'unauthorized' && error),
    );
    assert.equal(Boolean(refusal.loggedOut), loggedOut);
  });

test('web/parley.js has loggedOut when it reports the end', async (t) => {
  const { token } = await accounts.signUp({ user: 'page', password });
  const page = new Parley({ url: server.wsUrl, token, device: 'web', storage: null });
  t.after(() => page.close());
  page.connect();
  await once(page, 'live');
  assert.equal(page.loggedOut, false);
  await Promise.all([once(page, 'fatal'), accounts.logOut(token)]);
  assert.equal(page.loggedOut, true);
});
