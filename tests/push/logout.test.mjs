// The logouts of the JavaScript SDK end a device's push notifications. Uses a real server and a mock of APNs.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { after, test } from 'node:test';
import { Accounts, Client } from '../../web/client/node.js';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { apns, environment, Gateway } from './lib.mjs';

const gateway = await Gateway.open(() => ({}));
const push = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
const server = await startServer({ settings: { ...Object.fromEntries(push), CLUSTER_ACCOUNTS: 'on' } });
const accounts = new Accounts(server.url);
after(async () => {
  await server.stop();
  gateway.close();
});

/** Connects a new device, and registers it. */
async function register(t, user, token) {
  const client = new Client({ url: server.url, user, token, file: null });
  t.after(() => client.close());
  await client.connect();
  const pushToken = randomBytes(32).toString('hex');
  await client.registerPush({ platform: 'apns', token: pushToken, app: 'com.example.chat' });
  const isNotified = () => gateway.requests.some(({ path }) => path.endsWith(pushToken));
  return { client, isNotified, device: client.connection.device };
}

/** Asserts that a message to the user notifies only the device `kept`. */
async function assertOnlyNotified(user, kept, ended) {
  const { devices } = await kept.client.pushes();
  assert.deepEqual(
    devices.map(({ device }) => device),
    [kept.device],
  );
  await kept.client.close();
  await server.call(server.token('peer'), 'send', { to: user, body: 'hello', client_msg_id: randomUUID() });
  await until('the other device is notified', kept.isNotified);
  assert.equal(ended.isNotified(), false);
}

test('erase() and logOut() end the notifications of that device only', async (t) => {
  const who = { user: 'ann', password: 'correct horse' };
  const [first, second] = [await accounts.signUp(who), await accounts.logIn(who)];
  const [ended, kept] = [await register(t, 'ann', () => first.token), await register(t, 'ann', () => second.token)];
  await ended.client.erase();
  await accounts.logOut(first.token);
  await assertOnlyNotified('ann', kept, ended);
});

test('a logout with a refreshed token ends the notifications', async (t) => {
  const tokens = [];
  const next = (seconds) => server.token('bob', { jti: randomUUID(), iat: Date.now() / 1000, seconds });
  const kept = await register(t, 'bob', () => next(3600));
  const ended = await register(t, 'bob', () => {
    tokens.push(next(tokens.length === 0 ? 6 : 3600));
    return tokens.at(-1);
  });
  await until('the client has a second token', () => tokens.length === 2);
  await ended.client.pushes(); // follows the refresh
  await ended.client.erase();
  await accounts.logOut(tokens[1]);
  await assertOnlyNotified('bob', kept, ended);
});
