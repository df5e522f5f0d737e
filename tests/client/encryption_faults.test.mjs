// Five users with two devices each send encrypted messages on two shards of three replicas, while processes are killed,
// slots move, members change and devices log in. Every device must read each of its messages once and in order.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { Cluster, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { slotOf } from '../lib/slots.mjs';
import { sized } from '../lib/size.mjs';
import { createGroup, readHistory, receive, recoveryKeyOf, SETTINGS, Site, textOf } from './lib/encryption/site.mjs';
import { randomFrom } from './lib/world.mjs';

const MESSAGES = sized(300, 2000);
const USERS = ['ann', 'bob', 'cat', 'dan', 'eve'];
const GUEST = 'eve'; // is removed from the group and added again

// Runs examples/encrypted_bot.mjs, which replies to each message.
class Bot {
  user = 'bot';
  #directory = tempDir('bot');
  #child;

  start({ url, server }) {
    const args = [resolve('examples/encrypted_bot.mjs'), url, this.user, server.token(this.user)];
    const env = { ...process.env, RECOVERY_KEY: recoveryKeyOf(this.user) };
    this.#child = run(process.execPath, args, { cwd: this.#directory, env, stdio: ['ignore', 'pipe', 'inherit'] });
    return until('the bot is ready', () => this.#child.stdout.read());
  }

  kill() {
    this.#child.kill('SIGKILL');
    return this.#child.ended;
  }
}

class Traffic {
  sent = []; // { chat, seq, body } of each acknowledged message
  chats = new Map(); // chat -> members
  absences = []; // the ranges of the group's seq in which GUEST was not a member
  #started = 0;

  async createChats(clients, bot) {
    const [ann, ...others] = clients;
    this.group = await createGroup(ann, ...others);
    this.botChat = (await ann.createDirect(bot.user, { encrypted: true })).chat;
    this.chats.set(this.group, USERS).set(this.botChat, [ann.user]);
    for (const [i, client] of clients.entries()) {
      for (const { user } of clients.slice(i + 1))
        this.chats.set((await client.createDirect(user, { encrypted: true })).chat, [client.user, user]);
    }
  }

  chatsOf(user) {
    return [...this.chats.keys()].filter((chat) => this.chats.get(chat).includes(user));
  }

  // Sends to random chats until all clients together have sent `total` messages.
  async send(client, random, total) {
    const chats = this.chatsOf(client.user).filter((chat) => client.user !== GUEST || chat !== this.group);
    while (this.#started < total) {
      const [chat, body] = [chats[Math.floor(random() * chats.length)], `message ${this.#started++}`];
      const { seq } = await client.send({ chat, body });
      this.sent.push({ chat, seq, body });
    }
  }

  expected(user, chat) {
    const absences = user === GUEST && chat === this.group ? this.absences : [];
    return this.sent
      .filter((one) => one.chat === chat && !absences.some(({ from, to }) => one.seq > from && one.seq < to))
      .sort((a, b) => a.seq - b.seq);
  }
}

async function assertReceived(client, chat, isByBot, expected) {
  const received = () => client.received.filter((one) => one.chat === chat && (one.sender === 'bot') === isByBot);
  await until(`${client.user} has ${expected.length} messages of ${chat}`, () => received().length >= expected.length);
  const texts = [];
  for (const message of received()) texts.push(textOf(await receive(client, message)));
  assert.deepEqual(texts, expected, `${client.user} in ${chat}`);
}

// history() reads from the device, which can receive the last messages later than the user's other devices.
async function assertHistory(client, chat, expected) {
  const newest = async () => (await client.history(chat, { limit: 1 })).messages[0]?.seq ?? 0;
  const last = expected.at(-1)?.seq ?? 0;
  await until(`the new device of ${client.user} has message ${last} of ${chat}`, async () => (await newest()) >= last);
  const bodies = expected.map(({ body }) => body);
  assert.deepEqual(await readHistory(client, chat), bodies, `new device of ${client.user}`);
}

// Moves the slots of these users and chats to the other shard.
async function moveSlots({ data }, ids) {
  const [, hashKey] = /hash_key = "(\w+)"/.exec(readFileSync(resolve(data, 'cluster.conf'), 'utf8'));
  for (const slot of new Set(ids.map((id) => slotOf(hashKey, `default/${id}`)))) {
    const args = ['cluster', 'move-slots', '--to', slot < 2048 ? 1 : 0, '--slots', `${slot}-${slot}`, '--data', data];
    assert.equal((await run(parley, args, { stdio: ['ignore', 'ignore', 'inherit'] }).ended).code, 0);
  }
}

function faultsOf(site, traffic, ann, bot, logins) {
  const cluster = site.server;
  const crash = (name) => cluster.kill(name).then(() => cluster.start(name));
  const leader = (shard) => cluster.names().find((name) => cluster.nodes[name].shard === shard && cluster.leads(name));
  const login = async (user) => logins.push(await site.login(user));
  const remove = async () => traffic.absences.push({ from: (await ann.removeMembers(traffic.group, [GUEST])).seq });
  const add = async () => (traffic.absences.at(-1).to = (await ann.addMembers(traffic.group, [GUEST])).seq);
  // Logins and membership changes start new sessions, so that keys are in transit during each fault.
  return [
    () => [crash(ann.connection.server.node)],
    () => [remove(), crash('router1')],
    () => [add(), bot.kill()],
    () => [bot.start(site), crash(leader(0))],
    () => [remove(), login('bob'), crash(leader(1))],
    () => [add(), login('cat'), moveSlots(cluster, ['cat', traffic.group, 'bob'])],
  ];
}

test('no message is lost, duplicated or undecryptable through crashes, a slot move and logins', async (t) => {
  const site = new Site(t, await Cluster.up({ shards: 2, replicas: 3, env: { all: SETTINGS } }));
  const [bot, traffic, logins] = [new Bot(), new Traffic(), []];
  t.after(() => bot.kill());
  const [clients] = await Promise.all([site.logins([...USERS, ...USERS]), bot.start(site)]);
  await traffic.createChats(clients.slice(0, USERS.length), bot);

  const random = randomFrom(Number(process.env.SEED ?? 1));
  const faults = faultsOf(site, traffic, clients[0], bot, logins);
  for (const [i, fault] of faults.entries()) {
    const [before, total] = [traffic.sent.length, (MESSAGES * (i + 1)) / faults.length];
    const injected = until('messages are flowing', () => traffic.sent.length > before + 10).then(() =>
      Promise.all(fault()),
    );
    await Promise.all([injected, ...clients.map((client) => traffic.send(client, random, total))]);
  }
  assert.equal(traffic.sent.length, MESSAGES);

  const bodies = (user, chat) => traffic.expected(user, chat).map(({ body }) => body);
  for (const client of clients) {
    for (const chat of traffic.chatsOf(client.user))
      await assertReceived(client, chat, false, bodies(client.user, chat));
  }
  const replies = bodies('ann', traffic.botChat).map((body) => `You wrote: ${body}`);
  await assertReceived(clients[0], traffic.botChat, true, replies);
  for (const client of logins) {
    for (const chat of traffic.chatsOf(client.user))
      await assertHistory(client, chat, traffic.expected(client.user, chat));
  }
});
