// Gives one node at a time a fault, in a cluster with three replicas, two routers and the default timeouts. No
// acknowledged message may be lost, and `cluster status` or `doctor` must name the node within 30 s. During a disk fault
// or after a crash, no message may take more than 5 s.
//
//   make test MODE=plain T=long/sick_nodes NAME='leader: hung'
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, now, sleep, until } from '../../lib/cluster.mjs';
import { Api, attempt, command, offload, UNLIMITED } from '../../lib/cold.mjs';
import { Load } from '../../lib/load.mjs';
import { LogPipe } from '../../lib/log_pipe.mjs';
import { HUNG, sickHosts } from '../../lib/sick.mjs';

const NAMED_MS = 30000;
const RECOVERY_MS = 5000;
const STORES = ['leader', 'follower'];
const STATELESS = ['router', 'edge', 'push'];
const ROLES = [...STORES, ...STATELESS];

/**
 * @typedef {object} Scene
 * @property {Cluster} cluster
 * @property {Load} load
 * @property {string} node The sick node.
 * @property {import('../../lib/sick.mjs').SickHost} host
 * @property {LogPipe} pipe
 *
 * @typedef {object} Fault
 * @property {(scene: Scene) => unknown} inject
 * @property {RegExp} named Matches the finding, which must also start with the node's name.
 * @property {(cluster: Cluster, t: import('node:test').TestContext) => Promise<unknown>} [configure] Runs before the
 *   nodes start.
 * @property {(cluster: Cluster) => Promise<unknown>} [prepare] Runs before the load starts.
 * @property {(scene: Scene) => Promise<unknown>} [verify] Runs once the node is named.
 * @property {boolean} [mayDelay] Messages need not recover while the fault lasts.
 * @property {boolean} [hasPipes] The nodes log to pipes.
 */

/** @param {Cluster} cluster @param {string[]} words */
const report = async (cluster, ...words) => JSON.parse((await attempt(cluster, ...words, '--json')).text);
/** @param {Cluster} cluster */
const leaderOf = async (cluster) => (await report(cluster, 'cluster', 'status')).shards[0].leader;

/** @param {Cluster} cluster @param {string} role */
async function nodeOf(cluster, role) {
  if (!STORES.includes(role)) return `${role}1`;
  const leader = await until('the shard has a leader', () => leaderOf(cluster));
  return role === 'leader' ? leader : cluster.names('store').find((name) => name !== leader);
}

/** Resolves with the finding that names the node. @param {Scene} scene @param {RegExp} named */
function awaitFinding({ cluster, node }, named) {
  let texts = [];
  const find = () => texts.find((text) => text.startsWith(`${node} `) && named.test(text));
  const look = async () => {
    await sleep(500);
    const { problems, warnings } = await report(cluster, 'cluster', 'status');
    texts = [...problems, ...warnings];
    if (!find()) texts = (await report(cluster, 'doctor')).findings.map(({ text }) => text);
    return find();
  };
  return until(`${node} is named by ${named}`, look, NAMED_MS, () => `${texts.join('\n')}\n${cluster.tail(node)}`);
}

/** @param {import('node:test').TestContext} t @param {string} role @param {Partial<Fault>} fault @returns {Promise<Scene>} */
async function startScene(t, role, { configure, prepare, hasPipes }) {
  const cluster = await Cluster.make({ edges: 1, routers: 2, replicas: 3, push: 1 });
  const [MEDIA_DIR, COLD_DIR] = ['media', 'cold'].map((name) => join(cluster.data, name));
  cluster.env.all = { ...UNLIMITED, MEDIA_DIR, COLD_DIR, MEDIA_FREE_MIN_MIB: 1, EDGE_DRAIN_MS: 0 };
  const hosts = sickHosts(cluster);
  const pipes = {};
  let load;
  t.after(async () => {
    load?.stop();
    for (const each of [...Object.values(hosts), ...Object.values(pipes)]) each.heal();
    await cluster.stop();
    for (const pipe of Object.values(pipes)) pipe.close();
  });
  await configure?.(cluster, t);
  for (const name of cluster.names()) {
    if (hasPipes) {
      pipes[name] = new LogPipe(cluster.logFile(name));
      cluster.wrap[name] = pipes[name].wrap;
    }
    cluster.start(name);
  }
  await cluster.green();
  await prepare?.(cluster);
  load = await Load.start(cluster, { pause: 60 });
  load.talk();
  await load.acked(20);
  const node = await nodeOf(cluster, role);
  return { cluster, load, node, host: hosts[node], pipe: pipes[node] };
}

