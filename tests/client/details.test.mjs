// Tests when the engine refetches a group's details, with a fake server and a virtual clock. The rules that all SDKs
// share are in sdk/conformance/scenarios/details.json.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isMessage } from '../../sdk/conformance/runner/expected.mjs';
import { Device } from './lib/device.mjs';
import { Server } from './lib/server.mjs';
import { World } from './lib/world.mjs';

const CHAT = 'g:team';

class GroupServer extends Server {
  details = { name: 'Team', member_count: 2, authors: { name_by: 'ann' } };
  requests = 0; // of `heads`
  afterHeads = () => {}; // runs once, when the response has been built

  constructor(world) {
    super(world);
    this.chats.set(CHAT, { members: ['ann', 'bob'], entries: [], done: new Map(), count: 1 });
    this.add({ kind: 'text' });
  }

  // Delivers an entry to bob, and changes the summary.
  add(entry, details) {
    const chat = this.chats.get(CHAT);
    Object.assign(this.details, details);
    chat.entries.push({ chat: CHAT, seq: chat.entries.length + 1, sender: 'ann', count: 1, ...entry });
    this.deliver('bob', chat);
  }
  addMember() {
    this.add({ kind: 'added', users: ['another'] }, { member_count: this.details.member_count + 1 });
  }

  summaries(user) {
    const last = this.chats.get(CHAT).entries.findLast(isMessage);
    return [
      { chat: CHAT, kind: 'group', role: 'member', inbox_seq: this.inbox(user).entries.length, last, ...this.details },
    ];
  }
  answer(user, frame) {
    const answer = super.answer(user, frame);
    if (frame.type !== 'heads') return answer;
    this.requests++;
    this.afterHeads();
    this.afterHeads = () => {};
    return answer;
  }
}

async function begin() {
  const world = new World(1);
  const server = new GroupServer(world);
  const device = new Device(world, server, 'bob', 'bob1');
  await device.start();
  await world.run(1000);
  return { world, server, device, chat: () => device.engine.snapshot().chats[0] };
}

test('a catch-up with many rare entries causes one request', async () => {
  const { world, server, device, chat } = await begin();
  device.crash();
  for (let i = 0; i < 60; i++) server.addMember(); // several windows of the inbox
  await device.start();
  await world.run(5000);
  assert.deepEqual([chat().memberCount, server.requests], [62, 1]);
});

test('constant changes cause about three requests per second, and the details keep up', async () => {
  const { world, server, chat } = await begin();
  for (let i = 0; i < 500; i++) {
    server.addMember();
    await world.run(20);
  }
  assert.ok(server.requests <= 35, `${server.requests} requests in 10 s`);
  assert.ok(chat().memberCount > 450, `${chat().memberCount} members`);
  await world.run(2000);
  assert.equal(chat().memberCount, 502);
});

test('a summary that a deletion has overtaken does not keep the pin', async () => {
  const { world, server, chat } = await begin();
  server.afterHeads = () => server.add({ kind: 'deleted', ref_seq: 1 }, { pinned: [] });
  server.add({ kind: 'pinned', ref_seq: 1 }, { pinned: [1] });
  await world.run(2000);
  assert.deepEqual([chat().pinnedMessages, server.requests], [[], 2]);
});

test('a new name never shows with the previous author, nor does an overtaken summary undo it', async () => {
  const { world, server, device } = await begin();
  const shown = [];
  device.hear = (event, chats) => {
    const now = event === 'chats' && `${chats[0].title} by ${chats[0].authors.nameBy}`;
    if (now && now !== shown.at(-1)) shown.push(now);
  };
  const renamed = { name: 'Crew', authors: { name_by: 'mal' } };
  server.afterHeads = () => server.add({ kind: 'renamed', sender: 'mal', name: 'Crew' }, renamed);
  server.addMember();
  await world.run(2000);
  assert.deepEqual(shown, ['Team by ann', 'Crew by ', 'Crew by mal']);
});

test('an unavailable chat is retried with a backoff', async () => {
  const { world, server, chat } = await begin();
  server.details.unavailable = true;
  server.addMember();
  await world.run(10000);
  assert.ok(chat().unavailable && server.requests <= 5, `${server.requests} requests`);
  server.details.unavailable = false;
  await world.run(60000);
  assert.deepEqual([chat().unavailable, chat().memberCount], [false, 3]);
});

test('the author of a removed avatar, which release 2.0.0 stores, is dropped', async () => {
  const { world, device, chat } = await begin();
  const [row] = await device.rows.get([`c/${CHAT}`]);
  const authors = { nameBy: 'ann', pictureBy: 'ann' };
  await world.during(device.rows.write({ put: [[`c/${CHAT}`, { ...row, authors }]] }));
  device.crash();
  await device.start();
  await world.run(2000);
  assert.deepEqual(chat().authors, { nameBy: 'ann' });
});
