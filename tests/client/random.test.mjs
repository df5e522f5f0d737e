// Randomized simulation test: two users exchange messages over a failing network, on devices that crash. For every
// seed, each message must be stored once and in the order written, and delivered once and in order. In the end, every
// device must match the server. SEED=n runs one seed; SEEDS=n sets the number of seeds.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sized } from '../lib/size.mjs';
import { CLIENTS } from './lib/clients.mjs';
import { Device } from './lib/device.mjs';
import { Server } from './lib/server.mjs';
import { World } from './lib/world.mjs';

const first = Number(process.env.SEED ?? 1);
const seeds = process.env.SEED ? 1 : Number(process.env.SEEDS ?? sized(10, 30));

class Talker extends Device {
  told = [];
  written = 0;
  kept = new Set();
  refused = [];
  resets = 0;
  prefetchChats = 20;

  hear(event, detail) {
    const { world, server, engine } = this;
    if (event === 'message') this.take(detail);
    // A message that is reported as pending has been persisted, so it must never be lost.
    if (event === 'pending') for (const { id } of detail) this.kept.add(id);
    if (event === 'reset') this.resets++;
    if (event === 'refused') this.refused.push(detail.id);
    if ((event === 'message' || event === 'changed') && !server.isCalm && world.random() < 0.03)
      queueMicrotask(() => this.engine === engine && this.crash());
  }
  // Records a message. Duplicates are allowed only after a crash, and new messages must arrive in order.
  take({ chat, seq, body }) {
    const at = this.told.findIndex((one) => one.chat === chat && one.seq === seq);
    if (at >= 0) {
      assert.ok(this.mayRepeat, `${this.name} received ${body} twice`);
      return;
    }
    const last = this.told.findLast((one) => one.chat === chat);
    assert.ok(!last || last.seq < seq, `${this.name} received ${seq} after ${last?.seq}`);
    this.told.push({ chat, seq, body });
  }
  crash() {
    this.mayRepeat = true;
    super.crash();
  }
  write(to, body) {
    this.engine.write('send', { to, body }, `${this.name}-${++this.written}`).catch(() => {});
  }
}

async function play(seed, kind) {
  const world = new World(seed);
  const server = new Server(world);
  const devices = [
    ['ann', 'ann1'],
    ['ann', 'ann2'],
    ['bob', 'bob1'],
  ].map(([user, name]) => new Talker(world, server, user, name, kind));
  for (const device of devices) await device.start();
  server.trouble = world.pick([0, 0.1, 0.3]);
  for (let step = 0; step < 120; step++) {
    await world.run(world.random() * world.pick([10, 100, 3000]));
    const device = world.pick(devices);
    const what = world.random();
    if (what < 0.08 && device.engine) device.crash();
    if (!device.engine) {
      if (what > 0.5) await device.start();
      continue;
    }
    const chat = server.chats.get('d:ann.bob');
    const wire = world.pick([...server.wires]);
    if (what < 0.12) server.isDown = !server.isDown;
    else if (what < 0.2 && wire) server.cut(wire, world.pick([1006, 4101, 4200]));
    else if (what < 0.25 && wire) wire.isDead = true;
    else if (what < 0.27)
      // discard the inbox, so that devices with an older cursor get a resync
      server.inbox(device.user).from = server.inbox(device.user).entries.length;
    else if (what < 0.3) device.change();
    else if (what < 0.37 && chat)
      device.engine
        .write(
          'message.edit',
          { chat: 'd:ann.bob', seq: 1 + Math.floor(world.random() * chat.entries.length), body: `edit ${step}` },
          `${device.name}-e${step}`,
        )
        .catch(() => {});
    else if (what < 0.42 && chat)
      device.engine
        .write(
          'message.react',
          { chat: 'd:ann.bob', seq: 1, reaction: world.pick(['+', '-']), off: false },
          `${device.name}-r${step}`,
        )
        .catch(() => {});
    else if (what < 0.5 && chat) device.engine.history('d:ann.bob', { limit: world.pick([3, 10]) }).catch(() => {});
    else
      device.write(
        device.user === 'ann' ? 'bob' : 'ann',
        what > 0.98 ? 'never' : `${device.name} ${device.written + 1}`,
      );
  }
  server.isDown = false;
  server.trouble = 0;
  server.isCalm = true;
  for (const device of devices) if (!device.engine) await device.start();
  await world.run(200000);
  await check(server, devices);
}

async function check(server, devices) {
  const chat = server.chats.get('d:ann.bob');
  const stored = chat.entries.filter((entry) => entry.kind === 'text');
  for (const device of devices) {
    const own = stored
      .filter((entry) => entry.client_msg_id.startsWith(`${device.name}-`))
      .map((entry) => entry.client_msg_id);
    const kept = [...device.kept].filter((id) => /-\d/.test(id) && !device.refused.includes(id));
    assert.deepEqual(
      own,
      [...own].sort((a, b) => a.split('-')[1] - b.split('-')[1]),
      `${device.name}: stored out of order`,
    );
    assert.deepEqual(
      kept.filter((id) => !own.includes(id)),
      [],
      `${device.name}: lost`,
    );
    assert.equal(new Set(own).size, own.length, `${device.name}: stored twice`);
    const { connection, chats, pending } = device.engine.snapshot();
    assert.ok(connection.live, `${device.name} is not live`);
    assert.deepEqual(
      pending.filter((item) => !item.error),
      [],
      `${device.name}: still pending`,
    );
    if (device.resets === 1)
      assert.deepEqual(
        device.told.map((one) => one.seq),
        stored.filter((one) => one.seq >= device.told[0]?.seq).map((one) => one.seq),
        `${device.name}: told`,
      );
    assert.equal(chats[0].last.seq, stored.at(-1).seq);
    const { messages } = await server.world.during(device.engine.history('d:ann.bob', { limit: 200 }));
    const expected = chat.entries.filter((entry) => entry.kind === 'text').map((entry) => server.now(chat, entry));
    const look = ({ seq, body, reactions = [] }) => ({
      seq,
      body,
      reactions: reactions.map(({ reaction, count }) => `${reaction}${count}`).sort(),
    });
    assert.deepEqual(messages.map(look), expected.map(look), `${device.name}: history`);
  }
}

for (const kind of CLIENTS)
  test(`${kind.name} client: delivery is exactly once and in order under random faults: ${seeds} seeds from ${first}`, async () => {
    for (let seed = first; seed < first + seeds; seed++) {
      await play(seed, kind).catch((error) => {
        error.message = `SEED=${seed}: ${error.message}`;
        throw error;
      });
    }
  });
