// Runs the JavaScript samples without a label that open the guides, against a real server.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { findPhoneNumbersInText } from 'libphonenumber-js';
import * as clientSdk from '../../web/client/node.js';
import * as serverSdk from '../../web/client/server/index.js';
import { until } from '../lib/cluster.mjs';
import { newKeyPair } from '../lib/crypto.mjs';
import { Real } from './lib/real.mjs';

const AsyncFunction = (async () => {}).constructor;
const MODULES = {
  '@parley/client': clientSdk,
  '@parley/client/server': serverSdk,
  'libphonenumber-js': { findPhoneNumbersInText },
  'node:crypto': { randomBytes },
  'node:fs': { readFileSync },
};
const secret = randomBytes(32).toString('base64');
const printed = [];
const handlers = {};
let real, receiver, key, backend;

/** @param {string} url The URL of the receiver. APNs points there too, so that no request leaves the host. */
const config = (url) => `
tenant
    closed
        create_chats = backend
    limited
        new_chats = 1
push
    allow = "127.0.0.0/8"
    apns_key_file = apns.p8
    apns_key_id = ABC123DEFG
    apns_team = DEF123GHIJ
    apns_apps = com.example.chat
    apns_url = "${url.replace('http', 'https')}"
    apns_sandbox_url = "${url.replace('http', 'https')}"
hook
    events
        url = "${url}/printEvents"
        secret_file = hook.key
        events = message
    moderation
        url = "${url}/moderate"
        secret_file = hook.key
        before_default = refuse
        before_ms = 5000
`;

/**
 * Runs a guide's code block, and resolves with the value of the expression `result` after it.
 * @param {string} guide
 * @param {Record<string, unknown>} scope The variables that the block uses.
 */
function runSample(guide, scope, result = '', index = 0) {
  const page = readFileSync(new URL(`../../docs/guides/${guide}.md`, import.meta.url), 'utf8');
  const code = [...page.matchAll(/^```js\n(.*?)^```/gms)][index][1]
    .replace(/^import (.+) from (.+);$/gm, 'const $1 = MODULES[$2];')
    .replaceAll('http://127.0.0.1:8090', real.url)
    .replace('data/token.key', `${real.data}/token.key`);
  const variables = { MODULES, console: { log: (line) => printed.push(line) }, ...scope };
  return new AsyncFunction(...Object.keys(variables), `${code}return ${result};`)(...Object.values(variables));
}

/** Connects a client for the duration of the test `t`. */
async function enter(t, user, options) {
  const client = await real.enter(user, options);
  t.after(() => client.close());
  return client;
}

const bodies = async (chat) => (await backend.call('history', { chat })).messages.flatMap(({ body }) => body ?? []);
const createGroup = async (...members) => (await backend.call('chat.create', { members })).chat;

