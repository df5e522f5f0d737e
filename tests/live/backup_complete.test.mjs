// Tests that a backup covers the whole service, not only its messages. The test backs up a cluster that uses every
// feature, deletes the cluster and its files, and then restores and starts it.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHmac, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { createServer } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { Api, attempt } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';
import { Gateway, apns, authority, dir as pushDir, fcm, subscription, web } from '../push/lib.mjs';

const SIZE = { edges: 1, routers: 1, shards: 2, push: 1 };
const top = tempDir('backup');
const at = (...names) => join(top, ...names);
const hookSecret = randomBytes(32);
const upload = randomBytes(200000);
const webhook = { up: false, texts: [] };
let cluster, gateway, backend, apiKey, account, revoked, chat, attachment, uploaded;

function command(...words) {
  const { status, stdout, stderr } = spawnSync(parley, words, { encoding: 'utf8' });
  return { status, text: stdout + stderr };
}
function succeeds(...words) {
  const { status, text } = command(...words);
  assert.equal(status, 0, text);
  return text;
}
function fails(pattern, ...words) {
  const { status, text } = command(...words);
  assert.equal(status, 1, text);
  assert.match(text, pattern);
}
const backup = (name, ...words) => succeeds('backup', '--data', cluster.data, '--to', at(name), ...words);
const read = (...names) => fs.readFileSync(join(...names), 'utf8');
const below = (dir) =>
  fs.readdirSync(dir, { withFileTypes: true }).flatMap((entry) => {
    const path = join(dir, entry.name);
    return entry.isDirectory() ? below(path) : [path];
  });
const fileOf = (media) => below(media).find((path) => /\/[0-9a-f]{32,}$/.test(path));

const url = (path) => `http://127.0.0.1:${cluster.port}${path}`;
async function post(type, token, fields) {
  const { status, frame } = await callApi(cluster, token, type, fields, { headers: { connection: 'close' } });
  return { status, ...frame };
}
async function start() {
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait(); // this checks only one shard, so wait for the others below
  await until('every shard serves', () => command('cluster', 'status', '--data', cluster.data).status === 0);
}

async function onWebhook(request, response) {
  const body = Buffer.concat(await request.toArray().catch(() => [])).toString();
  const { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signature } = request.headers;
  const signed =
    signature === `v1,${createHmac('sha256', hookSecret).update(`${id}.${time}.${body}`).digest('base64')}`;
  if (webhook.up && signed) webhook.texts.push(...JSON.parse(body).events.map((event) => event.body));
  response.writeHead(webhook.up && signed ? 200 : 503).end();
}

