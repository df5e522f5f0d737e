// The backend can manage a tenant that is at its limits, and webhooks that hang for one tenant do not delay another.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { Backend } from '../../web/client/server/index.js';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, run, signToken, until } from '../lib/cluster.mjs';

const TENANTS = 'default org-*';
const hanging = new Set();
const received = new Set();
let cluster, backend;
let hangingTenant = 'org-slow';

const webhook = createServer(async (request, response) => {
  const { tenant, chat } = await json(request);
  if (tenant === hangingTenant) {
    hanging.add(response);
    response.on('close', () => hanging.delete(response));
  } else {
    received.add(chat);
    response.end();
  }
});

const config = () => `
tenant
    org-full
        sockets = 1
push
    allow = "127.0.0.0/8"
hook
    app
        url = "http://127.0.0.1:${webhook.address().port}"
        secret_file = hook.key
        events = message
`;

before(async () => {
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  cluster = await Cluster.make({
    edges: 1,
    routers: 1,
    shards: 2,
    push: 1,
    env: { all: { CLUSTER_TENANTS: TENANTS } },
  });
  writeFileSync(join(cluster.data, 'hook.key'), randomBytes(32).toString('base64'), { mode: 0o600 });
  appendFileSync(join(cluster.data, 'cluster.conf'), config());
  const args = ['key', 'make', 'backend', '--tenant', 'org-*', '--rights', 'read,send,manage,as,users,erase,admin'];
  const env = { ...process.env, PARLEY_CLUSTER_TENANTS: TENANTS };
  const key = await text(run(parley, [...args, '--data', cluster.data], { env, stdio: 'pipe' }).stdout);
  backend = new Backend({ url: `http://127.0.0.1:${cluster.port}`, key: key.trim() });
  for (const name of cluster.names()) cluster.start(name);
  await until('the cluster is ready', () => backend.tenant('org-1').call('chat.list'));
});
after(async () => {
  webhook.close();
  webhook.closeAllConnections();
  await cluster.stop({ quiet: true });
});

/** Sends a message to each of `count` new chats, and returns their IDs. */
async function send(tenant, prefix, count) {
  const post = (_, i) => backend.tenant(tenant).call('send', { as: `${prefix}${i}`, to: `zoe-${tenant}`, body: 'hi' });
  return (await Promise.all(Array.from({ length: count }, post))).map(({ chat }) => chat);
}

const arrive = (chats) => until('the webhook has all chats', () => chats.every((chat) => received.has(chat)));

test('a tenant that hangs on two shards leaves a quarter of the connections free', async () => {
  await arrive(await send('org-1', 'early', 30)); // on both shards
  const delayed = await send('org-slow', 'user', 60);
  await until('the requests hang', () => hanging.size >= 12);
  await arrive(await send('org-1', 'late', 10));
  assert.ok(hanging.size <= 12, `${hanging.size} requests hang`);
  hangingTenant = undefined;
  for (const response of hanging) response.writeHead(500).end();
  await arrive(delayed);
});

test('the backend bans, revokes and erases in a tenant that has no free socket', async (t) => {
  const client = new Client(cluster, 'ann');
  client.token = signToken(cluster.data, 'ann', { tenant: 'org-full' });
  t.after(() => client.stop());
  await client.start();
  const tenant = backend.tenant('org-full');
  await send('org-full', 'user', 2);
  await tenant.call('user.ban', { user: 'user0' });
  await tenant.call('user.revoke', { user: 'user1' });
  assert.equal((await backend.eraseTenant('org-full', { confirm: true })).chats, 2);
});
