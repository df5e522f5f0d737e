// Tests `push.remove`, which deletes a push registration with its secret instead of a token (docs/guides/push.md).
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { startServer } from '../lib/server.mjs';
import { Gateway, apns, environment } from '../push/lib.mjs';

const random = () => randomBytes(16).toString('hex');
let gateway, server;

before(async () => {
  gateway = await Gateway.open(() => ({ status: 200 }));
  const push = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
  server = await startServer({ settings: { ...Object.fromEntries(push), CLUSTER_TENANTS: 'default acme' } });
});
after(async () => {
  await server.stop();
  gateway.close();
});

/** Sends one request from a new session of the user's device `phone`. */
async function fromPhone(user, type, fields, claims) {
  const phone = new Client(server, user, { device: 'phone' });
  phone.token = server.token(user, claims);
  await phone.start();
  return phone.request(type, fields).finally(() => phone.stop());
}
const register = (user, secret, claims) =>
  fromPhone(user, 'device.push', { platform: 'apns', token: random(), secret }, claims);
const isRegistered = async (user, claims) =>
  (await server.call(server.token(user, claims), 'pushes', {})).frame.devices?.length === 1;

async function remove(user, secret, fields) {
  const { status, frame } = await server.call(null, 'push.remove', { user, device: 'phone', secret, ...fields });
  assert.deepEqual([status, frame], [200, { type: 'done' }]);
}

test('only the secret removes a registration, also after a restart, and every response is the same', async () => {
  const secret = random();
  await register('ann', secret);
  await server.restart();
  await remove('ann', random());
  await remove('ann', secret, { device: 'tablet' });
  await remove('ann', secret, { tenant: 'acme' });
  await remove('ann', secret, { tenant: 'unknown' });
  await remove('unknown', secret);
  assert.ok(await isRegistered('ann'));
  await remove('ann', secret);
  assert.ok(!(await isRegistered('ann')));
  await remove('ann', secret);
});

test('an old secret does not remove a later registration', async () => {
  for (const later of [random(), undefined]) {
    const secret = random();
    await register('bob', secret);
    await register('bob', later);
    await remove('bob', secret);
    assert.ok(await isRegistered('bob'));
  }
});

test('a delayed registration cannot undo a removal', async () => {
  const secret = random();
  await register('cyd', secret);
  await fromPhone('cyd', 'device.push', {});
  await register('cyd', secret);
  await remove('cyd', secret);
  await server.restart();
  await assert.rejects(register('cyd', secret), /conflict: secret: was already used/);
  assert.ok(!(await isRegistered('cyd')));
  await register('cyd', random());
  assert.ok(await isRegistered('cyd'));
});

test('welcome names the feature, and the tenant that the removal needs', async () => {
  const [secret, claims] = [random(), { tenant: 'acme' }];
  const welcome = async (token) => {
    const body = JSON.stringify({ type: 'hello', id: 1, device: 'tab', features: ['state'] });
    const init = { method: 'POST', body, headers: { Authorization: `Bearer ${token}` } };
    const frames = (await (await fetch(`${server.url}/v1/poll`, init)).text()).trim().split('\n');
    return frames.map((line) => JSON.parse(line)).find(({ type }) => type === 'welcome');
  };
  const { tenant, features } = await server.until('a welcome', () => welcome(server.token('dan', claims)));
  assert.ok(features.includes('push_secret'));
  assert.equal((await server.until('a welcome', () => welcome(server.token('dan')))).tenant, undefined);
  await register('dan', secret, claims);
  await remove('dan', secret);
  assert.ok(await isRegistered('dan', claims));
  await remove('dan', secret, { tenant });
  assert.ok(!(await isRegistered('dan', claims)));
});

test('malformed requests are rejected', async () => {
  const good = { user: 'eve', device: 'phone', secret: random() };
  for (const bad of [
    { secret: 'short' },
    { secret: 's'.repeat(129) },
    { user: '' },
    { device: '/' },
    { tenant: '/' },
  ]) {
    const { status, frame } = await server.call(null, 'push.remove', { ...good, ...bad });
    assert.deepEqual([status, frame.message.split(':')[0]], [400, Object.keys(bad)[0]]);
  }
  await assert.rejects(register('eve', 'short'), /invalid: secret/);
  await assert.rejects(fromPhone('eve', 'push.remove', good), /single HTTP request/);
});

test('removals count towards the rate limit of logins per address', async () => {
  await server.restart({ EDGE_ADDRESS_HELLOS: 1, EDGE_TRUSTED_PROXIES: '127.0.0.1' });
  const options = { retry: false, headers: { 'X-Forwarded-For': '198.51.100.7' } };
  const guess = () => server.call(null, 'push.remove', { user: 'eve', device: 'phone', secret: random() }, options);
  await server.until('a guess is rate limited', async () =>
    (await Promise.all(Array.from({ length: 30 }, guess))).some(({ frame }) => frame.name === 'rate_limited'),
  );
});