before(async () => {
  receiver = createServer(async (request, response) => {
    const result = handlers[request.url.slice(1)](Buffer.concat(await request.toArray()), request.headers);
    response.end(JSON.stringify(result ?? {}));
  }).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  real = await Real.up(() => ({ CLUSTER_TENANTS: 'default closed limited org-*' }));
  handlers.printEvents = await runSample('webhooks', { secret }, 'printEvents');
  handlers.moderate = await runSample('moderation', { secret }, 'moderate');

  const { privateKey } = newKeyPair('ec', { namedCurve: 'P-256' });
  writeFileSync(`${real.data}/apns.p8`, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  writeFileSync(`${real.data}/hook.key`, secret, { mode: 0o600 });
  writeFileSync(`${real.data}/cluster.conf`, config(`http://127.0.0.1:${receiver.address().port}`), { flag: 'a' });
  key = real.command('key', 'make', 'guides', '--rights', 'read,send,manage,as,admin,import', '--tenant', 'default');
  await real.restart();
  backend = new serverSdk.Backend({ url: real.url, key, strict: true });
});
after(async () => {
  await real?.stop();
  receiver.close();
  receiver.closeAllConnections();
});

test('the sample for accounts signs up and connects', async (t) => {
  await real.restart({ CLUSTER_ACCOUNTS: 'on' });
  const client = await runSample('accounts', {}, 'client');
  t.after(async () => {
    await client.close();
    await real.restart();
  });
  await client.live();
  assert.equal(client.connection.server.user, 'ann');
});

test('the samples for authentication sign a token and connect with it', async (t) => {
  const token = await runSample('authentication', {}, 'token');
  const client = await runSample('authentication', { fetch: async () => new Response(token) }, 'client', 1);
  t.after(() => client.close());
  await client.live();
  assert.equal(client.connection.server.name, 'Ann');
});

test("the guides' token requests can be aborted, because hung ones use up the connections", () => {
  for (const page of ['guides/authentication', 'clients/elements', 'clients/react', 'clients/phone-screens']) {
    const text = readFileSync(new URL(`../../docs/${page}.md`, import.meta.url), 'utf8');
    assert.match(/fetch\('\S*chat-token'.*/.exec(text)[0], /signal: /, page);
  }
});

test('the sample for the backend API sends for a user, and the webhook prints the message', async () => {
  const chat = await runSample('backend-api', { process: { env: { KEY: key } } }, 'chat');
  assert.deepEqual(await bodies(chat), ['Your bread is ready.']);
  await until('the webhook has the message', () => printed.includes('bob: Your bread is ready.'));
});

test('the sample for moderation rejects a phone number, but not a date', async (t) => {
  const client = await enter(t, 'cat');
  await client.send({ to: 'dan', body: 'See you on 2027-01-12' });
  await assert.rejects(client.send({ to: 'dan', body: 'Call (213) 373-4253' }), { name: 'refused' });
  await assert.rejects(client.setName('+49 171 5551234'), { name: 'refused' });
});

test('the sample for clearing takes the chat off the list', async (t) => {
  const client = await enter(t, 'tidy');
  const { chat } = await client.send({ to: 'dan', body: 'hello' });
  await until('the message has arrived', () => client.chat(chat)?.last);
  assert.deepEqual(await runSample('clearing', { client, chat }, 'listed'), []);
});

test('the samples for polls and the room directory vote and find the room', async (t) => {
  const client = await enter(t, 'gardener');
  const { chat } = await client.createGroup('Garden', []);
  const seq = await runSample('polls', { client, chat }, 'seq');
  const { messages } = await backend.call('history', { chat, around: seq, limit: 1 });
  assert.deepEqual(messages[0].reactions, [{ reaction: '2️⃣', count: 1 }]);
  assert.equal(await runSample('invites-and-bans', { client, chat }, 'chats[0].chat', 1), chat);
});

test('the sample for admin access replaces a message with a notice', async () => {
  const { chat } = await backend.call('send', { as: 'eve', to: 'fay', body: 'Call 0171 555123' });
  await runSample('admin-access', { backend, chat });
  assert.deepEqual((await bodies(chat)).filter(Boolean), ['Phone numbers are not allowed.']);
});

test('the sample for chat data reads the metadata and deletes the chat', async () => {
  assert.deepEqual(await runSample('chat-data', { backend }, 'metadata'), { state: 'paid' });
  await assert.rejects(backend.call('chat.get', { chat: 'order-17' }), { name: 'not_found' });
});

test('the samples for custom events show the progress', async (t) => {
  const [client, chat, shown] = [await enter(t, 'gil'), await createGroup('gil'), []];
  await runSample('custom-events', { client, chat, showProgress: (_chat, _user, data) => shown.push(data) }, '', 1);
  await until('gil has an event', async () => {
    await runSample('custom-events', { backend, chat }); // events can be lost
    return shown.includes('Asking the carrier');
  });
});

test('the sample for disappearing messages sets a timer', async (t) => {
  const client = await enter(t, 'hal');
  const { chat } = await client.createDirect('ida');
  await runSample('disappearing-messages', { client, chat });
  assert.ok((await backend.call('history', { chat })).messages.at(-1).expiresMs);
});

test('the sample for imports can be repeated', async () => {
  await runSample('importing-history', { backend });
  assert.deepEqual(await bodies(await runSample('importing-history', { backend }, 'chat')), ['hello', 'hi ann']);
});

test('the sample for invite links admits a user and mutes them', async (t) => {
  const [owner, guest] = [await enter(t, 'joe'), await enter(t, 'kim')];
  const { chat } = await owner.createGroup('lunch', []);
  await runSample('invites-and-bans', { owner, guest, chat });
  const { rules, restriction } = await guest.getChat(chat);
  assert.deepEqual([rules.slowS, restriction.kind], [30, 'muted']);
});

test('the sample for link previews keeps the key of the metadata', async (t) => {
  const chat = await createGroup('lou');
  await runSample('link-previews', { client: await enter(t, 'lou'), chat });
  assert.equal((await backend.call('history', { chat })).messages.at(-1).metadata.link_preview.title, 'Rye bread');
});

test('the sample for lists counts and finds an unread chat', async (t) => {
  const client = await enter(t, 'max');
  const { chat } = await backend.call('send', { to: 'max', body: 'Sold!' });
  await until('max has the message', () => client.told.includes('Sold!'));
  assert.deepEqual(await runSample('lists', { client, chat }, '[unread, mentions, chats.length]'), [1, 0, 1]);
});

test('the sample for search finds a message', async (t) => {
  const [client, found] = [await enter(t, 'sue'), []];
  await client.send({ to: 'tom', body: 'Crème brûlée?' });
  await until('sue has the message', () => client.told.length > 0);
  await runSample('search', { client, signal: undefined, show: (messages) => found.push(...messages) });
  assert.equal(found.map(({ body }) => body).join(), 'Crème brûlée?');
});

test('the sample for pagination and retries stores its message once', async () => {
  const chat = await createGroup('ned');
  await runSample('pagination-and-retries', { backend, chat });
  const lines = [];
  await runSample('pagination-and-retries', { backend, chat, console: { log: (line) => lines.push(line) } });
  assert.deepEqual(lines, ['Order 17 is paid.', 'created']);
});

test('the sample for policies writes only in the chat of the backend', async (t) => {
  const closedKey = real.command('key', 'make', 'closed', '--rights', 'manage', '--tenant', 'closed');
  await until('the edge has the key', async () => (await real.call(closedKey, 'ping')).status === 200);
  const client = await enter(t, 'ann', { token: () => real.token('ann', { tenant: 'closed' }) });
  const scope = { client, backend: new serverSdk.Backend({ url: real.url, key: closedKey }) };
  await assert.rejects(runSample('policies', scope), { name: 'denied' });
  await until('ann has written in the chat', () => client.told.includes('Is the bread still warm?'));
});

test('the samples for push notifications register a device and save its language', async (t) => {
  const client = await enter(t, 'oda');
  await runSample('push', { client, deviceToken: 'ab12'.repeat(16) });
  assert.equal((await client.pushes()).devices[0].platform, 'apns');
  await runSample('push-content', { client });
  await until('oda has the settings', () => client.me.settings.push?.locale === 'de');
  assert.equal(client.me.settings.push.previewChoice, 'default');
});

test('the sample for rate limits reports why a message waits', async (t) => {
  const client = await enter(t, 'pam', { token: () => real.token('pam', { tenant: 'limited' }) });
  const lines = [];
  assert.equal(await runSample('rate-limits', { client, console: { log: (line) => lines.push(line) } }, 'newChats'), 1);
  await client.send({ to: 'quin', body: 'hello' });
  client.send({ to: 'ray', body: 'hello' }).catch(() => {}); // waits until the client is closed
  await until('the sample has the reason', () => lines.length > 0);
});

test('the samples for tenants sign up two customers, invite a guest and remove one customer', async (t) => {
  const KEY = real.command('key', 'make', 'family', '--tenant', 'org-*', '--rights', 'read,send,manage,as,erase,admin');
  const functions = '{ backend, signUp, tokenFor, inviteGuest, removeCustomer }';
  const app = await runSample('tenants', { process: { env: { KEY } } }, functions);
  const workspaces = [await app.signUp('ann'), await app.signUp('ann')];
  const [leaving, staying] = workspaces;
  const fetchToken = (tenant) => app.tokenFor(tenant, 'ann');
  const scope = { workspaces, user: 'ann', fetchToken };
  const { clients, unread } = await runSample('tenants', scope, '{ clients, unread }', 1);
  t.after(() => Promise.all(clients.map((client) => client.close())));

  await app.inviteGuest(leaving, 'gil', 'general');
  const gil = new serverSdk.Backend({ url: real.url, key: app.tokenFor(leaving, 'gil') });
  await gil.call('send', { chat: 'general', body: 'from a guest' });
  await assert.rejects(gil.call('chat.create', { members: ['ann'] }), { name: 'denied' });
  await app.backend.tenant(staying).stream({ chat: 'general' }, ['from ', 'a bot']);
  const lastBodies = () => String(clients.map((client) => client.chat('general')?.last?.body));
  await until('each client has its own message', () => lastBodies() === 'from a guest,from a bot' && unread() === 2);

  await app.removeCustomer(leaving);
  assert.deepEqual(printed.at(-1), { chats: 1, reports: 0, users: 3 });
  await until('the session of the erased user has ended', () => !clients[0].connection.live);
  assert.equal((await app.backend.tenant(leaving).call('chat.list')).chats, undefined);
  await clients[1].send({ chat: 'general', body: 'still here' });
});
