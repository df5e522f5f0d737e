// Records acks in a file outside the cluster, and compares them with the chat history and device inboxes afterwards.
import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { now } from './cluster.mjs';
import { Client } from './client.mjs';

export class Recorder {
  constructor(dir) {
    this.file = join(dir, 'acks');
    this.fd = openSync(this.file, 'a');
    this.acks = 0;
    this.lastAck = 0;
  }

  // Writes the ack to the file before counting it.
  acked(event, user) {
    if (this.fd === null) return;
    writeSync(this.fd, `${[event.chat, event.seq, event.message_id, event.client_msg_id, user].join(' ')}\n`);
    this.acks++;
    this.lastAck = now();
  }

  rows() {
    return readFileSync(this.file, 'utf8')
      .trimEnd()
      .split('\n')
      .filter(Boolean)
      .map((line) => {
        const [chat, seq, message_id, client_msg_id, user] = line.split(' ');
        return { chat, seq: Number(seq), message_id, client_msg_id, user };
      });
  }

  // Writes the acks in the format of `parley store salvage --acks`.
  plain(file) {
    writeFileSync(
      file,
      this.rows()
        .map(({ chat, seq }) => `${chat} ${seq}\n`)
        .join(''),
    );
    return file;
  }

  close() {
    if (this.fd !== null) closeSync(this.fd);
    this.fd = null;
  }
}

// Compares the messages of a chat with the recorded acks. Returns a list of problems, which is empty if they match.
export function compareChat(chat, messages, last, rows) {
  const bad = [];
  messages.forEach((m, i) => {
    if (m.seq !== i + 1) bad.push(`${chat}: entry ${i + 1} of history has seq ${m.seq}`);
  });
  if (last !== messages.length) bad.push(`${chat}: head ${last}, but ${messages.length} entries`);
  const bySender = new Map();
  for (const m of messages) {
    if (!m.client_msg_id) continue;
    const key = `${m.sender} ${m.client_msg_id}`;
    if (bySender.has(key)) bad.push(`${chat}: ${key} is duplicated, as ${bySender.get(key).seq} and ${m.seq}`);
    bySender.set(key, m);
  }
  for (const row of rows) {
    const m = bySender.get(`${row.user} ${row.client_msg_id}`);
    if (!m) bad.push(`${chat}: acked seq ${row.seq} (${row.user} ${row.client_msg_id}) is missing`);
    else if (m.seq !== row.seq || m.message_id !== row.message_id) {
      bad.push(
        `${chat}: ${row.client_msg_id} was acked as ${row.seq}/${row.message_id}, but history has ${m.seq}/${m.message_id}`,
      );
    }
  }
  return bad.slice(0, 10);
}

// Compares a device's inbox entries with the history and returns a list of problems. `chats` maps each chat of the user
// to its messages. The device must have been connected since before the first message.
export function compareDevice(client, chats) {
  const who = `${client.user}/${client.device}`;
  const bad = [];
  const first = client.entries[0]?.inbox_seq;
  const per = new Map(Object.keys(chats).map((chat) => [chat, []]));
  client.entries.forEach((e, i) => {
    if (e.inbox_seq !== first + i) bad.push(`${who}: entry ${i} has inbox_seq ${e.inbox_seq}, expected ${first + i}`);
    if (!per.has(e.chat)) bad.push(`${who}: entry of ${e.chat}, where the user is not a member`);
    per.get(e.chat)?.push(e);
  });
  for (const [chat, got] of per) {
    const want = chats[chat];
    for (let i = 0; i < Math.max(got.length, want.length); i++) {
      const same =
        got[i] &&
        want[i] &&
        got[i].seq === want[i].seq &&
        got[i].message_id === want[i].message_id &&
        got[i].body === want[i].body;
      if (!same) {
        bad.push(
          `${who}: ${chat}: entry ${i + 1} is seq ${got[i]?.seq}, history has ${want[i]?.seq} (${got.length} of ${want.length})`,
        );
        break;
      }
    }
  }
  for (const fault of ['holes', 'repeats', 'resyncs'])
    if (client.seen[fault] > 0) bad.push(`${who}: ${client.seen[fault]} ${fault}`);
  return bad.slice(0, 10);
}

// Reads the history with new devices and asserts that it contains every acknowledged message exactly once. `members`
// maps each chat to one of its members. Returns a map from chat to messages.
export async function checkHistory(cluster, rows, members) {
  const bad = [];
  const chats = {};
  const readers = new Map();
  const acked = new Set(rows.map((row) => row.chat));
  for (const chat of acked) assert.ok(members[chat], `ack for unknown chat ${chat}`);
  for (const [chat, user] of Object.entries(members)) {
    if (!readers.has(user)) {
      const reader = new Client(cluster, user, { device: 'fresh' });
      await reader.start();
      readers.set(user, reader);
    }
    const { messages, last } = await readers.get(user).history(chat);
    chats[chat] = messages;
    bad.push(
      ...compareChat(
        chat,
        messages,
        last,
        rows.filter((row) => row.chat === chat),
      ),
    );
  }
  for (const reader of readers.values()) reader.stop();
  assert.ok(bad.length === 0, `${bad.slice(0, 20).join('\n')}\n${cluster.tails()}`);
  return chats;
}
