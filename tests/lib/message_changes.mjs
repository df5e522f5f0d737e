// A workload of replies, edits and deletions. Also checks that a device that was offline receives only the current
// text of each message when it reconnects.
//
// Each round sends new messages, and changes messages from this round and from every earlier one. An upgrade test runs
// one round per phase, so it covers every combination of the phase that sends a message and the phase that changes it.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client } from './client.mjs';
import { until } from './cluster.mjs';

// The test needs a reader on a different shard than the group, but users are assigned to shards by a randomly keyed
// hash. With two shards and eight readers, only 1 run in 256 has no such reader.
const READERS = Array.from({ length: 8 }, (_, i) => `reader${i}`);
const FORMER = READERS.slice(0, 4); // the readers that are removed from the second group
const AUTHOR = 'author';
const options = { patient: true, features: ['edits'] };

export class MessageChanges {
  // rounds: the maximum number of calls to round().
  // devices: the names of each reader's devices. They go offline before the first message.
  static async start(cluster, { rounds, devices }) {
    const changes = new MessageChanges(cluster, rounds);
    await changes.author.start();
    for (const device of devices) {
      const clients = READERS.map((user) => new Client(cluster, user, { ...options, device }));
      try {
        await Promise.all(clients.map((client) => client.start()));
        await until('every device has a cursor', () => clients.every((client) => client.cursor));
      } finally {
        for (const client of clients) client.stop();
      }
      changes.cursors[device] = clients.map((client) => client.cursor);
    }
    await changes.createChats();
    return changes;
  }

  constructor(cluster, rounds) {
    this.cluster = cluster;
    this.roundsLeft = rounds;
    this.author = new Client(cluster, AUTHOR, options);
    this.cursors = {}; // device -> cursor of each reader
    this.chats = []; // { chat, readers }
    this.messages = []; // { chat, seq, body, target }; body is '' after a deletion, and target is the quoted message
    this.planned = []; // planned[n] lists the changes to make n rounds from now
    this.obsolete = []; // every text that was replaced or deleted
    this.texts = 0;
  }

  request(type, fields) {
    return this.author.request(type, { client_msg_id: randomUUID(), ...fields });
  }

  async createChats() {
    const group = async (members) => (await this.request('chat.create', { kind: 'group', name: 'g', members })).chat;
    this.chats.push({ chat: await group(READERS), readers: READERS });
    this.chats.push({ chat: (await this.author.send({ to: READERS[0] }, 'hi')).chat, readers: [READERS[0]] });
    const chat = await group(FORMER);
    this.formerMessages = [await this.sendWithReply(chat, 'former'), await this.sendWithReply(chat, 'former')];
    await this.request('chat.remove', { chat, members: FORMER });
  }

  // Returns a unique text. The brackets ensure that no text is a substring of another.
  newText(phase) {
    return `<${phase} ${this.texts++}>`;
  }

  async send(chat, phase, target) {
    const body = this.newText(phase);
    const { seq } = await this.request('send', { chat, body, reply_to: target?.seq });
    const message = { chat, seq, body, target };
    this.messages.push(message);
    return message;
  }

  async sendWithReply(chat, phase) {
    const message = await this.send(chat, phase);
    await this.send(chat, phase, message);
    return message;
  }

  // Edits the message, or deletes it if `body` is empty.
  async change(message, body) {
    const { chat, seq } = message;
    await (body ? this.request('message.edit', { chat, seq, body }) : this.request('message.delete', { chat, seq }));
    this.obsolete.push(message.body);
    message.body = body;
  }

  async round(phase) {
    assert.ok(this.roundsLeft > 0, 'all rounds are used');
    const plan = async (chat, delay) => {
      const edited = await this.sendWithReply(chat, phase);
      const deleted = await this.sendWithReply(chat, phase);
      // edit before deleting: the deletion must also remove the edit's text
      await this.change(deleted, this.newText(phase));
      this.planned[delay] ??= [];
      this.planned[delay].push({ edited, deleted });
    };
    const delays = Array.from({ length: this.roundsLeft-- }, (_, delay) => delay);
    await Promise.all(this.chats.flatMap(({ chat }) => delays.map((delay) => plan(chat, delay))));
    await Promise.all(
      this.planned.shift().map(async ({ edited, deleted }) => {
        for (const target of [edited, deleted]) await this.send(target.chat, phase, target);
        await this.change(edited, this.newText(phase));
        await this.change(deleted, '');
      }),
    );
  }

  // Edits and deletes messages whose readers were removed from the chat at the start.
  async changeMessagesOfFormerMembers() {
    await this.change(this.formerMessages[0], this.newText('former'));
    await this.change(this.formerMessages[1], '');
  }

  // Reconnects each reader's device named `device`, and checks what the devices receive. Returns the number of entries.
  async checkCatchUp(device) {
    const clients = READERS.map(
      (user, i) => new Client(this.cluster, user, { ...options, device, cursor: this.cursors[device][i] }),
    );
    const ends = await Promise.all(this.chats.map(({ chat }) => this.author.send({ chat }, 'end')));
    // Wait until the stores have delivered every change to the inboxes. A device that connects earlier may still
    // receive the old text.
    await until('the outboxes are empty once', this.outboxesWereEmpty());
    try {
      await Promise.all(clients.map((client) => client.start()));
      for (const client of clients) {
        const mine = ends.filter((_, i) => this.chats[i].readers.includes(client.user));
        const has = (end) => client.entries.some(({ chat, seq }) => chat === end.chat && seq === end.seq);
        await until(
          `${client.user} has caught up`,
          () => mine.every(has),
          60000,
          () => JSON.stringify(client.seen),
        );
        this.checkEntries(client);
      }
    } finally {
      for (const client of clients) client.stop();
    }
    return clients.reduce((sum, client) => sum + client.entries.length, 0);
  }

  // Returns a check that passes once every store has reported an empty outbox (its queue of pending deliveries) at
  // least once. Other load may keep refilling the outboxes.
  outboxesWereEmpty() {
    const waiting = new Set(this.cluster.names('store'));
    return () => {
      const empty = this.cluster.metrics().matchAll(/^parley_store_outbox_items\{node="(\w+)"\} 0$/gm);
      for (const [, name] of empty) waiting.delete(name);
      return waiting.size === 0;
    };
  }

  checkEntries({ user, entries, seen }) {
    assert.deepEqual([seen.resyncs, seen.holes, seen.repeats], [0, 0, 0], `${user}: resyncs, holes and repeats`);
    const hidden = [...this.obsolete, this.formerMessages[0].body];
    const leaks = entries.map((entry) => JSON.stringify(entry)).filter((json) => hidden.some((t) => json.includes(t)));
    assert.deepEqual(leaks, [], `${user} received text that was edited, deleted or written after the removal`);
    for (const { chat, seq, body, target } of this.messages) {
      const isMember = this.chats.some((one) => one.chat === chat && one.readers.includes(user));
      const wasMember = chat === this.formerMessages[0].chat && FORMER.includes(user);
      if (!isMember && !wasMember) continue;
      const found = entries.filter((entry) => entry.chat === chat && entry.seq === seq);
      const what = `${user}, message ${seq} of ${chat}: ${JSON.stringify(found)}`;
      assert.equal(found.length, 1, what);
      if (wasMember && !target) continue;
      assert.equal(found[0].body ?? '', body, what);
      assert.equal(Boolean(found[0].deleted), body === '', what);
      assert.equal(found[0].quote?.seq, target?.seq, what);
      if (target && isMember) assert.equal(found[0].quote.body ?? '', target.body, what);
    }
  }

  stop() {
    this.author.stop();
  }
}
