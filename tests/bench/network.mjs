// The JavaScript SDK on a slow network. docs/internals/benchmarks.md describes the method.
// usage: PARLEY=BINARY node tests/bench/network.mjs [--rate N [--users N] [--seconds N]]
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Client } from '../../web/client/node.js';
import { Cluster, now, parley, run, sleep, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { SlowLink } from '../lib/slow_link.mjs';

const ROUND_TRIP_MS = 200;
const TEXTS = readFileSync('tests/data/ubuntu-irc/2017-07-15.train-c.txt', 'utf8').match(/(?<=> )\S.*/g);

/** @param {number} length */
const range = (length) => [...Array(length).keys()];

/** @param {{token: (user: string) => string}} site @param {number} port @param {string} user @param {string} [file] */
const device = (site, port, user, file) =>
  new Client({ url: `http://127.0.0.1:${port}`, user, token: () => site.token(user), file });

/** @param {Client} client */
async function online(client) {
  await client.connect();
  await client.live();
  return client;
}

/** @param {Client} client @param {'chats' | 'message'} event @param {(detail: any) => unknown} matches */
const when = (client, event, matches) =>
  new Promise((done) => {
    const off = client.on(event, (detail) => void (matches(detail) && done(off())));
  });

/** Prints the time and the download of an action. @param {SlowLink} link @param {string} name @param {Function} act */
async function measure(link, name, act) {
  const idle = () => until('the link is idle', () => now() > link.busyUntil + 2 * ROUND_TRIP_MS);
  await idle();
  const [start, before] = [now(), link.downloaded];
  await act();
  const ms = now() - start;
  await idle();
  const [trips, kB] = [ms / ROUND_TRIP_MS, (link.downloaded - before) / 1000].map((value) => value.toFixed(1));
  console.log(`  ${name}: ${(ms / 1000).toFixed(2)} s, ${trips} round trips, ${kB} kB`);
}

/** @param {number} bitsPerSecond */
async function situations(bitsPerSecond) {
  const server = await startServer();
  const [link, peerLink] = await Promise.all(
    range(2).map(() => SlowLink.open(server.port, ROUND_TRIP_MS, bitsPerSecond)),
  );
  const writers = await Promise.all(range(25).map((i) => online(device(server, server.port, `writer${i}`))));
  const create = (i) => writers[i % 25].createGroup(`Project ${i}`, ['reader']);
  const groups = await Promise.all(range(500).map(create));
  const write = (count, chats) =>
    Promise.all(
      range(count).map((i) => writers[i % 25].send({ chat: groups[i % chats].chat, body: TEXTS[i % TEXTS.length] })),
    );
  await write(500, 500);
  let phone;
  const launch = () => (phone = device(server, link.port, 'reader', join(server.data, 'phone')));

  await measure(link, 'first login with 500 chats', () =>
    Promise.all([online(launch()), when(phone, 'chats', () => groups.every(({ chat }) => phone.chat(chat)?.last))]),
  );
  await measure(link, 'first message of a new chat', () =>
    Promise.all([when(phone, 'message', ({ body }) => body === 'hi'), writers[0].send({ to: 'reader', body: 'hi' })]),
  );
  const peer = await online(device(server, peerLink.port, 'peer'));
  const { chat } = await peer.send({ to: 'reader', body: 'ready' });
  const deliver = (count) =>
    Promise.all([
      when(peer, 'message', ({ body }) => body === `${count} of ${count}`),
      ...range(count).map((i) => phone.send({ chat, body: `${i + 1} of ${count}` })),
    ]);
  await measure(link, 'one message', () => deliver(1));
  await measure(link, '20 messages', () => deliver(20));
  await measure(link, 'send after a silent network change', () => {
    link.changeNetwork();
    return deliver(1);
  });
  await phone.close();
  await measure(link, 'reconnect and send', () => Promise.all([launch().connect(), deliver(1)]));
  await phone.close();
  await write(5000, 50);
  let received = 0;
  await measure(link, 'catching up on 5,000 messages', () =>
    Promise.all([online(launch()), when(phone, 'message', ({ sender }) => sender !== 'reader' && ++received === 5000)]),
  );
  await Promise.all([phone, peer, ...writers, link, peerLink].map((one) => one.close()));
  await server.stop();
}

/** @param {{rate?: string, users?: string, seconds?: string}} options */
async function underLoad({ rate, users = '10000', seconds = '60' }) {
  const cluster = await Cluster.up({ routers: 1, replicas: 3 });
  const link = await SlowLink.open(cluster.port, 100);
  const clients = await Promise.all(range(40).map((i) => online(device(cluster, link.port, `sample${i}`))));
  const send = (i, body) => clients[i].send({ to: `sample${i ^ 1}`, body });
  await Promise.all(range(40).map((i) => send(i, 'ready')));
  const delays = [];
  for (const [i, client] of clients.entries())
    client.on('message', ({ sender, body }) => {
      if (sender !== `sample${i}` && Number(body)) delays.push(now() - Number(body));
    });

  const startAt = Math.ceil(Date.now() / 1000 + 3 + Number(users) / 250); // leaves time for the logins
  const flags = { data: cluster.data, users, rate, duration: `${seconds}s`, 'start-at': startAt };
  const args = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, `${value}`]);
  const load = run(parley, ['load', 'direct', '--receipts', '--quiet', ...args], { stdio: 'inherit' });
  const start = now() + startAt * 1000 - Date.now();
  const count = Number(seconds) * 50;
  await Promise.all(
    range(count).map((i) => sleep(start + i * 20 - now()).then(() => send(i % 40, `${start + i * 20}`))),
  );
  await until('every sample is delivered', () => delays.length === count);
  const { code } = await load.ended;
  await Promise.all([...clients, link].map((one) => one.close()));
  await cluster.stop();
  delays.sort((a, b) => a - b);
  const [p50, p99] = [0.5, 0.99].map((share) => delays[Math.ceil(share * count) - 1].toFixed(0));
  console.log(`delivery of ${count} messages at 100 ms per round trip: p50 ${p50} ms, p99 ${p99} ms`);
  assert.equal(code, 0, 'the background load failed');
}

const { values } = parseArgs({
  options: { rate: { type: 'string' }, users: { type: 'string' }, seconds: { type: 'string' } },
});
if (values.rate) await underLoad(values);
else
  for (const [name, bitsPerSecond] of Object.entries({ 'no bandwidth limit': Infinity, '1 Mbit/s': 1e6 })) {
    console.log(`${ROUND_TRIP_MS} ms per round trip, ${name}`);
    await situations(bitsPerSecond);
  }
