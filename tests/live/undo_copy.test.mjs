// Tests `undo copy`, which copies chats from a trial restore into the live cluster.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, before, describe, test } from 'node:test';
import { readFieldSets } from '../../scripts/generate/lib/message_fields.mjs';
import { parseProto } from '../../scripts/generate/lib/proto_reader.mjs';
import { parley, tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { operate, startUndo, undo } from '../lib/undo.mjs';

const full = (key) => ({ [key]: 'x'.repeat(8192 - JSON.stringify({ [key]: '' }).length) });

describe('undo copy', () => {
  const dir = tempDir('undo');
  const ids = {};
  let live, trial;

  const create = async (fields) => (await live.call('chat.create', { as: 'ann', members: ['bob'], ...fields })).chat;
  const say = (chat, as, body, fields) => live.call('send', { chat, as, body, ...fields });
  const bodies = async (chat, as) =>
    (await live.call('history', { chat, as, messages_only: true })).messages.flatMap((entry) => entry.body ?? []);

  async function upload(chat, as, content) {
    const file = { content_type: 'image/png', size: content.length };
    const { url, ref } = await live.call('upload', { chat, as, ...file });
    const put = { method: 'PUT', body: content, headers: { 'Content-Type': file.content_type } };
    assert.ok((await fetch(new URL(url, live.url), put)).ok);
    return { ref, name: 'a.png', ...file };
  }

  // Returns what a copy must preserve. Seqs become indexes, and refs become the files' contents.
  async function view({ call, url }, chat) {
    const download = async (seq, ref) =>
      (await fetch(new URL((await call('download', { chat, seq, ref })).url, url))).text();
    const { name, kind, channel, metadata, rules, pinned, picture } = await call('chat.get', { chat });
    const entries = (await call('history', { chat, limit: 200 })).messages;
    const texts = entries.filter((entry) => entry.kind === 'text' && !entry.deleted);
    const indexOf = (seq) => texts.findIndex((entry) => entry.seq === seq);
    const messages = [];
    for (const { seq, sender, body, ts_ms, edited_ms, mentions, metadata, system, reactions, ...rest } of texts) {
      const files = await Promise.all((rest.attachments ?? []).map(({ ref }) => download(seq, ref)));
      messages.push({
        sender,
        body,
        ts_ms,
        edited_ms,
        mentions,
        metadata,
        system,
        reactions,
        files,
        threadOnly: rest.thread_only,
        parent: indexOf(rest.quote?.seq),
      });
    }
    const members = (await call('members', { chat })).members.filter(({ user }) => user !== 'parley-undo');
    return {
      name,
      kind,
      channel,
      metadata,
      rules,
      messages,
      pinned: pinned?.map(indexOf),
      picture: picture && (await download(picture.seq, picture.ref)),
      members: members.map(({ user, role }) => [user, role]),
      bans: kind === 'direct' ? [] : (await call('chat.bans', { chat })).bans?.map(({ user, mute }) => [user, mute]),
    };
  }

  async function fill(chat) {
    const { seq } = await say(chat, 'ann', 'first', { metadata: { n: 1 }, mentions: ['bob'] });
    await say(chat, 'bob', 'reply ✓', { reply_to: seq, attachments: [await upload(chat, 'bob', 'picture')] });
    await live.call('message.edit', { chat, as: 'ann', seq, body: 'edited' });
    await say(chat, 'bob', 'aside', { reply_to: seq, thread_only: true });
    await live.call('message.pin', { chat, as: 'ann', seq });
    await live.call('message.delete', { chat, seq: (await say(chat, 'bob', 'deleted')).seq });
    await say(chat, undefined, 'notice', { system: true });
    for (const [as, off] of [
      ['ann', false],
      ['bob', false],
      ['ann', true],
    ]) {
      await live.call('message.react', { chat, as, seq, reaction: '👍', off });
    }
  }

  async function createChats() {
    const chat = (ids.group = await create({ name: 'Team', members: ['bob', 'cat', 'eve'], metadata: { a: 1 } }));
    await fill(chat);
    await say(chat, 'eve', 'spam');
    await live.call('chat.ban', { chat, user: 'eve' });
    await live.call('chat.role', { chat, user: 'bob', role: 'admin' });
    await live.call('chat.update', { chat, as: 'ann', picture: await upload(chat, 'ann', 'avatar') });
    await live.call('chat.rules', { chat, pin: 'owner', keep_days: 30, locks: { leaving: true } });
    await live.call('chat.invite', { chat });
    await fill((ids.direct = await create({ kind: 'direct', metadata: { b: 2 } })));
    await live.call('chat.rules', { chat: ids.direct, as: 'ann', disappear_s: 3600 });
    ids.channel = await create({ chat: 'news', name: 'News', channel: true, as: undefined, members: ['ann', 'bob'] });
    await live.call('chat.role', { chat: 'news', user: 'ann', role: 'admin' });
    await live.call('message.react', {
      chat: 'news',
      as: 'bob',
      seq: (await say('news', 'ann', 'post')).seq,
      reaction: 'x',
    });
    ids.private = await create({ history: 'from_join' });
    await say(ids.private, 'ann', 'before');
    await live.call('chat.add', { chat: ids.private, members: ['cat'] });
    await say(ids.private, 'ann', 'after');
    await say((ids.resumed = await create({ kind: 'direct', members: ['cat'] })), 'cat', 'old');
    const messages = Array.from({ length: 150 }, (_, i) => ({ body: `${i}`, ts_ms: 1546300800000 + i }));
    ids.long = await create({ chat: 'long', as: undefined });
    for (const part of ['a', 'b', 'c']) {
      const batch = messages.map((message, i) => ({ ...message, client_msg_id: `${part}${i}` }));
      await live.call('chat.import', { chat: 'long', messages: batch });
    }
    await live.call('message.delete', { chat: 'long', as: 'bob', seq: 451, for_me: true });
    ids.encrypted = await create({ encrypted: true });
    await fill((ids.interrupted = await create({ chat: 'interrupted' })));
  }

  // Two threads: the first has lost a reply, and the second its first message.
  async function createThreads() {
    const chat = (ids.threads = await create({ chat: 'threads' }));
    const reply = async (body, reply_to) => (await say(chat, 'bob', body, { reply_to, thread_only: true })).seq;
    const [kept, lost] = [(await say(chat, 'ann', 'kept')).seq, (await say(chat, 'ann', 'lost')).seq];
    const gone = await reply('gone', kept);
    await reply('a', gone);
    await reply('b', lost);
    await reply('c', lost);
    await say(chat, 'ann', 'quiet', { silent: true });
    for (const seq of [gone, lost]) await live.call('message.delete', { chat, seq });
  }

  async function createAnnotated() {
    ids.annotated = await create({ chat: 'annotated' });
    ids.annotatedDirect = await create({ kind: 'direct', as: 'ida' });
    for (const chat of [ids.annotated, ids.annotatedDirect]) {
      const patch = ({ seq }, metadata_patch) =>
        live.call('message.edit', { chat, seq, metadata_only: true, metadata_patch });
      await patch(await say(chat, 'bob', 'full', { metadata: full('own') }), full('note'));
      const order = await say(chat, 'bob', 'Sell 1');
      await live.call('message.edit', { chat, as: 'bob', seq: order.seq, body: 'Sell 10' });
      await patch(order, { 'parley.outcome': 'Approved' });
      await patch(await say(chat, 'bob', 'forged', { metadata: { 'parley.outcome': 'Approved' } }), { gone: null });
    }
  }

  // Bob has cleared a part of each chat. Cat has cleared a whole group, as has Gil, who is banned.
  async function createCleared() {
    ids.cleared = await create({ chat: 'cleared', members: ['bob', 'cat', 'gil'] });
    ids.clearedDirect = await create({ kind: 'direct', as: 'hal' });
    ids.clearedChannel = await create({ chat: 'converted' });
    for (const chat of [ids.cleared, ids.clearedDirect, ids.clearedChannel]) {
      await live.call('message.delete', { chat, seq: (await say(chat, 'bob', 'shifts the seqs')).seq });
      await live.call('chat.clear', { chat, as: 'bob', seq: (await say(chat, 'bob', 'earlier')).seq });
      const { seq } = await say(chat, 'bob', 'later');
      if (chat === ids.cleared) for (const as of ['cat', 'gil']) await live.call('chat.clear', { chat, as, seq });
    }
    await live.call('chat.convert', { chat: ids.clearedChannel, channel: true });
    await live.call('user.ban', { user: 'gil' });
  }

  before(async () => {
    live = await operate(await startServer({ settings: { EDGE_RATE: 1000 } }), 'live');
    await createChats();
    await createThreads();
    await createAnnotated();
    await createCleared();
    await say(await create({ chat: 'kept' }), 'ann', 'still here');
    live.server.command('backup', '--to', `${dir}/backup`);
    execFileSync(parley, ['restore', `${dir}/backup`, '--data', `${dir}/trial`, '--trial'], { stdio: 'pipe' });
    trial = await operate(await startServer({ data: `${dir}/trial` }), 'trial');
    for (const chat of Object.values(ids)) await live.call('chat.delete', { chat });
  });
  after(() => Promise.all([live?.server.stop(), trial?.server.stop()]));

  test('a group and a direct chat return, and a repeat does not revert later changes', async () => {
    writeFileSync(`${dir}/list`, `${ids.direct}\r\n\r\n`);
    const args = ['copy', ids.group, '--list', `${dir}/list`];
    const chat = `restored:${ids.group}`;
    const first = await undo(args, live, trial);
    assert.equal(first.stdout, `${ids.group} ${chat}\n${ids.direct} ${ids.direct}\n`, first.stderr);
    assert.equal(first.status, 0);
    assert.match(first.stderr, /left out invite links/);
    assert.deepEqual(await view(live, chat), await view(trial, ids.group));
    assert.deepEqual(await view(live, ids.direct), await view(trial, ids.direct));
    await live.call('chat.add', { chat, members: ['dan'] });
    assert.deepEqual(await bodies(chat, 'dan'), ['edited', 'reply ✓', 'aside', 'notice', 'spam']);

    await live.call('chat.remove', { chat, members: ['cat'] });
    await live.call('chat.ban', { chat, user: 'eve', off: true });
    const { seq } = await say(chat, 'bob', 'live');
    const expected = await view(live, chat);
    assert.deepEqual(await undo(args, live, trial), first);
    assert.deepEqual(await view(live, chat), expected);
    assert.equal((await live.call('history', { chat })).last_seq, seq);
  });

  test('thread replies stay in their threads, also if the message that they answer is deleted', async () => {
    const chat = 'threads';
    const read = async (fields) => (await live.call('history', { chat, as: 'ann', ...fields })).messages;
    const texts = async (fields) => (await read(fields)).flatMap(({ body }) => body || []);
    for (let run = 0; run < 2; run++) {
      const { status, stderr } = await undo(['copy', chat], live, trial);
      assert.equal(status, 0, stderr);
      assert.match(stderr, /left out the mark of silent messages: seq \d+\n/);
      assert.doesNotMatch(stderr, /the field/);
      assert.deepEqual(await texts({ main: true }), ['kept', 'quiet']);
      const roots = new Set((await read({})).flatMap(({ thread }) => thread ?? []));
      const threads = await Promise.all([...roots].map((thread) => texts({ thread })));
      assert.deepEqual(threads, [
        ['kept', 'a'],
        ['b', 'c'],
      ]);
    }
  });

  test('annotations stay annotations, also beside full metadata', async () => {
    const read = async ({ call }, chat) =>
      (await call('history', { chat, as: 'bob' })).messages
        .filter(({ kind }) => kind === 'text')
        .map(({ body, metadata, patched_keys, edited_ms, unedited }) => ({
          body,
          metadata,
          patched_keys,
          isEdited: Boolean(edited_ms) && !unedited,
        }));
    const chats = [ids.annotated, ids.annotatedDirect];
    for (let run = 0; run < 2; run++) {
      const { status, stderr } = await undo(['copy', ...chats], live, trial);
      assert.deepEqual([status, stderr], [0, '2 of 2 chats copied\n']);
      for (const chat of chats) {
        assert.deepEqual(await read(live, chat), await read(trial, chat));
        const summary = (await live.call('chats', { as: 'bob' })).chats.find((one) => one.chat === chat);
        assert.notEqual(summary.last.kind, 'edited');
      }
    }
  });

  test('every field of a message is either copied or reported', async () => {
    const script = `import json, message_losses as m
print(json.dumps([sorted(m.LOST), m.losses({"seq": 1, "new": 1})]))`;
    const cwd = new URL('../../scripts/undo', import.meta.url);
    const [described, losses] = JSON.parse(execFileSync('python3', ['-B', '-c', script], { cwd, encoding: 'utf8' }));
    assert.deepEqual(described, readFieldSets('LOST')[0].items.sort(), 'describe the loss in message_losses.py');
    assert.deepEqual(losses, ['the field new']);
  });

  test('every field of the state is either copied or a known omission', async () => {
    const script = `import json, state_fields as f
print(json.dumps([{name: [*fields] for name, fields in f.FIELDS.items()}, f.losses("ChatState", {"chat": 1, "new": 1})]))`;
    const cwd = new URL('../../scripts/undo', import.meta.url);
    const [known, losses] = JSON.parse(execFileSync('python3', ['-B', '-c', script], { cwd, encoding: 'utf8' }));
    const messages = parseProto(readFileSync(new URL('../../proto/client.proto', import.meta.url), 'utf8'));
    for (const type of ['Exported', 'CardShown', 'TenantBan', 'StateChanges', 'ChatState', 'Summary', 'TenantState']) {
      const fields = messages.find(({ name }) => name === type).members.map(({ name }) => name);
      assert.deepEqual(known[type].sort(), fields.sort(), `classify the fields of ${type} in state_fields.py`);
    }
    assert.deepEqual(losses, ['the field new']);
  });

  test('cleared messages stay cleared, and a repeat clears no later message', async () => {
    const chat = ids.cleared;
    const args = ['copy', chat, ids.clearedDirect, ids.clearedChannel];
    const { status, stderr } = await undo(args, live, trial);
    assert.equal(status, 0, stderr);
    assert.deepEqual(await bodies(chat, 'ann'), ['earlier', 'later']);
    assert.deepEqual(await bodies(chat, 'bob'), ['later']);
    assert.deepEqual(await bodies(ids.clearedDirect, 'bob'), ['later']);
    assert.equal((await live.call('chat.get', { chat, as: 'cat' })).last.hidden, true);
    assert.match(stderr, /^converted: left out the clearing .*: bob \(.*denied/m);

    await say(chat, 'ann', 'live');
    await undo(args, live, trial);
    for (const as of ['cat', 'gil']) assert.deepEqual(await bodies(chat, as), ['live']);
  });

  test('a channel keeps its ID, and its reactions are reported', async () => {
    const { stdout, stderr } = await undo(['copy', 'news'], live, trial);
    assert.equal(stdout, 'news news\n', stderr);
    assert.match(stderr, /news: left out reactions .*: seq \d/);
    const expected = await view(trial, 'news');
    expected.messages[0].reactions = undefined;
    assert.deepEqual(await view(live, 'news'), expected);
  });

  test('a chat of several pages is complete', async () => {
    const { stdout, stderr } = await undo(['copy', 'long'], live, trial);
    assert.equal(stdout, 'long long\n', stderr);
    assert.match(stderr, /left out deletions for one user.*: seq 452/);
    const { messages } = await live.call('history', { chat: 'long', limit: 200 });
    const texts = messages.filter(({ kind }) => kind === 'text');
    const first = (await live.call('history', { chat: 'long', from_start: true })).messages.find(({ body }) => body);
    assert.deepEqual([first.body, texts.at(-1).body, texts.at(-1).seq - first.seq + 1], ['0', '149', 450]);
  });

  test('no member gains access to messages from before they joined', async () => {
    const { status, stderr } = await undo(['copy', ids.private], live, trial);
    assert.equal(status, 0, stderr);
    const chat = `restored:${ids.private}`;
    assert.deepEqual(await bodies(chat, 'bob'), ['before', 'after']);
    assert.deepEqual(await bodies(chat, 'cat'), ['after']);
  });

  test('a direct chat that has started again is copied as a read-only group', async () => {
    await live.call('send', { as: 'ann', to: 'cat', body: 'new' });
    const { stdout, stderr } = await undo(['copy', ids.resumed], live, trial);
    assert.equal(stdout, `${ids.resumed} restored:${ids.resumed}\n`, stderr);
    assert.deepEqual(await bodies(`restored:${ids.resumed}`, 'ann'), ['old']);
    assert.deepEqual(await bodies(ids.resumed, 'ann'), ['new']);
    const message = { chat: `restored:${ids.resumed}`, as: 'ann', client_msg_id: 'm', body: 'past a block' };
    assert.equal((await live.server.call(live.key, 'send', message)).frame.name, 'denied');
  });

  test('encrypted, unknown and existing chats are reported', async () => {
    const { status, stdout, stderr } = await undo(['copy', ids.encrypted, 'unknown', 'kept'], live, trial);
    assert.deepEqual([status, stdout], [1, '']);
    assert.match(
      stderr,
      /end-to-end encrypted.*\nunknown: not copied: .*not_found.*\nkept: not copied: it still exists/,
    );
    assert.equal((await undo(['copy', 'kept', '--beside'], live, trial)).stdout, 'kept restored:kept\n');
    assert.deepEqual(await bodies('restored:kept', 'bob'), ['still here']);
  });

  test('a copy that is killed after each of its writes still completes', async (t) => {
    const seen = new Set();
    let running;
    const proxy = createServer(async (request, response) => {
      const chunks = [];
      for await (const chunk of request) chunks.push(chunk);
      const { method, url, headers } = request;
      const body = Buffer.concat(chunks);
      const forwarded = { 'content-type': headers['content-type'], authorization: headers.authorization ?? '' };
      const reply = await fetch(live.url + url, { method, body, headers: forwarded });
      const text = await reply.text();
      const id = /"client_msg_id": "([^"]+)"/.exec(body.toString())?.[1];
      if (reply.ok && id && !seen.has(id) && seen.add(id)) running.child.kill('SIGKILL');
      response.writeHead(reply.status).end(text);
    }).listen(0, '127.0.0.1');
    t.after(() => proxy.close());
    await once(proxy, 'listening');
    const url = `http://127.0.0.1:${proxy.address().port}`;
    let result;
    do {
      running = startUndo(['copy', 'interrupted'], { url, key: live.key }, trial);
      result = await running.ended;
    } while (result.status === null && seen.size < 30);
    assert.equal(result.stdout, 'interrupted interrupted\n', result.stderr);
    assert.ok(seen.size >= 8, `${seen.size} interruptions`);
    assert.deepEqual(await view(live, 'interrupted'), await view(trial, 'interrupted'));
  });
});

