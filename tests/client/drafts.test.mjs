// Simulation test for drafts on two devices, with delayed state updates from the server. The input box must always hold
// what the user typed, and a sent text must never reappear. SEED=n runs one seed; SEEDS=n sets the number of seeds.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Drafts } from '../../web/app/drafts.js';
import { sized } from '../lib/size.mjs';
import { plainTest } from './lib/clients.mjs';
import { Device } from './lib/device.mjs';
import { Server } from './lib/server.mjs';
import { World } from './lib/world.mjs';

const first = Number(process.env.SEED ?? 1);
const seeds = process.env.SEED ? 1 : Number(process.env.SEEDS ?? sized(5, 15));
const CHAT = 'd:ann.bob';
const SAVE_MS = 500; // delay before a draft is saved, as in composer.js

// Adds per-chat state, such as the draft, to the fake server. Each change is sent to all devices in order, but possibly
// long after the response to the request that made it.
class StateServer extends Server {
  head = 0;
  own = { chat: CHAT };
  toldAt = 0;
  lateMs = 100;

  answer(user, frame) {
    if (user !== 'ann' || !['draft', 'read'].includes(frame.type)) return super.answer(user, frame);
    const { body = '', reply_to, seq } = frame;
    const change = frame.type === 'read' ? { read_seq: seq } : { draft: body || undefined, draft_reply_to: reply_to };
    const now = { ...this.own, ...change };
    if (JSON.stringify(now) !== JSON.stringify(this.own)) this.change(now);
    return { type: 'done' };
  }
  change(now) {
    this.own = now;
    const state_seq = ++this.head;
    const { world } = this;
    this.toldAt = Math.max(this.toldAt, world.time + world.random() * this.lateMs);
    const tell = () => {
      for (const wire of this.wires)
        if (wire.user === 'ann' && wire.stateSeq < state_seq) this.tell(wire, now, state_seq);
    };
    world.set(tell, this.toldAt - world.time);
  }
  tell(wire, own, state_seq) {
    wire.stateSeq = state_seq;
    this.say(wire, { type: 'state', era: this.era, state_seq, chats: [own] });
  }
  hello(wire, frame) {
    super.hello(wire, frame);
    wire.stateSeq = frame.cursor?.state_seq ?? 0;
    // A device that is behind receives only the latest state, not each change that it missed.
    if (wire.stateSeq < this.head) this.tell(wire, this.own, this.head);
  }
}

// Models the web app's composer.js without a browser.
class Page extends Device {
  drafts = new Drafts();
  chats = new Map();
  due = null;

  hear(event, detail) {
    if (event === 'chats') for (const chat of detail) this.chats.set(chat.id, chat);
  }
  get chat() {
    return this.chats.get(CHAT);
  }
  get box() {
    return this.drafts.get(this.chat).text;
  }
  save() {
    this.world.clock.clear(this.due);
    const draft = this.drafts.save(CHAT);
    if (!draft) return;
    const end = (isTaken) => this.drafts.saved(CHAT, isTaken);
    this.engine.write('draft', { chat: CHAT, body: draft.text }, `${this.name}-d${++this.writes}`).then(
      () => end(true),
      () => end(false),
    );
  }
  writes = 0;
  type(key) {
    this.drafts.write(this.chat, { text: this.box + key });
    this.world.clock.clear(this.due);
    this.due = this.world.clock.set(() => this.save(), SAVE_MS);
  }
  send() {
    const text = this.box;
    this.drafts.write(this.chat, { text: '' });
    this.save();
    this.engine.write('send', { chat: CHAT, body: text }, `${this.name}-${++this.writes}`).catch(() => {});
  }
  read() {
    this.engine
      .write('read', { chat: CHAT, seq: this.chat.last.seq }, `${this.name}-r${++this.writes}`)
      .catch(() => {});
  }
}

