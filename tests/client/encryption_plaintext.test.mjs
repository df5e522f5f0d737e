// Checks that no text leaves a device that does not know a chat yet, or whose server has lost the chat's conversion.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { toCamel } from '../../web/client/codec.js';
import { Client } from '../../web/client/node.js';
import { Cluster, parley, tempDir, until } from '../lib/cluster.mjs';
import { assertPunctual } from '../lib/ulid.mjs';
import { deliver, receive, SETTINGS, Site } from './lib/encryption/site.mjs';

// The string fields of requests about a chat that are IDs, or that the threat model lists as visible.
const IDS = /\.(chat|to|client_msg_id|predecessor|user|users|members|mentions|before|after|ref|invite|invite_id)$/;
const VISIBLE =
  /^(chat\.(create|update)\.(name|\w*metadata\w*)|chat\.(event|tag)\.\w+|[\w.]+reaction|report\.\w+|upload\.content_type)$/;

// Returns [type, field] for each string field of each request type that names a chat.
function stringFields() {
  const proto = readFileSync('proto/client.proto', 'utf8').replace(/\/\/.*/g, '');
  const bodyOf = (name) => proto.match(new RegExp(`^message ${name} {([^}]*)}`, 'm'))?.[1] ?? '';
  return [...bodyOf('Request').matchAll(/([A-Z]\w+) (\w+) =/g)].flatMap(([, message, type]) => {
    const fields = [...bodyOf(message).matchAll(/string (\w+) =/g)].map(([, field]) => field);
    return fields.includes('chat') ? fields.map((field) => [type.replaceAll('_', '.'), field]) : [];
  });
}

test('no request or method reveals text on a device that knows no chats', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const raw = stringFields().filter((pair) => !IDS.test(pair.join('.')) && !VISIBLE.test(pair.join('.')));
  assert.ok(raw.some(([type]) => type === 'search'));
  const uses = [
    ...raw.map(
      ([type, field]) =>
        (client, { chat }) =>
          assert.rejects(
            client.request(type, { chat, [toCamel(field)]: 'secret' }),
            { name: 'encryption_required' },
            `${type}.${field} must be withheld, or listed as visible`,
          ),
    ),
    (client, { chat }) => client.searchServer('secret', { chat }),
    (client, { chat }) => client.searchOlder('secret', chat),
    (client, { chat }) => client.saveDraft(chat, 'secret'),
    (client, { chat }) => client.send({ chat, body: 'secret', metadata: { a: 'secret' } }),
    (client, { chat }) => client.stream({ chat }, ['secret']),
    (client, { chat }) => client.upload({ chat }, Buffer.from('a'), { name: 'secret', contentType: 'text/secret' }),
    (client, { chat, seq }) => client.edit(chat, seq, 'secret'),
    (client, { chat, seq }) => client.editMetadata(chat, seq, { a: 'secret' }),
    (client, sent) => assert.rejects(client.patchMetadata(sent, { a: 'secret' }), /cannot be patched/),
  ];
  // Each use has its own chat, because the device remembers a chat that it has looked up.
  const sent = [];
  for (const _ of uses)
    sent.push(await deliver(ann, (await ann.createGroup('Notes', [], { encrypted: true })).chat, 'hello', ann));
  const fresh = await site.login('ann', { tamper: (frame) => delete frame.chats });
  for (const [i, use] of uses.entries()) {
    assert.equal(fresh.chat(sent[i].chat), undefined);
    await use(fresh, sent[i]);
  }
  assert.deepEqual(
    site.requests.filter((frame) => /["/]secret"/.test(JSON.stringify(frame))),
    [],
  );

  const plain = new Client({ url: site.url, user: 'ann', token: () => site.server.token('ann') });
  t.after(() => plain.close());
  await plain.connect();
  await assert.rejects(plain.request('search', { chat: sent[0].chat, query: 'secret' }), {
    name: 'encryption_required',
  });
});

test('a message to a user follows the conversion of a chat that the device does not know yet', async (t) => {
  const site = await Site.up(t);
  const bob = await site.login('bob');
  const { chat } = await bob.createDirect('ann');
  const ann = await site.login('ann', { tamper: (frame) => delete frame.chats });
  assert.equal(ann.chat(chat), undefined);
  const [, sent] = await Promise.all([ann.encryptChat(chat), ann.send({ to: 'bob', body: 'secret' })]);
  assert.equal((await receive(bob, sent)).body, 'secret');
  assert.doesNotMatch(JSON.stringify(site.requests), /"secret"/);
});