/** @param {import('node:test').TestContext} t @param {string} role @param {Fault} fault */
async function runFault(t, role, fault) {
  const scene = await startScene(t, role, fault);
  const { cluster, load, node, host, pipe } = scene;
  const began = now();
  await fault.inject(scene);
  const finding = await awaitFinding(scene, fault.named);
  const namedMs = Math.round(now() - began);
  await fault.verify?.(scene);
  if (fault.mayDelay) host.heal();
  await load.acked(40, NAMED_MS);
  await load.settle(NAMED_MS);
  const slowestMs = Math.max(...['acked', 'delivered'].map((what) => load.longest(what, began, now())));
  t.diagnostic(`the slowest message took ${slowestMs} ms; named after ${namedMs} ms: ${finding}`);
  assert.ok(namedMs <= NAMED_MS, `${node} was named after ${namedMs} ms`);
  assert.ok(fault.mayDelay || slowestMs <= RECOVERY_MS, `a message took ${slowestMs} ms\n${load.describe()}`);

  host.heal();
  pipe?.heal();
  if (!cluster.nodes[node].child) cluster.start(node);
  await cluster.green();
  await load.check();
}

/** @param {string[]} roles @param {string} name @param {Fault} fault */
function check(roles, name, fault) {
  for (const role of roles) test(`${role}: ${name}`, (t) => runFault(t, role, fault));
}

// ---- a store's database ----

/** Returns Ann's direct chat with Bob. @param {Cluster} cluster */
async function writeHistory(cluster) {
  const ann = new Api(cluster, cluster.token('ann'));
  const send = () =>
    ann.call('send', { to: 'bob', client_msg_id: randomUUID(), body: randomBytes(2000).toString('hex') });
  return (await Promise.all(Array.from({ length: 20 }, send)))[0].chat;
}

/** A restart moves the rows from memory to table files. @param {Cluster} cluster */
async function createTables(cluster) {
  await writeHistory(cluster);
  await Promise.all(cluster.names('store').map((name) => cluster.term(name)));
  for (const name of cluster.names('store')) cluster.start(name);
  await cluster.green();
}

/** The load reads no table, but every replica reads an old message to edit it. @param {Scene} scene */
async function hangReads({ cluster, host, node }) {
  const ann = new Api(cluster, cluster.token('ann'));
  const [{ chat }] = (await ann.call('chats', {})).chats;
  await host.delayDisk(`*/${node}/*`, HUNG, ['read']);
  await ann.call('message.edit', { chat, seq: 10, client_msg_id: randomUUID(), body: 'edited' });
}

/** This load would take minutes to fill the queues of a leader that stays. @param {Scene} scene */
async function expectAnotherLeader({ cluster, node }) {
  await until('a healthy store leads', async () => !['', node].includes(await leaderOf(cluster)), NAMED_MS);
}

const HUNG_STORE = { named: /disk/, verify: expectAnotherLeader };

check(STORES, 'hung disk', { ...HUNG_STORE, inject: ({ cluster, host }) => host.delayDisk(`${cluster.data}*`, HUNG) });
check(STORES, 'hung log syncs', { ...HUNG_STORE, inject: ({ host }) => host.delayDisk('*.raft', HUNG, ['sync']) });
check(STORES, 'hung flush', {
  ...HUNG_STORE,
  inject: ({ host, node }) => host.delayDisk(`*/${node}/*.@(log|ldb)`, HUNG, ['sync', 'write']),
});
check(STORES, 'hung reads', { ...HUNG_STORE, prepare: createTables, inject: hangReads });
check(STORES, 'slow disk', {
  named: /disk/,
  inject: ({ cluster, host }) => host.delayDisk(`${cluster.data}*`, 400, ['sync', 'write', 'read']),
  verify: ({ host }) => until('the fault has lasted for a few flushes', () => host.hits >= 40),
});

// ---- other files ----

/** Starts an upload and a message with that file, and waits for neither. @param {Scene} scene */
async function shareFile({ cluster }) {
  const ann = new Api(cluster, cluster.token('ann'));
  const file = { content_type: 'image/png', size: 4 };
  const { url, ref } = await ann.call('upload', { to: 'bob', ...file });
  const put = () => fetch(new URL(url, `http://127.0.0.1:${cluster.port}`), { method: 'PUT', body: 'file' });
  const message = ann.once('send', { to: 'bob', client_msg_id: randomUUID(), attachments: [{ ref, ...file }] });
  return { ended: Promise.allSettled([put(), message]), put };
}

