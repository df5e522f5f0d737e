// Tests networks that block WebSockets. `parley chat` and a libparley program fall back to long polling and return to a
// WebSocket when possible, without losing, duplicating or reordering messages.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, parley, run, until } from '../lib/cluster.mjs';
import { Gateway } from '../lib/gateway.mjs';
import { install } from '../lib/installed.mjs';
import { certificate, tlsServer } from '../lib/tls.mjs';

const ALL = 200;
const dir = mkdtempSync(join(tmpdir(), 'parley-blocked-'));
const { env, compile } = install(dir);
const started = [];
let cluster;

before(async () => {
  compile('tests/lib/library.c', 'library');
  // Use one edge. A poll that reaches a different edge starts a new session, and repeated new sessions make the client
  // back off for up to 5 s.
  cluster = await Cluster.up({ edges: 1, env: { all: { EDGE_RATE: 2000, EDGE_BURST: 4000 } } });
});

after(async () => {
  for (const program of started) program.kill('SIGKILL'); // left over by a failed test
  await cluster?.stop({ quiet: true });
  rmSync(dir, { recursive: true });
});

function startProgram(command, words, more = {}) {
  const program = run(command, words, { stdio: 'pipe', env: { ...env, ...more } });
  started.push(program);
  program.out = '';
  for (const stream of [program.stdout, program.stderr])
    stream.setEncoding('utf8').on('data', (text) => (program.out += text));
  // Returns the numbers of the messages received from the other user.
  program.got = () => [...program.out.matchAll(/(?:^| )n(\d+)\.$/gm)].map((found) => Number(found[1]));
  return program;
}

// Starts two users who write to each other, one with `parley chat` and one with libparley.
function pair(name, url, more) {
  const [chat, lib] = [`chat-${name}`, `lib-${name}`];
  // In the TLS case, pad the token so that the HTTP request headers need more than one TLS record.
  const token = cluster.token(chat, name === 'tls' ? { groups: 'g'.repeat(12140) } : {});
  const people = [
    startProgram(parley, ['chat', '--url', url, '--token', token, '--chat', `@${lib}`], more),
    startProgram(join(dir, 'library'), ['relay', url, cluster.token(lib), chat], more),
  ];
  people.sent = 0;
  people.details = () => people.map((one) => one.out.slice(-1500)).join('\n----\n');
  people.talk = async (upto) => {
    // Wait until both clients are connected. The libparley program does not print messages that were sent before it
    // started.
    await until(
      'both clients are connected',
      () => people[0].out.includes(`-- @${lib} --`) && people[1].out.includes('(from here)'),
      60000,
      people.details,
    );
    for (; people.sent < upto; people.sent++) for (const one of people) one.stdin.write(`n${people.sent}.\n`);
    await until(
      `both clients have ${upto} messages`,
      () => people.every((one) => one.got().length >= upto),
      60000,
      people.details,
    );
  };
  return people;
}

async function finish(people) {
  const all = Array.from({ length: people.sent }, (_, i) => i);
  for (const one of people) assert.deepEqual(one.got(), all, people.details());
  people[1].stdin.end();
  assert.equal((await people[1].ended).code, 0, people.details());
  people[0].stdin.end();
  assert.equal((await people[0].ended).code, 0, people.details());
}

// Blocks WebSockets with each gateway rule in turn (see tests/lib/gateway.mjs). Both clients must fall back to polling,
// and return to a WebSocket when the block is lifted.
async function fallBackAndReturn(rules) {
  const gateway = await Gateway.up(cluster.port, rules[0]);
  try {
    const people = pair(rules[0], `ws://127.0.0.1:${gateway.port}`);
    for (const rule of rules) {
      gateway.set(rule);
      const { polls } = gateway;
      await people.talk(people.sent + 20);
      assert.equal(gateway.sockets.size, 0);
      assert.ok(gateway.polls > polls + 20, `${rule}: ${gateway.polls - polls} polls`);
      gateway.set('pass');
      const between = people.talk(people.sent + 8);
      if (rule === 400) {
        await cluster.kill('edge1');
        cluster.start('edge1');
      }
      await until(
        `both clients have a WebSocket again after ${rule}`,
        () => gateway.sockets.size === 2,
        60000,
        people.details,
      );
      await between;
    }
    await until('no more polls are sent', async () => {
      const { polls } = gateway;
      await people.talk(people.sent + 2);
      return gateway.polls === polls;
    });
    await people.talk(Math.max(ALL, people.sent));
    await finish(people);
  } finally {
    await gateway.stop();
  }
}

async function pollOverTls() {
  const gateway = await Gateway.up(cluster.port, 403);
  const proxy = await tlsServer(dir, gateway.port);
  try {
    const people = pair('tls', `wss://localhost:${proxy.address().port}`, { SSL_CERT_FILE: join(dir, 'ca.pem') });
    await people.talk(20);
    assert.ok(gateway.polls > 20);
    proxy.setSecureContext(certificate(dir, 'elsewhere'));
    gateway.server.closeAllConnections();
    const later = people.talk(25);
    await until(
      'both clients reject the certificate',
      () => people.every((one) => one.out.includes('certificate of localhost was rejected')),
      30000,
      people.details,
    );
    proxy.setSecureContext(certificate(dir, 'localhost'));
    await later;
    await finish(people);
  } finally {
    proxy.close();
    await gateway.stop();
  }
}

// The tests mostly wait for client backoff, so they run concurrently, each with its own gateway and users.
describe('with WebSockets blocked', { concurrency: true }, () => {
  test('clients poll while upgrades get an error status, and then return to WebSockets', () =>
    fallBackAndReturn([403, 400, 502]));
  test('clients poll while upgrades get 200, are dropped or time out, and then return to WebSockets', () =>
    fallBackAndReturn([200, 'drop', 'silence']));
  test('polling works over TLS and verifies the certificate', pollOverTls);
});
