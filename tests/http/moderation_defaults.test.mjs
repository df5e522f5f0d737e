// Tests that, by default, no request shows a user's text or file to others unless the moderation webhook has seen it.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, before, beforeEach, test } from 'node:test';
import { readRows } from '../../scripts/generate/lib/request_traits.mjs';
import { Client } from '../lib/client.mjs';
import { tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { standIn } from '../lib/storage.mjs';

const BAD = 'forbidden';
const FILE = { content_type: 'image/png', size: 5 };

/**
 * The requests that show content to other users. Each sample has the `kind` of its call, and fields with BAD.
 * @type {Record<string, (at: { chat: string, seq: number }) => [string, object][]>}
 */
const CHECKED = {
  send: ({ chat }) => [
    ['text', { chat, body: BAD }],
    ['text', { chat, body: 'Hi', metadata: { note: BAD } }],
    ['text', { chat, body: 'Hi', mentions: [BAD] }],
    ['text', { chat, attachments: [{ ref: 'elsewhere', name: BAD }] }],
  ],
  'message.edit': (at) => [
    ['edited', { ...at, body: BAD }],
    ['edited', { ...at, metadata: { note: BAD } }],
  ],
  'message.react': (at) => [['reacted', { ...at, reaction: BAD }]],
  'chat.create': () => [
    ['created', { name: BAD }],
    ['created', { members: ['bob', BAD] }],
    ['created', { kind: 'direct', members: ['bob'], metadata: { note: BAD } }],
  ],
  'chat.update': ({ chat }) => [
    ['renamed', { chat, name: BAD }],
    ['renamed', { chat, metadata: { note: BAD } }],
    ['renamed', { chat, picture: { ...FILE, ref: BAD } }],
  ],
  'chat.add': ({ chat }) => [['added', { chat, members: [BAD] }]],
  'chat.event': ({ chat }) => [['event', { chat, name: 'note', data: BAD }]],
  profile: () => [['profile', { name: BAD }]],
  status: () => [['status', { text: BAD }]],
  'card.set': () => [
    ['avatar', { avatar: BAD }],
    ['avatar', { avatar: 'small', large_avatar: BAD, changed: ['avatar'] }],
  ],
};

/** The other requests that are not reads, by reason. */
const OTHERS = {
  'it has its own test': 'account.create stream.append upload',
  'it has no content, or only the IDs of members': `hello refresh ack state watch focus typing read read.all
    stream.finish stream.stop message.delete message.pin thread.follow thread.read chat.delete chat.remove chat.leave
    chat.clear chat.role chat.rules chat.answer chat.convert chat.notify chat.join chat.invite chat.uninvite`,
  'only the user sees its content': `chat.mute chat.pin chat.archive chat.unread chat.tag draft settings block
    contact.add contact.remove audience device.push push.remove account.login account.code account.password
    account.logout account.delete device.logout`,
  'only moderators see its content': 'report chat.ban',
  'it carries keys or ciphertext': 'keys.set keys.claim keys.send keys.sync keys.backup',
  'it needs an API key':
    'user.set user.revoke user.ban user.erase report.resolve tenant.plan tenant.suspend chat.import',
};

let server, hook, bucket, refusesAll;
let seen; // the field `before` of each call in this test

before(async () => {
  hook = createServer(async (request, response) => {
    const { before } = JSON.parse(Buffer.concat(await request.toArray()).toString());
    seen.push(before);
    response.end(JSON.stringify(refusesAll || JSON.stringify(before).includes(BAD) ? { refuse: 'No.' } : {}));
  }).listen(0, '127.0.0.1');
  await once(hook, 'listening');
  bucket = await standIn();
  seen = [];
  const secretFile = `${tempDir('hook')}/hook.key`;
  writeFileSync(secretFile, randomBytes(32).toString('base64'), { mode: 0o600 });
  const settings = {
    EDGE_RATE: 1000,
    EDGE_ENCRYPT_CHATS: 'anyone',
    MEDIA_FREE_MIN_MIB: 1,
    PUSH_ALLOW: '127.0.0.0/8',
    HOOK_MOD_URL: `http://127.0.0.1:${hook.address().port}`,
    HOOK_MOD_SECRET_FILE: secretFile,
    HOOK_MOD_BEFORE_DEFAULT: 'refuse',
    HOOK_MOD_BEFORE_MS: 5000,
  };
  server = await startServer({ settings });
});

beforeEach(() => {
  seen = [];
  refusesAll = false;
});

after(async () => {
  await server?.stop();
  await bucket?.stop();
  hook.close();
  hook.closeAllConnections();
});

/** Sends a request as ann. @param {string} type @param {object} fields @param {{ retry: boolean }} [options] */
const call = async (type, fields, options) =>
  (await server.call(server.token('ann'), type, { client_msg_id: randomUUID(), ...fields }, options)).frame;

/** Returns the place of a message in a new group. */
async function post() {
  const { chat } = await call('chat.create', { members: ['bob'] });
  const { seq } = await call('send', { chat, body: 'Hello' });
  assert.ok(seq);
  seen = [];
  return { chat, seq };
}

/** Returns an attachment, and a function that uploads it. @param {string} chat */
async function prepare(chat) {
  const { url, ref, write_once } = await call('upload', { chat, ...FILE });
  const headers = { 'content-type': FILE.content_type, ...(write_once && { 'if-none-match': '*' }) };
  const put = async () =>
    assert.ok((await fetch(new URL(url, server.url), { method: 'PUT', headers, body: 'bytes' })).ok);
  return { file: { ref, ...FILE }, put };
}

/** Checks that files reach the webhook only once they are complete. Returns the stored message. */
async function assertNeedsCompleteUploads() {
  const { chat } = await post();
  const [first, second] = [await prepare(chat), await prepare(chat)];
  await first.put();
  const attachments = [first.file, { ...FILE, ref: 'elsewhere' }, { ...second.file, preview: true }];
  const message = { chat, client_msg_id: randomUUID(), attachments };
  const requests = [
    ['send', message],
    ['chat.update', { chat, picture: second.file }],
  ];
  for (const [type, fields] of requests) {
    const error = await call(type, fields);
    assert.equal(error.name, 'invalid');
    assert.match(error.message, /upload is incomplete/);
  }
  assert.deepEqual(seen, []);
  await second.put();
  for (const [type, fields] of requests) assert.equal((await call(type, fields)).type, 'ack');
  assert.equal(seen.length, 2);
  return message;
}

test('every request that is not a read is classified', () => {
  const others = Object.values(OTHERS).flatMap((types) => types.split(/\s+/));
  assert.deepEqual(
    [...Object.keys(CHECKED), ...others].sort(),
    readRows()
      .flatMap(({ type, isRead }) => (isRead ? [] : type))
      .sort(),
    'if the request shows content to other users, pass it to edge/handler/moderation.h',
  );
});

test('users cannot stream, or react with text', async () => {
  const { chat, seq } = await post();
  assert.equal((await call('send', { chat, stream: true })).name, 'denied');
  assert.equal((await call('stream.append', { chat, seq, index: 1, text: 'text' })).name, 'denied');
  assert.equal((await call('message.react', { chat, seq, reaction: 'text' })).name, 'invalid');
  assert.equal((await call('message.react', { chat, seq, reaction: '👍🏽' })).type, 'ack');
  assert.deepEqual(seen, []);
});

test('a file in a directory must be complete', async () => {
  await assertNeedsCompleteUploads();
});

test('an encrypted file need not be complete, because the webhook cannot read it', async () => {
  const { chat } = await call('chat.create', { members: ['bob'], encrypted: true });
  const { epoch } = await call('keys.query', { chat });
  const file = { content_type: 'application/octet-stream', size: 5 };
  const { ref } = await call('upload', { chat, ...file });
  const content = { epoch, content_type: 'application/vnd.parley.encrypted', body: 'session.ciphertext' };
  assert.equal((await call('send', { chat, ...content, attachments: [{ ref, ...file }] })).type, 'ack');
});

test('the webhook sees each kind of content, and can refuse it', async () => {
  await server.restart({ EDGE_REACTIONS: 'any' });
  const at = await post();
  for (const [type, samples] of Object.entries(CHECKED)) {
    for (const [kind, fields] of samples(at)) {
      const { name, message } = await call(type, fields);
      assert.deepEqual(
        [name, message, seen.at(-1)?.kind],
        ['refused', 'No.', kind],
        `${type} ${JSON.stringify(fields)}`,
      );
    }
  }
  assert.equal((await call('history', { chat: at.chat })).messages.at(-1).seq, at.seq);
});

test('a stored text reaction can be retried and removed, whatever the webhook now says', async () => {
  await server.restart({ EDGE_REACTIONS: 'any' });
  const { chat, seq } = await post();
  const reaction = { chat, seq, reaction: ':party:' };
  const first = await call('message.react', { ...reaction, client_msg_id: 'r' });
  assert.deepEqual(seen, [{ kind: 'reacted', sender: 'ann', client_msg_id: 'r', ref_seq: seq, reaction: ':party:' }]);
  refusesAll = true;
  const retry = await call('message.react', { ...reaction, client_msg_id: 'r' });
  assert.deepEqual([retry.dup, retry.seq], [true, first.seq]);
  await server.restart();
  assert.equal((await call('message.react', { ...reaction, off: true })).type, 'ack');
  const { messages } = await call('history', { chat });
  assert.equal(messages.find((message) => message.seq === seq).reactions, undefined);
});

test('a removal does not overtake the held request that it undoes', async (t) => {
  await server.restart({ EDGE_REACTIONS: 'any' });
  const { chat, seq } = await post();
  const ann = new Client(server, 'ann');
  t.after(() => ann.stop());
  await ann.start();
  const requests = [
    ['message.react', { seq, reaction: 'text' }],
    ['message.react', { seq, reaction: 'text', off: true }],
    ['chat.add', { members: ['cat'] }],
    ['chat.remove', { members: ['cat'] }],
  ];
  const acks = await Promise.all(
    requests.map(([type, fields]) => ann.request(type, { chat, client_msg_id: randomUUID(), ...fields })),
  );
  assert.deepEqual(
    acks.map((ack) => ack.seq - seq),
    [1, 2, 3, 4],
  );
});

test('the webhook sees the ID that a sign-up chooses, even without a name', async () => {
  await server.restart({ CLUSTER_ACCOUNTS: 'on' });
  const signUp = async (user) => (await server.call(null, 'account.create', { user, password: 'correct horse' })).frame;
  assert.equal((await signUp(BAD)).name, 'refused');
  assert.equal((await signUp('fay')).type, 'account');
});

test('the settings turn the calls off', async () => {
  await server.restart({ HOOK_MOD_BEFORE_CHATS: 0, HOOK_MOD_BEFORE_PROFILES: 0, HOOK_MOD_BEFORE_CUSTOM_EVENTS: 0 });
  const at = await post();
  for (const type of ['chat.create', 'chat.update', 'chat.add', 'chat.event', 'profile', 'status', 'card.set'])
    assert.notEqual((await call(type, CHECKED[type](at)[0][1])).type, 'error', type);
  assert.deepEqual(seen, []);
});

test("a file in a bucket must be complete, and an outage fails all but a stored message's retry", async () => {
  const keyFile = `${tempDir('s3')}/s3.key`;
  writeFileSync(keyFile, `${bucket.key.accessKeyId}\n${bucket.key.secretAccessKey}\n`, { mode: 0o600 });
  const s3 = { MEDIA_S3_URL: bucket.url, MEDIA_S3_REGION: bucket.region, MEDIA_S3_KEY_FILE: keyFile };
  const { settings } = server;
  await server.stop();
  server = await startServer({ settings: { ...settings, ...s3 } });
  const message = await assertNeedsCompleteUploads();
  bucket.down = true;
  const error = await call('send', { ...message, client_msg_id: 'new' }, { retry: false });
  assert.equal(error.name, 'unavailable');
  assert.match(error.message, /file storage/);
  assert.equal((await call('send', message)).dup, true);
  bucket.down = false;
  assert.equal((await call('send', { ...message, client_msg_id: 'new' })).type, 'ack');
});
