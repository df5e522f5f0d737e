// Checks that message text, names and secrets never reach anything that an operator reads: debug logs, the notification
// log, metrics, command lines and command output. The tests send unique canary values through every node, including
// rejected requests and crashes. The last test searches for them.
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Gateway, apns, environment, fcm, subscription, web } from '../push/lib.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, get, until } from '../lib/cluster.mjs';
import { Poller, request } from '../lib/poller.mjs';

const canaries = {}; // description -> canary value
const secret = (what, text) => (canaries[what] = text);
const word = (what) => secret(what, `canary${randomBytes(9).toString('hex')}`);

let cluster, gateway, backend, ann, bob;
const seen = []; // { where, text }: everything that an operator could read
const lines = new Set(); // command lines of the test's processes

// Records the command lines of this test's processes, as `ps` shows them.
function recordCommandLines() {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
      if (line.includes(cluster.data)) lines.add(line);
    } catch {
      /* The process has exited. */
    }
  }
}

async function command(...words) {
  const child = new Promise((done) =>
    execFile(cluster.binary, [...words, '--data', cluster.data], { encoding: 'utf8' }, (error, out, err) =>
      done({ code: error?.code ?? 0, out, err }),
    ),
  );
  const watch = setInterval(recordCommandLines, 5);
  const { code, out, err } = await child;
  clearInterval(watch);
  seen.push({ where: `parley ${words.slice(0, 2).join(' ')}`, text: out + err });
  return { code, out, err };
}

const post = (path, fields, token, headers = {}) =>
  request(cluster.port, path, {
    method: 'POST',
    body: typeof fields === 'string' ? fields : JSON.stringify(fields),
    headers: { ...(token && { Authorization: `Bearer ${token}` }), ...headers },
  }).then(({ status, text }) => ({
    status,
    text,
    ...(text.startsWith('{"type"') && !text.includes('\n{') && JSON.parse(text)),
  }));

before(async () => {
  // The mock push gateway and backend reject every request, because failures produce more log output than successes.
  gateway = await Gateway.open(async () => ({ status: 400, body: { reason: 'BadDeviceToken' } }));
  backend = createServer((incoming, response) =>
    incoming.resume().on('end', () => response.writeHead(500).end(word('webhook response'))),
  ).listen(0, '127.0.0.1');
  await new Promise((done) => backend.once('listening', done));
  const settings = Object.entries(environment({ ...apns(gateway), ...fcm(gateway), ...web() })).filter(([name]) =>
    name.startsWith('PARLEY_PUSH_'),
  );
  const all = Object.fromEntries(settings.map(([name, value]) => [name.slice('PARLEY_'.length), value]));
  cluster = await Cluster.make({
    edges: 1,
    routers: 1,
    push: 1,
    env: { all: { ...all, LOG_LEVEL: 'debug', CLUSTER_ACCOUNTS: 'on', EDGE_REACTIONS: 'any' } },
  });
  const hook = secret('webhook secret', randomBytes(32).toString('base64'));
  writeFileSync(join(cluster.data, 'hook.key'), `whsec_${hook}\n`, { mode: 0o600 });
  const path = word('webhook path');
  appendFileSync(
    join(cluster.data, 'cluster.conf'),
    `
media
    dir = media
hook
    app
        url = "http://127.0.0.1:${backend.address().port}/${path}"
        secret_file = hook.key
        events = "message joined left read reported changed chat"
`,
  );
  secret('token key', readFileSync(join(cluster.data, 'token.key'), 'utf8').trim());
  secret('hash key', /hash_key = "([^"]+)"/.exec(readFileSync(join(cluster.data, 'cluster.conf'), 'utf8'))[1]);
  for (const name of readdirSync(join(cluster.data, 'keys')))
    secret(`key of ${name}`, readFileSync(join(cluster.data, 'keys', name), 'utf8').trim());
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
});
after(async () => {
  ann?.stop();
  bob?.stop();
  await cluster?.stop();
  gateway?.close();
  backend?.closeAllConnections();
  backend?.close();
});