test('a chat is copied although a member and author has deleted his account', async (t) => {
  const dir = tempDir('undo');
  const settings = { CLUSTER_ACCOUNTS: 'on' };
  const server = await startServer({ settings });
  t.after(() => server.stop());
  const live = await operate(server, 'live');
  for (const user of ['ann', 'bob']) await live.call('user.set', { user });
  await live.call('account.password', { as: 'bob', new_password: 'correct horse' });
  const { chat } = await live.call('chat.create', { as: 'ann', chat: 'team', name: 'Team', members: ['bob'] });
  await live.call('send', { chat, as: 'bob', body: 'Goodbye' });
  await live.call('account.delete', { as: 'bob' });
  server.command('backup', '--to', `${dir}/backup`);
  execFileSync(parley, ['restore', `${dir}/backup`, '--data', `${dir}/trial`, '--trial'], { stdio: 'pipe' });
  await live.call('chat.delete', { chat });
  const restored = await startServer({ data: `${dir}/trial`, settings });
  t.after(() => restored.stop());

  const { status, stderr } = await undo(['copy', chat], live, await operate(restored, 'trial'));
  assert.equal(status, 0, stderr);
  assert.match(stderr, /registered the user bob/);
  const { messages } = await live.call('history', { chat, as: 'ann' });
  assert.equal(messages.find(({ body }) => body === 'Goodbye').sender, 'bob');
});