/** Transfers that wait for a hung directory must not use up the edge's sockets. @param {Scene} scene */
async function expectRejectedUploads(scene) {
  const { put } = await shareFile(scene);
  let status;
  await until('the edge rejects uploads', async () => {
    put().then(
      (response) => (status = response.status),
      () => {},
    );
    await sleep(1000);
    return status === 503;
  });
}

for (const [speed, ms] of Object.entries({ hung: HUNG, slow: 1200 })) {
  check(STATELESS, `${speed} disk`, {
    named: /config or key files/,
    inject({ cluster, host, node }) {
      host.delayDisk(`${cluster.data}*`, ms);
      cluster.signal(node, 'SIGHUP');
    },
  });

  check(['edge'], `${speed} file directory`, {
    named: /for media\.dir/,
    inject(scene) {
      scene.host.delayDisk(`${scene.cluster.data}/media*`, ms);
      return shareFile(scene);
    },
    verify: ms === HUNG ? expectRejectedUploads : undefined,
  });

  let chat;
  check(['leader'], `${speed} cold directory`, {
    named: /for cold\.dir/,
    async prepare(cluster) {
      chat = await writeHistory(cluster);
      await until('messages are offloaded', () => offload(cluster));
    },
    inject({ cluster, host }) {
      host.delayDisk(`${cluster.data}/cold*`, ms);
      new Api(cluster, cluster.token('ann')).once('history', { chat }).catch(() => {});
    },
  });
}

check(ROLES, 'unread log pipe', {
  named: /to write its log/,
  hasPipes: true,
  inject({ cluster, node, pipe }) {
    pipe.block();
    cluster.signal(node, 'SIGHUP'); // an edge logs this, and the other roles log each command that connects
  },
});

test('edge: an unread log pipe stops the backend, and loses no audit record', async (t) => {
  const { cluster, load, pipe } = await startScene(t, 'edge', { hasPipes: true });
  const [key] = (await command(cluster, 'key', 'make', 'backend', '--rights', 'read')).split('\n');
  const backend = new Api(cluster, key);
  const user = '\u0001'.repeat(200); // invalid, and long in a record
  const isRejected = async () => /audit log/.test((await backend.once('send', { as: user, to: user })).text);
  let recorded = 0;
  const flood = async () => {
    while (!(await isRejected())) {
      assert.ok(++recorded < 100000, 'the queue has no limit');
    }
  };
  pipe.block();
  await Promise.all(Array.from({ length: 8 }, flood));
  await load.acked(20);
  pipe.heal();
  await until('all records arrive', () => cluster.log('edge1').match(/by=key:backend/g)?.length === recorded);
  assert.equal(await isRejected(), false);
});

// ---- network, CPU and crashes ----

check(ROLES, 'slow network', {
  named: /is slow on (\d) of \1 links/,
  mayDelay: true,
  inject: ({ host }) => host.delayNetwork(120),
  verify: ({ cluster }) => cluster.green(),
});

/**
 * Has the push node send each message to several webhooks. An idle node rarely waits for a core, however small its share.
 * @param {Cluster} cluster @param {import('node:test').TestContext} t
 */
async function addWebhooks(cluster, t) {
  const backend = createServer((request, response) => request.resume().on('end', () => response.end()));
  await once(backend.listen(0, '127.0.0.1'), 'listening');
  t.after(() => backend.close().closeAllConnections());
  const hook = (name) => `
    ${name}
        url = "http://127.0.0.1:${backend.address().port}/${name}"
        secret_file = hook.key
        events = message`;
  writeFileSync(join(cluster.data, 'hook.key'), randomBytes(32).toString('base64'), { mode: 0o600 });
  appendFileSync(join(cluster.data, 'cluster.conf'), `\nhook${[...'abcd'].map(hook).join('')}\n`);
  cluster.env.all.PUSH_ALLOW = '127.0.0.0/8';
}

// The first share of a core can suffice on a fast host. With the second, a busy node seems down.
let tightening;
const STARVED = {
  named: /is short of CPU/,
  mayDelay: true,
  inject({ host }) {
    host.starveCpu(19);
    tightening = setTimeout(() => host.starveCpu(20), 10000);
  },
  verify: async () => clearTimeout(tightening),
};

check([...STORES, 'router', 'edge'], 'starved CPU', STARVED);
check(['push'], 'starved CPU', { ...STARVED, configure: addWebhooks });

check([...STORES, 'router'], 'crash', { named: /is down/, inject: ({ cluster, node }) => cluster.kill(node) });
