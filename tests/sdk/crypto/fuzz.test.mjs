// Makes seeded random calls on a registered device, and corrupts their arguments and the real server's replies. SEED
// repeats the random choices, but not the keys.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { randomFrom } from '../../client/lib/world.mjs';
import { tempDir } from '../../lib/cluster.mjs';
import { sized } from '../../lib/size.mjs';
import { Bot, recoveryKeyOf, Site } from './lib/site.mjs';

const { SEED } = process.env;
const ROUNDS = 8;
const MAX_ROUNDS = 40; // the keys are not seeded, so a run may need more rounds to corrupt a rare reply
const ODD = [
  null,
  true,
  0,
  -1,
  0.5,
  2 ** 53,
  2 ** 64,
  '',
  'é😀',
  '\ud800',
  '\0',
  'A'.repeat(43),
  '{}',
  [],
  [[]],
  [null],
  {},
];
const REQUESTS = 'chat.get chats history keys.backup keys.claim keys.query keys.restore keys.send keys.set keys.sync';

// Changes one part of a value, also of JSON that is inside a string.
function corrupt(value, random) {
  const pick = (list) => list[Math.floor(random() * list.length)];
  if (typeof value === 'string' && /^\{.*\}$/.test(value) && random() < 0.9)
    return JSON.stringify(corrupt(JSON.parse(value), random));
  if (typeof value === 'string' && random() < 0.6) {
    const at = Math.floor(random() * value.length);
    return value.slice(0, at) + pick(['', `B${value.slice(at + 1)}`, `.${value.slice(at)}`]).replace(/\}$/, '');
  }
  const keys = value && typeof value === 'object' ? Object.keys(value) : [];
  if (keys.length === 0 || random() < 0.1) return pick(ODD);
  const key = pick(keys);
  return Object.assign(Array.isArray(value) ? [...value] : { ...value }, {
    [key]: random() < 0.15 ? undefined : corrupt(value[key], random),
  });
}

// Returns valid arguments for each call.
async function callsOf(ann, bob, folder) {
  const chat = await bob.createGroup('ann', 'absent');
  const first = await bob.send(chat, { body: 'first', metadata: { a: [1] } });
  await bob.send(chat, { body: 'reply', reply_to: first.seq });
  const entries = await bob.sealed(chat);
  const file = await bob.host.call('encrypt_file', { data: 'ZmlsZQ==' });
  const from = join(folder, 'sealed');
  writeFileSync(from, Buffer.from(file.data, 'base64'));
  const attachments = [{ ref: 'ref', size: 4, key: file.key }];
  const edited = { chat, seq: first.seq, body: 'old', end_to_end: true, attachments, forwarded: { sender: 'bob' } };
  const who = { user: bob.user, chats: [chat] };
  return [
    ['unlock', { key: recoveryKeyOf('ann') }],
    ['preview', { keys: ann.last('preview_keys').keys ?? '', chat, seq: first.seq }],
    ['decrypt', { entries: entries.slice(1) }],
    ['decrypt', { entries }],
    ['encrypt', { chat, fields: { chat, client_msg_id: 'id', body: 'text', attachments } }],
    ['received', { type: 'message', chat, kind: 'added' }],
    ['encrypt', { chat, fields: { chat, seq: first.seq, metadata: { a: 1 } }, edited }],
    ...['refresh', 'typing', 'flush', 'convert_again'].map((call) => [call, { chat }]),
    ...['sync', 'flush_keys', 'loaded', 'devices', 'clean_backup', 'recovery_key', 'wake'].map((call) => [call, {}]),
    ['connected', { server_time_ms: Date.now() }],
    ['identity', who],
    ['verify', { ...who, identity: (await bob.host.call('identity', who)).identity }],
    ['remove_device', { id: 'absent' }],
    ['log_out', { login: 'absent' }],
    ['provision', { user: 'ann', key: recoveryKeyOf('ann') }],
    ['encrypt_file', { data: 'ZmlsZQ==' }],
    ['decrypt_file', file],
    ['open_file', { from, key: file.key }],
    ['read_file', {}],
    ['reset', { key: recoveryKeyOf('ann') }],
    ['request_approval', {}],
    ['answer_approval', { id: 'absent', accept: true }],
  ];
}

for (const seed of SEED ? [Number(SEED)] : Array.from({ length: sized(1, 20) }, (_, i) => i + 1)) {
  test(`no corrupt argument or reply crashes the library or blocks a call (seed ${seed})`, async (t) => {
    const site = await Site.up(t);
    const [ann, bob] = [await Bot.start(t, site, 'ann'), await Bot.start(t, site, 'bob')];
    const [random, { request }] = [randomFrom(seed), ann];
    const [asked, succeeded, tried] = [new Set(), new Set(), new Set()];
    const folder = tempDir('files');
    let rate = 0;
    ann.request = async (type, fields) => {
      const reply = await request(type, fields);
      if (rate === 0 || (asked.has(type) && random() >= rate)) return reply;
      asked.add(type);
      return corrupt(reply, random) ?? {};
    };
    const attempt = (call, args) =>
      ann.host.call(call, args).then(
        () => succeeded.add(call),
        (error) => assert.ok(error.code !== undefined && error.name !== 'crashed', `${call}: ${error.message}`),
      );
    const intact = () => REQUESTS.split(' ').filter((type) => !asked.has(type));
    for (let round = 0; round < (intact().length > 0 ? MAX_ROUNDS : ROUNDS); round++) {
      const peer = round < ROUNDS ? bob : await Bot.start(t, site, `user${round}`); // a new device needs a keys.claim
      for (const [call, args] of await callsOf(ann, peer, folder)) {
        tried.add(call);
        rate = round === 0 ? 0 : 0.3;
        await attempt(call, args);
        for (let i = 0; i < 2 && round > 0; i++) await attempt(call, corrupt(args, random));
      }
    }
    const crashes = ann.host.events.filter(({ detail }) => detail.error?.name === 'crashed');
    assert.deepEqual(crashes, []);
    const refused = [...tried].filter((call) => !succeeded.has(call));
    assert.deepEqual(refused, ['request_approval', 'answer_approval'], 'the calls reach their handlers');
    assert.deepEqual(intact(), [], 'each kind of reply is corrupted');

    rate = 0;
    await ann.host.close();
    await ann.start();
    await ann.host.call('reset', { key: recoveryKeyOf('ann') });
    const cat = await Bot.start(t, site, 'cat');
    const { chat } = await ann.send(await ann.createGroup('cat'), { body: 'still works' });
    assert.deepEqual(await cat.read(chat), ['still works']);
  });
}
