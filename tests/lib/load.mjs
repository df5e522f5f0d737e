// Background load: users who continuously send messages to direct chats and one group. Records every ack and delivery,
// so that check() can detect lost, duplicated and reordered messages.
import { Client } from './client.mjs';
import { now, sleep, until } from './cluster.mjs';
import { Recorder, checkHistory, compareDevice } from './recorder.mjs';
import assert from 'node:assert/strict';

export class Load {
  // users: the number of users. devices[i]: the number of devices of user i (default 1).
  static async start(
    cluster,
    { users = 4, devices = [], seed = 1, pause = 40, patient = false, recorder = new Recorder(cluster.data) } = {},
  ) {
    const load = new Load();
    load.cluster = cluster;
    load.recorder = recorder;
    load.random = random(seed);
    load.pause = pause;
    load.people = Array.from({ length: users }, (_, i) => `u${i}`);
    load.members = {}; // chat -> members
    load.sent = 0;
    load.slow = []; // { what, from, took }: latency of each ack and delivery
    const also = recorder.delivered?.bind(recorder);
    recorder.delivered = (event, client) => {
      also?.(event, client);
      load.delivered(event);
    };
    load.clients = load.people.flatMap((user, i) =>
      Array.from(
        { length: devices[i] ?? 1 },
        (_, d) => new Client(cluster, user, { device: `d${d}`, recorder: load.recorder, patient }),
      ),
    );
    await Promise.all(load.clients.map((client) => client.start()));
    const [first, ...others] = load.people;
    const made = await load
      .of(first)
      .request('chat.create', { client_msg_id: 'make-the-group', kind: 'group', name: 'all', members: others });
    load.group = made.chat;
    load.members[made.chat] = load.people;
    return load;
  }

  of(user, device = 'd0') {
    return this.clients.find((client) => client.user === user && client.device === device);
  }

  // Starts sending from all clients, until settle() or stop() is called.
  talk() {
    this.talking = true;
    this.running = Promise.all(this.clients.map((client) => this.chatter(client))).catch(
      (error) => (this.failed ??= error),
    );
  }

  async chatter(client) {
    for (let i = 0; this.talking; i++) {
      const n = this.sent++;
      const other = this.people[Math.floor(this.random() * this.people.length)];
      const target = other === client.user || this.random() < 0.25 ? { chat: this.group } : { to: other };
      const client_msg_id = `${client.device}-${n}`;
      const begin = now();
      const sending = client
        .send(
          target,
          `${begin} ${client.user} ${client_msg_id} ${'é'.repeat(Math.floor(this.random() * 40))}`,
          client_msg_id,
        )
        .then((ack) => {
          this.slow.push({ what: 'acked', from: begin, took: now() - begin });
          this.members[ack.chat] ??= [client.user, other];
        });
      if (i % 4 === 3)
        await sending; // wait for every fourth ack
      else sending.catch((error) => (this.failed ??= error));
      await sleep(this.random() * 2 * this.pause);
    }
  }

  // Resolves when `n` more messages are acknowledged.
  async acked(n, ms = 120000) {
    const { acks } = this.recorder;
    await until(
      `${n} more messages are acknowledged`,
      () => this.failed || this.recorder.acks >= acks + n,
      ms,
      () => this.describe(),
    );
    if (this.failed) throw this.failed;
  }

  delivered(event) {
    const begin = Number.parseFloat(event.body ?? '');
    if (begin > 0) this.slow.push({ what: 'delivered', from: begin, took: now() - begin });
  }

  // Returns the highest latency among the messages that were in flight during [from, to]. `what` selects the latency of
  // acks or of deliveries.
  longest(what, from, to) {
    return Math.round(
      Math.max(
        0,
        ...this.slow.filter((s) => s.what === what && s.from < to && s.from + s.took > from).map((s) => s.took),
      ),
    );
  }

  // Stops sending, then waits until all messages are acknowledged and delivered to all devices. Returns the
  // milliseconds until the last ack (`answered`) and until the last delivery (`complete`).
  async settle(ms = 60000) {
    this.talking = false;
    const begin = now();
    const details = () => this.describe();
    await until(
      'every send has a response',
      () => this.failed || this.clients.every((c) => c.pending.size === 0),
      ms,
      details,
    );
    if (this.failed) throw this.failed;
    await this.running;
    const answered = Math.round(now() - begin);
    const heads = new Map();
    for (const { chat, seq } of this.recorder.rows()) heads.set(chat, Math.max(heads.get(chat) ?? 0, seq));
    const missing = () =>
      this.clients.flatMap((client) => {
        const got = new Map();
        for (const { chat } of client.entries) got.set(chat, (got.get(chat) ?? 0) + 1);
        return [...heads]
          .filter(([chat, head]) => this.members[chat].includes(client.user) && (got.get(chat) ?? 0) < head)
          .map(([chat, head]) => `${client.user}/${client.device} ${chat}: ${got.get(chat) ?? 0} of ${head}`);
      });
    await until(
      'every device has all messages',
      () => missing().length === 0,
      ms,
      () => `${missing().join('\n')}\n${details()}`,
    );
    const complete = Math.round(now() - begin);
    await sleep(300); // give duplicates time to arrive
    return { answered, complete };
  }

  // Compares the history with the acks, and each device's inbox with the history. Returns the number of messages.
  // mayResync: a resync is not an error, because the test invalidated all cursors by changing the store's era (the ID
  // of its inbox history).
  async check({ mayResync = false } = {}) {
    const chats = await checkHistory(
      this.cluster,
      this.recorder.rows(),
      Object.fromEntries(Object.entries(this.members).map(([chat, users]) => [chat, users[0]])),
    );
    const bad = this.clients.flatMap((client) =>
      compareDevice(
        mayResync ? { ...client, seen: { ...client.seen, resyncs: 0 } } : client,
        Object.fromEntries(Object.entries(chats).filter(([chat]) => this.members[chat].includes(client.user))),
      ),
    );
    assert.ok(bad.length === 0, `${bad.slice(0, 20).join('\n')}\n${this.describe()}`);
    return Object.values(chats).reduce((n, messages) => n + messages.length, 0);
  }

  stop() {
    this.talking = false;
    for (const client of this.clients) client.stop();
    this.recorder.close();
  }

  describe() {
    const seen = this.clients.map(
      (c) =>
        `${c.user}/${c.device} ${c.state} on ${c.node}: ${c.entries.length} entries, ${c.pending.size} waiting, ${JSON.stringify(summary(c.seen))}`,
    );
    return `${seen.join('\n')}\n${this.cluster.tails()}`;
  }
}

function summary(seen) {
  const count = (list) => {
    const counts = {};
    for (const item of list) counts[item] = (counts[item] ?? 0) + 1;
    return counts;
  };
  return { ...seen, closes: count(seen.closes), errors: count(seen.errors) };
}

// Returns a seeded generator (mulberry32) of numbers in [0, 1).
export function random(seed) {
  let a = seed >>> 0;
  return () => {
    a = (a + 0x6d2b79f5) >>> 0;
    let t = Math.imul(a ^ (a >>> 15), a | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  };
}