test('requests with canaries in every field succeed', async () => {
  ann = new Client(cluster, 'ann', { name: word('display name') });
  bob = new Client(cluster, 'bob', { name: 'Bob' });
  secret('token', ann.token.split('.')[2]);
  await Promise.all([ann.start(), bob.start()]);
  const { chat, seq } = await ann.send({ to: 'bob' }, word('text'));
  const id = () => randomUUID();
  await ann.request('message.edit', { chat, client_msg_id: id(), seq, body: word('edited text') });
  await ann.request('message.react', { chat, client_msg_id: id(), seq, reaction: secret('reaction', 'canary🐤') });
  const group = await ann.request('chat.create', {
    client_msg_id: id(),
    kind: 'group',
    name: word('name of a group'),
    members: ['bob'],
  });
  await ann.request('chat.update', { chat: group.chat, client_msg_id: id(), name: word('new name of a group') });
  await ann.request('send', {
    chat: group.chat,
    client_msg_id: id(),
    body: word('text in a group'),
    attachments: [{ ref: word('reference'), name: word('name of a file'), content_type: 'text/plain', size: 1 }],
  });
  await ann.request('profile', { name: word('new display name') });
  await ann.request('contact.add', { user: 'bob', name: word('name of a contact') });
  await ann.request('status', { show: 'busy', text: word('status') });
  await ann.request('card.set', { avatar: word('avatar') });
  await ann.request('draft', { chat, body: word('draft') });
  await bob.request('report', { chat, seq, reason: word('reason of a report') });
  const link = await ann.request('upload', { chat, content_type: 'text/plain', size: 5 });
  secret('signed URL', new URL(link.url, 'http://x').pathname.split('/').at(-1));
  const sent = await fetch(new URL(link.url, `http://127.0.0.1:${cluster.port}`), {
    method: 'PUT',
    body: 'hello',
    headers: { 'Content-Type': 'text/plain' },
  });
  assert.equal(sent.status, 200);
});

test('push notifications and webhooks with canaries fail', async () => {
  const devices = {
    phone: { platform: 'apns', token: secret('APNs token', randomBytes(32).toString('hex')) },
    tablet: { platform: 'fcm', token: word('FCM token') },
    browser: { ...subscription(gateway, `/push/${word('endpoint')}`) },
  };
  secret('Web Push auth secret', devices.browser.auth);
  for (const [device, registration] of Object.entries(devices)) {
    const client = new Client(cluster, 'cyd', { device });
    await client.start();
    await client.request('device.push', registration);
    client.stop();
  }
  await ann.send({ to: 'cyd' }, word('text for an offline device'));
  await until(
    'three push notifications are sent',
    () =>
      ['/3/device/', ':send', '/push/'].every((part) => gateway.requests.some(({ path }) => path.includes(part))) ||
      gateway.requests.length >= 3,
    60000,
    () => JSON.stringify(gateway.requests.map(({ path }) => path)),
  );
  await until(
    'the webhook has failed',
    async () => /last error/.test((await command('hooks')).out),
    60000,
    () => cluster.tails(),
  );
  const why = await command('push', 'why', '--user', 'cyd');
  seen.push({ where: 'pushes', text: JSON.stringify(await ann.request('pushes')) });
  assert.match(why.out, /phone/);
});

test('accounts and API keys are used with valid and invalid canary credentials', async () => {
  const password = word('password');
  const made = await post('/v1/account.create', {
    user: 'dan',
    password,
    device: 'phone',
    name: word('name of an account'),
  });
  assert.equal(made.status, 200, made.text);
  secret('token of an account', made.token.split('.')[2]);
  const { status } = await post('/v1/account.login', {
    user: 'dan',
    password: word('wrong password'),
    device: 'phone',
  });
  assert.equal(status, 401);
  await post('/v1/account.password', { password, new_password: word('new password') }, made.token);
  const code = execFileSync(cluster.binary, ['token', 'fay', '--once', '--data', cluster.data], {
    encoding: 'utf8',
  }).trim();
  secret('one-time code', code.split('.').at(-1));
  const entered = await post('/v1/account.code', { code, client_msg_id: 'c-1' });
  assert.equal(entered.status, 200, entered.text);
  secret('token for a code', entered.token.split('.')[2]);
  assert.equal((await post('/v1/account.code', { code, client_msg_id: 'c-2' })).name, 'conflict');
  const key = execFileSync(
    cluster.binary,
    ['key', 'make', 'backend', '--rights', 'read,send,manage,as', '--data', cluster.data],
    { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] },
  ).trim();
  secret('API key', key.split('_').at(-1));
  cluster.signal('edge1', 'SIGHUP');
  await until(
    'the edge has loaded the key',
    () => cluster.log('edge1').includes('action=key-accepted on=key:backend'),
    60000,
    () => cluster.tail('edge1'),
  );
  const sent = await post(
    '/v1/send',
    {
      as: 'ann',
      as_name: word('name for a message'),
      to: 'bob',
      client_msg_id: 'k-1',
      body: word('text of a backend'),
    },
    key,
  );
  assert.equal(sent.status, 200, sent.text);
  assert.equal(
    (await post('/v1/send', { as: 'ann', to: 'bob', client_msg_id: 'k-1', body: word('another text') }, key)).name,
    'conflict',
  );
  await post(
    '/v1/send',
    { to: 'bob', client_msg_id: 'k-2', body: 'x' },
    `parley_backend_${secret('wrong API key', randomBytes(32).toString('hex'))}`,
  );
  await command('key', 'list');
});