before(async () => {
  gateway = await Gateway.open(async () => ({ status: 200, body: { access_token: 'granted', expires_in: 3600 } }));
  backend = createServer(onWebhook);
  await new Promise((done) => backend.listen(0, '127.0.0.1', done));
  cluster = await Cluster.make(SIZE);
  // The uploads, the certificate and the push credentials have absolute paths outside the data directory.
  fs.mkdirSync(at('host'));
  for (const name of ['apns.p8', 'web.pem', 'ca.pem', 'localhost.pem', 'localhost.key'])
    fs.copyFileSync(join(pushDir, name), at('host', name));
  fs.copyFileSync(fcm(gateway).fcm_account_file, at('host', 'fcm.json'));
  const push = {
    ...apns(gateway),
    ...web(),
    fcm_url: gateway.url,
    fcm_account_file: at('host', 'fcm.json'),
    web_key_file: at('host', 'web.pem'),
    apns_key_file: at('host', 'apns.p8'),
    ca_file: at('host', 'ca.pem'),
  };
  fs.writeFileSync(join(cluster.data, 'hook.key'), `whsec_${hookSecret.toString('base64')}\n`, { mode: 0o600 });
  const tls = `    tls_cert = "${at('host', 'localhost.pem')}"\n    tls_key = "${at('host', 'localhost.key')}"\n`;
  const conf = read(cluster.data, 'cluster.conf')
    .replace('cluster\n', 'cluster\n    accounts = on\n')
    .replace(/^edge\n/m, `edge\n${tls}`);
  fs.writeFileSync(
    join(cluster.data, 'cluster.conf'),
    `${conf.replace(/^media\n( .*\n)*/m, '')}media
    dir = "${at('host', 'media')}"
    free_min_mib = 0
tenant
    default
        new_chats = 77
push
${Object.entries(push)
  .map(([name, value]) => `    ${name} = "${value}"\n`)
  .join('')}hook
    app
        url = "http://127.0.0.1:${backend.address().port}/"
        secret_file = hook.key
        events = message
`,
  );
  apiKey = succeeds('key', 'make', 'backend', '--rights', 'read,send', '--data', cluster.data).split('\n')[0];
  await start();

  const login = { user: 'ann', password: 'correct horse' };
  account = (await post('account.create', null, { ...login, device: 'laptop' })).token;
  revoked = (await post('account.login', null, { ...login, device: 'stolen' })).token;
  assert.equal((await post('account.logout', account, { device: 'stolen' })).status, 200);
  await post('chats', cluster.token('bob'), {}); // registers the recipient
  const file = { content_type: 'image/png', size: upload.length };
  const link = await post('upload', account, { to: 'bob', ...file });
  const headers = { 'content-type': file.content_type, connection: 'close' };
  assert.ok((await fetch(url(link.url), { method: 'PUT', headers, body: upload })).ok);
  attachment = { ref: link.ref, name: 'cat.png', ...file };
  ({ chat } = await post('send', account, {
    to: 'bob',
    client_msg_id: '1',
    body: 'pending',
    attachments: [attachment],
  }));
  uploaded = fs.statSync(fileOf(at('host', 'media'))).mtimeMs;
  const targets = [{ platform: 'apns', token: 'ca71' }, { platform: 'fcm', token: 'ca72' }, subscription(gateway)];
  for (const target of targets) {
    const device = new Client(cluster, 'cat', { device: target.platform });
    await device.start();
    await device.request('device.push', target);
    device.stop();
  }
});

after(async () => {
  await cluster?.stop({ quiet: true });
  gateway?.close();
  backend?.closeAllConnections();
  backend?.close();
});

test('a backup has the secrets in a private part, and reports nothing as missing', () => {
  assert.doesNotMatch(backup('whole'), /missing/);
  const secrets = fs.readdirSync(at('whole', 'secrets'));
  for (const name of ['edge.token_key_file', 'edge.api_key_file', 'hook.app', 'push.apns_key_file', 'media.key'])
    assert.ok(secrets.includes(name), name);
  for (const name of ['edge.tls_key', 'push.fcm_account_file', 'push.web_key_file'])
    assert.ok(secrets.includes(name), name);
  assert.deepEqual(fs.readdirSync(at('whole', 'files')).sort(), ['edge.tls_cert', 'push.ca_file']);
  for (const path of below(at('whole'))) assert.equal(fs.statSync(path).mode & 0o777, 0o600, path);
});

test('options leave out the secrets and the uploads, and the backup says so', () => {
  const made = backup('bare', '--no-secrets', '--no-media', '--jobs', '1');
  for (const text of [made, succeeds('backup', '--check', at('bare'))])
    assert.match(text, /^missing: secrets: left out.*\nmissing: uploaded files: left out/m);
  assert.ok(!fs.existsSync(at('bare', 'media')));
  const secrets = below(at('whole', 'secrets')).map((path) => fs.readFileSync(path));
  for (const path of below(at('bare'))) assert.ok(!secrets.some((one) => fs.readFileSync(path).includes(one)), path);
});

test('a link in the media directory does not put a secret among the uploads', () => {
  const link = `${fileOf(at('host', 'media'))}.link`;
  fs.symlinkSync(join(cluster.data, 'token.key'), link);
  const text = backup('linked', '--no-secrets', '--shard', '0');
  fs.rmSync(link);
  assert.match(text, /^missing: symbolic links in media.dir/m);
  assert.ok(!below(at('linked')).some((path) => path.endsWith('.link')));
});