test('a new device encrypts its first message to the user of a chat that has ended', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const { chat } = await ann.createDirect('bob', { encrypted: true });
  await deliver(ann, chat, 'hello', bob);
  await ann.leave(chat);
  await ann.clearChat(chat);
  await until('the chat has ended', () => ann.chats.length === 0);
  const fresh = site.client('ann', { tamper: (frame) => frame.type === 'state' && delete frame.chats });
  const [, sent] = await Promise.all([fresh.connect(), fresh.send({ to: 'bob', body: 'secret' })]);
  assert.equal((await receive(bob, sent)).body, 'secret');
  assert.doesNotMatch(JSON.stringify(site.requests), /"secret"/);
});

test('a request to a user does not overtake the conversion of the chat', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const { chat } = await receive(ann, await bob.send({ to: 'ann', body: 'hello' }));
  let release;
  const released = new Promise((done) => (release = done));
  ann.delay = ({ type }) => type === 'chat.rules' && released;
  const converting = ann.encryptChat(chat);
  await until('the conversion is queued', () => site.requests.some(({ type }) => type === 'chat.rules'));
  const fields = { to: 'bob', body: 'secret', clientMsgId: 'one' };
  await assert.rejects(ann.request('send', fields), { name: 'encryption_required' });
  release();
  await converting;
});

test('devices repeat a conversion that a restore has undone', async (t) => {
  const cluster = await Cluster.up({ edges: 1, routers: 1, env: { all: SETTINGS } });
  const site = new Site(t, cluster);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const chats = [await ann.createDirect('bob'), await ann.createGroup('Team', ['bob'], { history: 'from_join' })];
  const [direct, group] = chats.map(({ chat }) => chat);
  const backup = join(tempDir('backup'), 'backup');
  execFileSync(parley, ['backup', '--data', cluster.data, '--to', backup]);
  for (const chat of [direct, group]) {
    await ann.encryptChat(chat);
    await until('bob sees the conversion', () => bob.chat(chat)?.encrypted);
    await deliver(bob, chat, 'secret text', ann);
  }
  await ann.close();
  const reset = bob.once('reset');
  await cluster.stop({ keep: true });
  rmSync(join(cluster.data, 'store1'), { recursive: true });
  execFileSync(parley, ['restore', backup, '--data', cluster.data]);
  for (const name of cluster.names()) cluster.start(name);
  await reset;

  await until('the direct chat is converted without a send', async () => (await bob.getChat(direct)).encrypted);
  await assert.rejects(bob.send({ chat: group, body: 'secret text' }), {
    name: 'encryption_required',
    message: /owner/,
  });
  const owner = await site.login('ann', { rows: ann.rows, tamper: (frame) => delete frame.chats });
  await deliver(owner, group, 'secret text', bob);
  await deliver(await site.login('bob'), direct, 'secret text', owner);
  assert.doesNotMatch(JSON.stringify(site.requests), /secret text/);
  const conversions = site.requests.filter(({ type }) => type === 'chat.rules');
  assert.ok(conversions.length > chats.length);
  for (const { client_msg_id } of conversions) assertPunctual(client_msg_id, Date.now());
});

test('searchPages pages through the results of an encrypted chat on the device, and obeys its signal', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const { chat } = await ann.createGroup('Notes', [], { encrypted: true });
  for (const n of [1, 2, 3, 4]) await deliver(ann, chat, `secret ${n}`, ann);
  const pages = [];
  for await (const { messages } of ann.searchPages('secret', { chat, limit: 2 })) {
    pages.push(messages.map(({ body }) => body));
    await deliver(ann, chat, 'secret news', ann); // a new match does not shift the pages
  }
  assert.deepEqual(pages, [
    ['secret 4', 'secret 3'],
    ['secret 2', 'secret 1'],
  ]);
  const filtered = await ann.searchServer('', { chat, sender: 'ann', exclude: 'news 2 3' });
  assert.deepEqual(
    filtered.messages.map(({ body }) => body),
    ['secret 4', 'secret 1'],
  );
  assert.deepEqual((await ann.searchServer('secret', { chat, hasFile: true })).messages, []);
  await assert.rejects(ann.searchPages('secret', { chat, signal: AbortSignal.abort() }).next(), { name: 'AbortError' });
});