test('requests with canaries are rejected', async () => {
  const forged = (name) =>
    `${ann.token.slice(0, ann.token.lastIndexOf('.'))}.${secret(name, randomBytes(32).toString('base64url'))}`;
  assert.equal((await post('/v1/ping', {}, forged('signature of a forged token'))).status, 401);
  assert.equal((await post('/v1/ping', {}, word('no token at all'))).status, 401);
  assert.equal((await get(cluster.port, `/v1/ws?token=${forged('token in a URL')}`)).status, 400);
  assert.equal(
    (await get(cluster.port, `/v1/chats?access_token=${forged('token in the URL of a request')}`)).status,
    400,
  );
  await get(cluster.port, `/${word('path')}`);
  const wrong = new Client(cluster, 'ann', { device: 'forger' });
  wrong.token = forged('signature at a WebSocket');
  wrong.start().catch(() => {});
  await until('the connection is rejected', () => wrong.seen.closes.includes(4300));
  wrong.stop();
  const bodies = [
    // Only a user's first rejection of a kind is logged.
    { to: `${word('ID with a space')} `, client_msg_id: 'x', body: word('text to an invalid user') },
    `{"body":"${word('broken JSON')}`,
    `{"body":["${word('wrong type')}"]}`,
    { to: 'bob', client_msg_id: 'x', [word('unknown field')]: 1 },
    { to: 'bob', client_msg_id: 'long', body: word('long text').repeat(10000) },
  ];
  for (const body of bodies) await post('/v1/send', body, ann.token);
  await post(`/v1/${word('unknown type').replace(/\d/g, 'x')}`, {}, ann.token);
  const poller = new Poller(cluster, 'eve');
  await poller.poll({ type: 'send', id: 1, to: 'bob', client_msg_id: 'p-1', body: word('text of a poll') });
  await assert.rejects(
    ann.request('send', { chat: 'g:not-there', client_msg_id: 'n-1', body: word('text to an unknown chat') }),
  );
});

test('nodes are killed while they handle a canary', async () => {
  for (const name of ['store1', 'router1', 'push1', 'edge1']) {
    const sent = ann.send({ to: 'bob' }, word(`text while ${name} is killed`));
    await cluster.kill(name);
    cluster.start(name);
    await sent;
  }
  await cluster.green();
});

test('operator commands run on data with canaries', async () => {
  const chat = spawn(
    cluster.binary,
    [
      'chat',
      '--token',
      ann.token,
      '--port',
      String(cluster.port),
      '--device',
      'terminal',
      '--data',
      cluster.data,
      '--chat',
      '@bob',
    ],
    { stdio: ['pipe', 'ignore', 'pipe'] },
  );
  let err = '';
  chat.stderr.setEncoding('utf8').on('data', (text) => (err += text));
  await until('the token is not on the command line', () =>
    readFileSync(`/proc/${chat.pid}/cmdline`, 'utf8').includes('*****'),
  );
  const ended = new Promise((done) => chat.on('close', done));
  recordCommandLines();
  chat.stdin.end(`${word('text from a terminal')}\n`);
  await ended;
  seen.push({ where: 'parley chat', text: err });
  for (const words of [
    ['cluster', 'status'],
    ['cluster', 'status', '--json'],
    ['doctor'],
    ['status'],
    ['status', '--metrics'],
    ['push', 'test', '--user', 'cyd'],
    ['backup', '--to', join(cluster.data, 'backup')],
    ['user', 'export', '--user', 'ann', '--to', join(cluster.data, 'ann.jsonl')],
    ['revoke', '--user', 'dan'],
    ['user', 'erase', '--user', 'dan'],
  ]) {
    const { code, out, err } = await command(...words);
    if (words[0] !== 'push') assert.equal(code, 0, `${words}: ${out}${err}`);
  }
  assert.match(
    readFileSync(join(cluster.data, 'ann.jsonl'), 'utf8'),
    new RegExp(canaries['edited text']),
    'the export proves that the canaries were stored',
  );
});

// Searches the collected output for these values. Returns a description of each match, with its line.
const search = (words) =>
  seen.flatMap(({ where, text }) =>
    Object.entries(words)
      .filter(([, word]) => text.includes(word))
      .map(([what, word]) => {
        const at = text.indexOf(word);
        return `${where} has the ${what}: ${text
          .slice(text.lastIndexOf('\n', at) + 1)
          .split('\n')[0]
          .slice(0, 400)}`;
      }),
  );

test('no canary appears in anything that an operator can read', () => {
  for (const name of cluster.names()) seen.push({ where: `log of ${name}`, text: cluster.log(name) });
  if (existsSync(join(cluster.data, 'audit.log')))
    seen.push({ where: 'audit.log', text: readFileSync(join(cluster.data, 'audit.log'), 'utf8') });
  assert.ok(lines.size > 5, 'command lines were recorded');
  seen.push({ where: 'ps', text: [...lines].join('\n') });
  assert.ok(seen.find(({ where }) => where === 'log of edge1').text.includes('level=debug'));
  assert.ok(Object.keys(canaries).length > 50);
  assert.ok(search({ 'user ID': 'default/ann' }).length > 0, 'the search finds a value that is known to be logged');
  assert.deepEqual(search(canaries), []);
});