test('files that this host lacks are listed as missing', () => {
  const operator = at('operator');
  fs.mkdirSync(join(operator, 'keys'), { recursive: true });
  for (const name of ['cluster.conf', 'keys/operator.key'])
    fs.copyFileSync(join(cluster.data, name), join(operator, name));
  const text = succeeds('backup', '--data', operator, '--to', at('remote'));
  for (const what of ['edge.token_key_file', 'edge.api_key_file', 'hook.app', '5 of 6 node keys'])
    assert.ok(text.includes(`missing: ${what}`), text);
  assert.deepEqual(fs.readdirSync(at('remote', 'secrets')).sort(), [
    'edge.tls_key',
    'media.key',
    'node.operator',
    'push.apns_key_file',
    'push.fcm_account_file',
    'push.web_key_file',
  ]);
});

test('an unfinished backup starts over, and does not keep secrets that are now left out', () => {
  fs.rmSync(at('remote', 'manifest'));
  backup('remote', '--no-secrets');
  assert.ok(!fs.existsSync(at('remote', 'secrets')));
});

test('each shard goes to its own destination, which no other backup overwrites', () => {
  backup('spread', '--shard-to', at('disk{shard}'));
  for (const disk of ['disk0', 'disk1']) assert.ok(fs.existsSync(at(disk, 'CURRENT')));
  succeeds('backup', '--check', at('spread'));
  fails(/needs a new directory/, 'backup', '--data', cluster.data, '--to', at('x'), '--shard-to', at('disk{shard}'));
  backup('part1', '--shard', '1');
  backup('part0', '--shard', '0');
  assert.deepEqual(fs.readdirSync(at('part1')).sort(), ['manifest', 'shard-1']);
});

test('a shard that is down does not delay the copy of another', async () => {
  await cluster.kill('store1');
  const child = run(parley, ['backup', '--data', cluster.data, '--to', at('late')], { stdio: 'ignore' });
  await until('shard 1 is copied', () => fs.existsSync(at('late', 'shard-1', 'CURRENT')), 20000);
  child.kill('SIGTERM');
  assert.equal((await child.ended).code, 1);
  assert.ok(!fs.existsSync(at('late', 'manifest')));
});

test('a damaged file fails the check and the restore, which then writes nothing', () => {
  fs.cpSync(at('whole'), at('damaged'), { recursive: true });
  fs.appendFileSync(fileOf(at('damaged', 'media')), 'x');
  fails(/does not match its checksum/, 'backup', '--check', at('damaged'));
  fails(/does not match its checksum/, 'restore', at('damaged'), '--data', at('nothing'));
  assert.ok(!fs.existsSync(at('nothing')));
});

test('a restore into an empty directory gives the same service', async () => {
  await Promise.all(cluster.names().map((name) => cluster.nodes[name].child && cluster.kill(name)));
  for (const dir of [cluster.data, at('host')]) fs.rmSync(dir, { recursive: true });
  fails(/does not contain all shards/, 'restore', at('part0'), '--data', cluster.data);
  fails(/both .* contain shard 0/, 'restore', at('part0'), at('whole'), '--data', cluster.data);
  assert.doesNotMatch(succeeds('restore', at('part1'), at('part0'), '--data', cluster.data), /missing|warning|new key/);
  assert.ok(!fs.existsSync(at('host')));
  assert.ok(Math.abs(fs.statSync(fileOf(join(cluster.data, 'media'))).mtimeMs - uploaded) < 1);
  fs.mkdirSync(join(cluster.data, 'log'));
  webhook.up = true;
  await start();

  assert.equal((await post('account.login', null, { user: 'ann', password: 'correct horse' })).status, 200);
  assert.equal((await post('chats', revoked, {})).status, 401);
  assert.equal((await post('send', apiKey, { to: 'bob', client_msg_id: '2', body: 'by key' })).status, 200);
  const link = await post('download', account, { chat, seq: 1, ref: attachment.ref });
  assert.ok(upload.equals(Buffer.from(await (await fetch(url(link.url))).arrayBuffer())));
  const pushed = run(parley, ['push', 'test', '--user', 'cat', '--data', cluster.data], { stdio: 'ignore' });
  assert.equal((await pushed.ended).code, 0);
  await until('the pending event arrives', () => webhook.texts.includes('pending'));
  for (const end of ['/ca71', '/messages:send', '/push/1'])
    await until(`a notification is sent to ${end}`, () => gateway.requests.some(({ path }) => path.endsWith(end)));
  const secure = { host: '127.0.0.1', port: cluster.port, path: '/healthz', ca: authority, agent: false };
  const health = await new Promise((done, fail) => get(secure, done).on('error', fail));
  assert.equal(health.resume().statusCode, 200);
  await Promise.all(cluster.names().map((name) => cluster.kill(name)));
});