async function play(seed) {
  const world = new World(seed);
  const server = new StateServer(world);
  const pages = [new Page(world, server, 'ann', 'laptop'), new Page(world, server, 'ann', 'phone')];
  const bob = new Device(world, server, 'bob', 'bob1');
  for (const device of [...pages, bob]) await device.start();
  const say = () => bob.engine.write('send', { to: 'ann', body: 'and?' }, `bob-${world.time}`).catch(() => {});
  say();
  await world.run(5000);
  server.lateMs = world.pick([0, 100, 1000, 5000]);
  server.trouble = world.pick([0, 0, 0.2]);
  const sent = [];
  for (let turn = 0; turn < 6; turn++) {
    const page = world.pick(pages);
    let expected = page.box;
    const look = (when) => assert.equal(page.box, expected, `${page.name}, ${when}, after ${JSON.stringify(sent)}`);
    const pause = async (ms, when) => {
      for (let i = 0; i < 10; i++) {
        await world.run((world.random() * ms) / 5);
        look(when);
      }
    };
    for (let text = 0; text < 4; text++) {
      for (const key of world.pick(['ok', 'yes', `text ${turn}.${text}`])) {
        page.type(key);
        expected += key;
        await pause(world.pick([10, 100, 100, 1500]), 'typing');
        if (world.random() < 0.2) say();
        if (world.random() < 0.2) page.read();
        if (world.random() < 0.03) server.cut(world.pick([...server.wires]), 1006);
      }
      if (text === 3 && world.random() < 0.5) break; // leave a draft for another device to continue
      sent.push(expected);
      page.send();
      expected = '';
      await pause(world.pick([10, 1000, 8000]), 'sent');
    }
    await world.run(90000);
    look('at rest');
    assert.deepEqual(
      pages.map(({ box }) => box),
      [expected, expected],
      'both devices',
    );
  }
  const stored = server.chats
    .get(CHAT)
    .entries.filter(({ sender }) => sender === 'ann')
    .map(({ body }) => body);
  assert.deepEqual(stored, sent);
}

test(`the input box always holds what was typed: ${seeds} random seeds from ${first}`, async () => {
  for (let seed = first; seed < first + seeds; seed++) {
    await play(seed).catch((error) => {
      error.message = `SEED=${seed}: ${error.message}`;
      throw error;
    });
  }
});

async function openChat() {
  const world = new World(1);
  const server = new StateServer(world);
  const page = new Page(world, server, 'ann', 'laptop');
  await page.start();
  page.engine.write('send', { to: 'bob', body: 'hi' }, 'first');
  await world.run(5000);
  return { world, server, page };
}

// Saves a draft whose state update never comes, and then sends an update with the previous, empty draft.
async function saveAndRevert({ world, server, page }) {
  server.tell = () => {};
  page.type('half a thought');
  await world.run(5000);
  delete server.tell;
  server.answer('ann', { type: 'draft', chat: CHAT, body: '' });
}

test('a confirmed draft survives a restart that comes before its state update', async () => {
  const { world, server, page } = await openChat();
  server.tell = () => {};
  page.type('half a thought');
  await world.run(5000);
  assert.deepEqual(page.engine.snapshot().pending, []);
  page.crash();
  assert.equal((await page.start()).snapshot().chats[0].draft, 'half a thought');
});

plainTest('a confirmed draft stays while its state update is minutes late', async () => {
  const { world, server, page } = await openChat();
  server.toldAt = world.time + 300000;
  page.type('half a thought');
  await world.run(200000);
  assert.equal(page.box, 'half a thought');
});

plainTest('a draft that another device has reverted is dropped, although no state update reported it', async () => {
  const { world, server, page } = await openChat();
  await saveAndRevert({ world, server, page });
  await world.run(50000);
  assert.equal(page.box, 'half a thought', 'the update may be older than the draft');
  await world.run(20000);
  assert.equal(page.box, '');
  page.crash();
  assert.equal((await page.start()).snapshot().chats[0].draft, '');
});

test('a draft stays while its state update waits behind a slow listener', async () => {
  const { world, server, page } = await openChat();
  await saveAndRevert({ world, server, page });
  const bob = new Device(world, server, 'bob', 'bob1');
  await bob.start();
  const hear = page.hear.bind(page);
  page.hear = (event, detail) =>
    event === 'message' ? new Promise((done) => world.clock.set(() => done([]), 300000)) : hear(event, detail);
  bob.engine.write('send', { to: 'ann', body: 'and?' }, 'second');
  await world.run(5000);
  server.answer('ann', { type: 'draft', chat: CHAT, body: 'half a thought' });
  await world.run(200000);
  assert.equal(page.box, 'half a thought');
});
