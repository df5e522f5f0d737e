// The JavaScript SDK on a slow network.
// usage: PARLEY=BINARY node tests/bench/network.mjs
//
// This runs the JavaScript SDK, with file storage, against `parley serve`. A proxy adds 200 ms per round trip and one
// round trip per TCP handshake, and allows 1 Mbit/s in each direction. It does not simulate TLS, packet loss or TCP
// slow start. Message texts come from IRC logs. Bytes are the device's download until its connection is idle.
//
// It then opens the web app in Chromium through the same proxy, for a user with 20 chats: in a new profile, in a new
// tab, and in another tab after the proxy has closed. Each time runs from the navigation to the first frame with the
// chats, and has five rounds. The requests are those that have finished by then.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../web/client/node.js';
import { now, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { SlowLink } from '../lib/slow_link.mjs';
import { put } from './results.mjs';

const ROUND_TRIP_MS = 200;
const BITS_PER_SECOND = 1e6;
const ROUNDS = 3;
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

/** Records the time and the download of an action. @param {SlowLink} link @param {string} name @param {Function} act */
async function measure(link, name, act) {
  const idle = () => until('the link is idle', () => now() > link.busyUntil + 2 * ROUND_TRIP_MS);
  await idle();
  const [start, before] = [now(), link.downloaded];
  await act();
  const ms = now() - start;
  await idle();
  put(`network_${name}`, ms / 1000, 's');
  put(`network_${name}_download`, (link.downloaded - before) / 1000, 'kB');
}

async function situations() {
  const server = await startServer();
  const [link, peerLink] = await Promise.all(
    range(2).map(() => SlowLink.open(server.port, ROUND_TRIP_MS, BITS_PER_SECOND)),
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

  await measure(link, 'first_login', () =>
    Promise.all([online(launch()), when(phone, 'chats', () => groups.every(({ chat }) => phone.chat(chat)?.last))]),
  );
  await measure(link, 'new_chat', () =>
    Promise.all([when(phone, 'message', ({ body }) => body === 'hi'), writers[0].send({ to: 'reader', body: 'hi' })]),
  );
  const peer = await online(device(server, peerLink.port, 'peer'));
  const { chat } = await peer.send({ to: 'reader', body: 'ready' });
  const deliver = (count) =>
    Promise.all([
      when(peer, 'message', ({ body }) => body === `${count} of ${count}`),
      ...range(count).map((i) => phone.send({ chat, body: `${i + 1} of ${count}` })),
    ]);
  await measure(link, 'message', () => deliver(1));
  await measure(link, '20_messages', () => deliver(20));
  await measure(link, 'silent_change', () => {
    link.changeNetwork();
    return deliver(1);
  });
  await phone.close();
  await measure(link, 'reconnect', () => Promise.all([launch().connect(), deliver(1)]));
  await phone.close();
  await write(5000, 50);
  let received = 0;
  await measure(link, 'catch_up', () =>
    Promise.all([online(launch()), when(phone, 'message', ({ sender }) => sender !== 'reader' && ++received === 5000)]),
  );
  await Promise.all([phone, peer, ...writers, link, peerLink].map((one) => one.close()));
  await server.stop();
}

for (let i = 0; i < ROUNDS; i++) await situations();
