// Uses the same features in an encrypted and a plaintext chat, with known text, and then searches everything that the
// server has received, stored or sent. The plaintext chat is the control, which shows that the search works.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, parley, tempDir, until } from '../lib/cluster.mjs';
import { readRows } from '../lib/rows.mjs';
import { apns, environment, Gateway } from '../push/lib.mjs';
import { receive, recoveryKeyOf, SETTINGS, Site } from './lib/encryption/site.mjs';

const IN_MESSAGES = ['text', 'edit', 'quoted', 'metadata', 'fileName'];
const STORED = [...IN_MESSAGES, 'draft', 'file'];

const canaries = (seed) =>
  Object.fromEntries(STORED.map((use) => [use, createHash('sha1').update(`${seed} ${use}`).digest('hex')]));

// Also finds text that is only encoded in base64, at any of the three alignments.
function contains(haystack, text) {
  const encoded = [0, 1, 2].map((skip) => btoa(text.slice(skip, skip + 30)));
  return [text, ...encoded].some((needle) => haystack.includes(needle));
}

function readTree(directory) {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return readTree(path);
    return entry.isFile() && !/^reserve$/i.test(entry.name) ? [readFileSync(path)] : [];
  });
}

// LevelDB compresses its files, so the rows are searched too.
function readData(directory, database) {
  const rows = [...readRows(join(directory, database))].flat().map((part) => Buffer.from(part));
  return Buffer.concat([...readTree(directory), ...rows]);
}

async function startBackend(t) {
  const bodies = { '/events': '', '/moderation': '' };
  const server = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    bodies[request.url] += body;
    response.writeHead(204).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return { url: `http://127.0.0.1:${server.address().port}`, bodies };
}

async function startCluster(backend, gateway) {
  const push = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
  const all = { ...SETTINGS, ...Object.fromEntries(push), PUSH_PREVIEWS: 1, PUSH_ALLOW: '127.0.0.0/8' };
  const env = { all: { ...all, LOG_LEVEL: 'debug' } };
  const cluster = await Cluster.make({ edges: 1, routers: 1, push: 1, env });
  writeFileSync(join(cluster.data, 'hook.key'), randomBytes(32).toString('base64'), { mode: 0o600 });
  const sections = `
media
    dir = media
hook
    events
        url = "${backend.url}/events"
        secret_file = hook.key
        events = "message changed"
    moderation
        url = "${backend.url}/moderation"
        secret_file = hook.key
        before_default = allow
`;
  appendFileSync(join(cluster.data, 'cluster.conf'), sections);
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  return cluster;
}

// Registers a phone that wants previews, and disconnects it.
async function registerPhone(site, user, token) {
  const phone = await site.wire(user);
  await phone.request('settings', { push: { previews: true } });
  await phone.request('device.push', { platform: 'apns', token });
  phone.stop();
}

async function useFeatures(sender, reader, chat, words) {
  const file = await sender.upload({ chat }, Buffer.from(words.file), { name: words.fileName });
  const { seq } = await sender.send({ chat, body: words.quoted, attachments: [file], metadata: { a: words.metadata } });
  const reply = await sender.send({ chat, body: 'reply', replyTo: seq });
  await sender.edit(chat, reply.seq, words.edit);
  await sender.send({ chat, forward: { chat, seq } });
  await receive(reader, await sender.send({ chat, body: 'last', clientMsgId: `last-for-${reader.user}` }));
  await sender.saveDraft(chat, words.draft);
  await reader.searchOlder(words.text, chat);

  const { messages } = await reader.history(chat);
  for (const use of IN_MESSAGES) assert.ok(JSON.stringify(messages).includes(words[use]), `the reader sees ${use}`);
  assert.equal(messages.find((message) => message.seq === reply.seq).quote.body, words.quoted);
  assert.equal(await (await reader.file(chat, seq, file.ref)).text(), words.file);
}

test('text of an encrypted chat is in no frame, data file, backup, log, webhook or push', async (t) => {
  const [backend, gateway] = [await startBackend(t), await Gateway.open(() => ({ status: 200 }))];
  t.after(() => gateway.close());
  const cluster = await startCluster(backend, gateway);
  const site = new Site(t, cluster);
  const [ann, bob, cat] = await site.logins(['ann', 'bob', 'cat']);
  const [secret, control] = [canaries('secret'), canaries('control')];
  const talk = async (reader, words, encrypted) => {
    const token = Buffer.from(reader.user).toString('hex');
    await registerPhone(site, reader.user, token);
    const { chat } = await ann.createGroup('Team', [reader.user], { encrypted });
    await ann.send({ chat, body: words.text });
    await until('the phone is notified', () => gateway.requests.some(({ path }) => path.endsWith(token)));
    await useFeatures(ann, reader, chat, words);
    await until('the webhook has all events', () => backend.bodies['/events'].includes(`last-for-${reader.user}`));
  };
  await Promise.all([talk(bob, secret, true), talk(cat, control, false)]);
  const backup = join(tempDir('backup'), 'backup');
  execFileSync(parley, ['backup', '--data', cluster.data, '--to', backup]);
  await Promise.all([ann, bob, cat].map((client) => client.close()));
  await cluster.stop({ keep: true });

  const places = [
    ['frames', JSON.stringify([site.requests, site.responses]), [...IN_MESSAGES, 'draft']],
    ['data files', readData(cluster.data, 'store1'), STORED],
    ['backup', readData(backup, 'shard-0'), STORED],
    ['logs', Buffer.concat(readTree(join(cluster.data, 'log'))), []], // no log ever has message text
    ['webhook', backend.bodies['/events'], IN_MESSAGES],
    ['moderation webhook', backend.bodies['/moderation'], IN_MESSAGES],
    ['push', gateway.requests.map(({ body }) => body).join(), ['text']],
  ];
  for (const [place, content, expected] of places) {
    for (const [use, text] of Object.entries({ ...secret, recoveryKey: recoveryKeyOf('ann') }))
      assert.ok(!contains(content, text), `${place}: found the encrypted chat's ${use}`);
    for (const use of expected) assert.ok(contains(content, control[use]), `${place}: the control's ${use} is missing`);
  }
});

test('a draft during a conversion and the URL of an external file are in no frame', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const { chat } = await receive(ann, await ann.send({ to: 'bob', body: 'plain' }));
  await until('the chat is loaded', () => ann.chat(chat).memberCount > 0);
  await Promise.all([ann.encryptChat(chat), ann.saveDraft(chat, 'secret_draft')]);
  assert.equal(ann.chat(chat).draft, 'secret_draft');
  const attachments = [{ ref: 'https://files.example/secret_name.pdf', contentType: 'application/pdf', size: 1 }];
  assert.deepEqual((await receive(bob, await ann.send({ chat, attachments }))).attachments, attachments);
  assert.deepEqual(JSON.stringify(site.requests).match(/secret_\w+/g), null);
});