test('a trial copy calls no webhook or push service, and shares no node with the original', async (t) => {
  const data = at('trial');
  const services = ['webhook app', 'push service APNs', 'push service FCM', 'push service Web Push'];
  const lines = (label) => new RegExp(services.map((service) => `${label}: ${service}.*\n`).join(''));
  assert.match(succeeds('restore', at('whole'), '--data', at('real')), lines('live'));
  fails(/is the original's config/, 'restore', at('whole'), '--data', cluster.data, '--trial');
  succeeds('init', '--data', at('twin'), '--shards', '2', '--port', String(cluster.port));
  fails(/must not share tcp:/, 'restore', at('whole'), '--data', at('twin'), '--trial');
  fs.cpSync(at('whole', 'media'), at('volume', 'media'), { recursive: true });
  succeeds('init', '--data', at('mounted'), '--shards', '2', '--media', at('volume', 'media'));
  fails(/must not share .*media/, 'restore', at('whole'), '--data', at('mounted'), '--trial');
  assert.match(succeeds('restore', at('whole'), '--data', at('mounted')), /^live: media.dir .*volume/m);
  assert.match(succeeds('restore', at('whole'), '--data', data, '--trial'), lines('not contacted'));

  const moderation = `    guard
        url = "http://127.0.0.1:${backend.address().port}/"
        secret_file = hook.key
        before_default = refuse
`;
  fs.writeFileSync(join(data, 'cluster.conf'), read(data, 'cluster.conf').replace(/^hook\n/m, `$&${moderation}`));
  let calls = 0;
  backend.on('request', () => calls++);
  const pushes = gateway.requests.length;
  const copy = await startServer({ data });
  t.after(() => copy.stop());
  const ann = new Api(copy, account);
  assert.equal((await ann.history(chat))[0].body, 'pending');
  await ann.call('send', { to: 'cat', client_msg_id: 'trial', body: 'trial' });
  assert.match((await attempt(copy, 'push', 'test', '--user', 'cat')).text, /no key for this platform/);
  assert.match((await attempt(copy, 'push', 'check')).text, /trial copy/);
  assert.deepEqual([calls, gateway.requests.length], [0, pushes]);
});

test('a config from parley init keeps its nodes and gets the settings, webhooks and secrets', () => {
  const data = at('init');
  succeeds('init', '--data', data, '--shards', '2', '--replicas', '3', '--push', '1');
  const own = read(data, 'token.key');
  assert.doesNotMatch(succeeds('restore', at('spread'), '--data', data), /warning|new key/);
  for (const line of [/store6/, /accounts = on/, /new_chats = 77/, /secret_file = hook.key/, /port = 8080/])
    assert.match(read(data, 'cluster.conf'), line);
  for (const name of ['token.key', 'api.keys', 'hook.key']) assert.equal(read(data, name), read(cluster.data, name));
  assert.equal(read(data, 'token.key.before-restore'), own);
  succeeds('config', 'check', join(data, 'cluster.conf'));
});

test('the bundles of a restored cluster have the restored secrets', () => {
  const data = at('hosts');
  succeeds('init', '--data', data, '--shards', '2', '--hosts', '127.0.0.1,127.0.0.2,127.0.0.3');
  assert.match(succeeds('restore', at('whole'), '--data', data), /run `parley bundle`/);
  succeeds('bundle', '--data', data);
  for (const name of ['token.key', 'api.keys', 'hook.key', 'push.apns_key_file'])
    assert.equal(read(data, 'hosts', '127.0.0.1', name), read(cluster.data, name));
});

test("the cluster's own files are newer than the backup and are kept", () => {
  const data = at('in-place');
  fs.mkdirSync(data);
  fs.copyFileSync(join(cluster.data, 'cluster.conf'), join(data, 'cluster.conf'));
  fs.writeFileSync(join(data, 'api.keys'), ''); // simulates revoking the API key after the backup
  assert.match(succeeds('restore', at('remote'), '--data', data, '--keep-keys'), /warning: edge.token_key_file/);
  for (const store of ['store1', 'store2']) fs.rmSync(join(data, store), { recursive: true });
  assert.match(succeeds('restore', at('whole'), '--data', data), /^kept .*api.keys/m);
  assert.equal(read(data, 'api.keys'), '');
  assert.equal(read(data, 'cluster.conf'), read(cluster.data, 'cluster.conf'));
});

test('a host that still has a key of its config does not replace the keys of other hosts', () => {
  const data = at('one-host');
  fs.mkdirSync(join(data, 'keys'), { recursive: true });
  for (const name of ['cluster.conf', 'keys/store1.key']) fs.copyFileSync(join(cluster.data, name), join(data, name));
  assert.match(succeeds('restore', at('bare'), '--data', data), /lacks the keys of 5 nodes/);
  assert.equal(read(data, 'cluster.conf'), read(cluster.data, 'cluster.conf'));
  for (const store of ['store1', 'store2']) fs.rmSync(join(data, store), { recursive: true });
  assert.equal(succeeds('restore', at('bare'), '--data', data, '--new-keys').match(/^new key for /gm).length, 5);
});

test('the old config gets new node keys, and the loss of pending webhook events is announced', async () => {
  for (const name of ['keys', 'store1', 'store2']) fs.rmSync(join(cluster.data, name), { recursive: true });
  fs.writeFileSync(
    join(cluster.data, 'cluster.conf'),
    read(cluster.data, 'cluster.conf').replace(/^hook\n( .*\n)*/m, ''),
  );
  const text = succeeds('restore', at('bare'), '--data', cluster.data);
  assert.equal(text.match(/^new key for /gm).length, 6);
  assert.match(text, /warning: the webhook app has pending events but is not in /);
  await start();
  await until('a store announces the loss', () =>
    /event=hook_events_kept hook=app/.test(cluster.log('store1') + cluster.log('store2')),
  );
});

test('parley serve gets its implicit media directory and its token key back', async () => {
  const server = await startServer();
  try {
    assert.doesNotMatch(server.command('backup', '--to', at('serve')), /missing/);
    succeeds('restore', at('serve'), '--data', at('same'));
    for (const file of ['token.key', 'media/key']) assert.equal(read(at('same'), file), read(server.data, file));
  } finally {
    await server.kill();
  }
});

test('a cluster of one shard is restored for parley serve, or with --cluster as it was', async () => {
  const small = await Cluster.make({ edges: 1, routers: 1 });
  let server;
  try {
    const lines = '    host = "127.0.0.2"\n    token_audience = "shop parley"\n';
    const conf = read(small.data, 'cluster.conf').replace(/^edge\n/m, `$&${lines}`);
    fs.writeFileSync(join(small.data, 'cluster.conf'), conf);
    small.start('store1');
    succeeds('backup', '--data', small.data, '--to', at('small'));
    succeeds('restore', at('small'), '--data', at('nodes'), '--cluster');
    assert.equal(read(at('nodes'), 'cluster.conf'), conf);
    assert.match(succeeds('restore', at('small'), '--data', at('single')), /^created .* for `parley serve`/m);
    assert.match(read(at('single'), 'cluster.conf'), /token_audience = "shop parley"/);
    assert.equal(read(at('single'), 'token.key'), read(small.data, 'token.key'));
    // must listen on 127.0.0.1, not on the original cluster's 127.0.0.2
    server = await startServer({ data: at('single') });
  } finally {
    await server?.kill();
    await small.stop({ quiet: true });
  }
});
