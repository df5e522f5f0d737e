// Compares every dashboard query, console chart and alert with a known load on two shards of three replicas.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { increases, MEASURES, parseMetrics, sum } from '../../web/console/figures.js';
import { callApi } from '../lib/api.mjs';
import { Cluster, freePort, parley, run, until } from '../lib/cluster.mjs';
import { addAdmins, addModeration, ExpectingClient, idOnShard } from '../lib/monitored.mjs';
import { ALERTS, assertQueries, PANELS, seriesOf } from '../lib/promql.mjs';

const skip = spawnSync('promtool', ['--version']).error ? 'Prometheus is not installed: scripts/deps.sh test' : false;
const REJECTED = 'Rejected and timed-out requests per second';
const untested = new Set([PANELS, ALERTS, MEASURES].flatMap(Object.keys));
const clients = [];
let cluster, targets, key, ann, bob, chats, probe;

async function connect(user, device) {
  const client = new ExpectingClient(cluster, user, { device });
  clients.push(client);
  await client.start();
  return client;
}

async function admin(type, fields) {
  const { status, text } = await callApi(cluster, key, type, { client_msg_id: randomUUID(), ...fields });
  assert.equal(status, 200, text);
}

before(async () => {
  if (skip) return;
  // There is no push node, so notifications stay pending and the key file is never read.
  const all = { CLUSTER_EDGE_POOL: 'edge', PUSH_FCM_ACCOUNT_FILE: 'unused.json' };
  cluster = await Cluster.make({ edges: 2, routers: 1, shards: 2, replicas: 3, env: { all } });
  targets = await addAdmins(cluster);
  await addModeration(cluster);
  const args = ['key', 'make', 'backend', '--rights', 'read,send,manage,admin', '--data', cluster.data];
  key = execFileSync(parley, args, { encoding: 'utf8', stdio: 'pipe' }).trim();
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  await cluster.green();
  ann = await connect(idOnShard(cluster, 0, 'ann'));
  bob = await connect(idOnShard(cluster, 1, 'bob'));
  chats = [0, 1].map((shard) => idOnShard(cluster, shard, 'team'));
  for (const chat of chats) await admin('chat.create', { chat, name: 'Team', members: [ann.user, bob.user] });
});

after(async () => {
  for (const client of clients) client.stop();
  probe?.kill('SIGTERM');
  await cluster?.stop();
});

const total = (text, name) => sum(parseMetrics(text).get(`parley_${name}`));
const storesOf = (shard) => cluster.names('store').filter((name) => cluster.nodes[name].shard === shard);
const errors = (name) => clients.flatMap(({ seen }) => seen.errors).filter((error) => error === name).length;

async function scrapeTarget(target) {
  const text = await fetch(`http://${target}/metrics`).then(
    (response) => response.text(),
    () => '',
  );
  return `${text}up{job="parley",instance="${target}"} ${text ? 1 : 0}\n`;
}

// Returns the metrics of all nodes once they meet a condition.
function scrape(isReady) {
  return until(`metrics with ${isReady}`, async () => {
    const text = (await Promise.all(targets.map(scrapeTarget))).join('');
    return total(text, 'blocked') === 0 && isReady(text) && text;
  });
}

// Whether each shard has one leader that the router knows, and every node is ready. A busy machine causes elections.
function isStable(text) {
  const metrics = parseMetrics(text);
  const leaders = metrics.get('parley_store_leader').filter(({ value }) => value === 1);
  const shards = leaders.map(({ labels }) => cluster.nodes[labels.node].shard).sort();
  const areReady = metrics.get('parley_ready').every(({ value }) => value === 1);
  return shards.join() === '0,1' && total(text, 'router_leader_known') === 2 && areReady;
}

// Whether the cluster is stable, every message is delivered, and all replicas have applied it.
function isSettled(text) {
  const stored = parseMetrics(text).get('parley_store_messages_total');
  const counts = (shard) => storesOf(shard).map((name) => stored.find(({ labels }) => labels.node === name)?.value);
  const agree = [0, 1].every((shard) => new Set(counts(shard)).size === 1);
  return agree && isStable(text) && total(text, 'store_outbox_items') === 0;
}

const alertCheck = (name, series, count) => ({
  name,
  series,
  expr: `count(${ALERTS[name]}) or vector(0)`,
  range: [count],
});

// Each expectation is a value or a range: a panel's sum, a console chart's value, or how often an alert fires.
async function expectFigures(first, second, expected) {
  const series = seriesOf(first, second);
  const checks = [];
  for (const [name, value] of Object.entries(expected)) {
    const range = [value].flat();
    if (name in MEASURES) {
      const shown = MEASURES[name](parseMetrics(second), parseMetrics(first), 60);
      assert.ok(shown >= range[0] && shown <= range.at(-1), `the console shows ${name} as ${shown}, not ${range}`);
    } else {
      checks.push(name in ALERTS ? alertCheck(name, series, value) : { name, series, expr: PANELS[name], range });
    }
    untested.delete(name);
  }
  await assertQueries(checks);
}

test('each message counts once, however many replicas store it', { skip }, async () => {
  const delivered = (count) => until('deliveries', () => [ann, bob].every(({ entries }) => entries.length === count));
  await delivered(2);
  const first = await scrape(isSettled);
  for (let i = 0; i < 30; i++) await ann.send({ chat: chats[i % 2] }, 'hello');
  await delivered(32);
  const second = await scrape(isSettled);
  const expected = {
    'Messages per second: stored': 30 / 60,
    'Messages per second: sent to devices': 60 / 60,
    'Shard leaders: {{node}}': 2,
    'Age of the oldest pending delivery: {{node}}': 0,
    'Archive lag: shard {{shard}}': 0,
    'Request latency: p50': [0.1, 10_000],
    messageRate: 30 / 60,
    medianLatency: [2, Infinity],
    oldestDelivery: 0,
  };
  await expectFigures(first, second, expected);
});

test('the latency includes slow moderation', { skip }, async () => {
  const first = await scrape(isSettled);
  await Promise.all([...chats, ...chats].map((chat) => ann.send({ chat }, 'slow-text')));
  await expectFigures(first, await scrape(isSettled), {
    'Request latency: p50': [1000, 10_000],
    'Request latency: p99': [1990, 10_000],
    medianLatency: [2000, 10_000],
    p99Latency: [2000, 10_000],
    AnswersSlowly: 1,
  });
});

test('logins, rejected tokens, closed sockets and sessions are counted', { skip }, async () => {
  const first = await scrape(isSettled);
  for (const user of ['cyd', 'dan', 'eve']) await connect(user);
  const expired = cluster.token('late', { seconds: -3600 });
  await callApi(cluster, expired, 'chats');
  await callApi(cluster, expired, 'poll', { type: 'hello', device: 'd1' });
  await expectFigures(first, await scrape(isSettled), {
    'Logins per second: {{node}}': 3 / 60,
    'Logins per second: rejected tokens': 2 / 60,
    'Sockets closed per second, by reason: {{reason}}': 1 / 60,
    'Sessions: {{node}}': 5,
    loginRate: 3 / 60,
    sessions: 5,
  });
});

test("a store's rate limit counts as a rejection", { skip }, async () => {
  await admin('chat.rules', { chat: chats[1], slow_s: 3600 });
  await bob.send({ chat: chats[1] }, 'hello');
  const first = await scrape(isSettled);
  bob.expected = 'rate_limited';
  for (let i = 0; i < 3; i++) await assert.rejects(bob.send({ chat: chats[1] }, 'hello'), /slow mode/);
  await expectFigures(first, await scrape(isSettled), { [`${REJECTED}: rate limited`]: 3 / 60 });
});

test('operator commands do not count as lost links', { skip }, async () => {
  const downs = (text) => total(text, 'link_downs_total');
  // A starved node can lose a real link, so the commands are repeated until that has not happened.
  const [first, second] = await until('commands without a lost link', async () => {
    const from = await scrape(isSettled);
    await cluster.green();
    await cluster.green();
    const to = await scrape((text) => downs(text) >= downs(from) + 2 * 7);
    return total(to, 'link_node_downs_total') === total(from, 'link_node_downs_total') && [from, to];
  });
  await expectFigures(first, second, { 'Links lost per minute: {{node}}': 0, LinksFlap: 0 });
});

test("the probe's latency is shown for each shard and edge", { skip }, async () => {
  const port = await freePort(0);
  probe = run(parley, ['probe', '--data', cluster.data, '--admin', port, '--interval', 2], { stdio: 'ignore' });
  targets.push(`127.0.0.1:${port}`);
  const second = await scrape((text) => total(text, 'probe_up') === 4);
  await expectFigures('', second, {
    'Probe latency, p90 by shard: shard {{shard}}': [1, 10_000],
    'Probe latency, p90 by edge: {{edge}}': [1, 10_000],
    ProbeFails: 0,
  });
});

// For each alert, the series that its fault changes: a pattern, a value just within the limit, and one beyond it.
// Series of further patterns have one value in both cases. "0+1" is a counter that grows twice a minute.
const [STORE, EDGE, SHARD] = ['.*node="store1"', '.*node="edge1"', '.*shard="0"'];
const ago = (seconds) => Math.floor(Date.now() / 1000) - seconds;
const FAULTS = {
  NoEdge: [['router_edges{', 1, 0]],
  NotReady: [[`ready{${STORE}`, 1, 0]],
  DiskHangs: [[`store_disk_wait_seconds{${STORE}`, 4, 5]],
  ReplicaDoesNotCount: [[`store_votes{${STORE}`, 1, 0]],
  ReplicaUnfit: [
    [`store_unfit{${STORE}.*lagging`, 0, 1],
    ['store_unfit{.*(no_vote|space_low)', 1],
    ['store_unfit{', 0],
  ],
  StoreKeepsCrashing: [
    [`store_recent_crashes{${STORE}`, 1, 2],
    [`store_recent_crashes{${SHARD}`, 1],
    ['store_recent_crashes{', 0],
  ],
  ElectionsRepeat: [
    [`store_recent_elections{${STORE}`, 0, 1],
    [`store_recent_elections{${SHARD}`, 1],
    ['store_recent_elections{', 0],
  ],
  DiskFull: [[`store_space_low{${STORE}`, 0, 1]],
  BadDisk: [[`store_quarantines_total{${STORE}`, 1, '0+1']],
  StoreHalted: [[`store_halted{${STORE}`, 0, 1]],
  TableDamaged: [[`store_damaged{${STORE}`, 0, 1]],
  BadRows: [[`store_bad_rows{${STORE}`, 0, 1]],
  ReplicasDiffer: [[`store_row_differences{${SHARD}`, 0, 1]],
  PurgeLate: [[`store_forget_lag_ms{${STORE}`, 6 * 3600_000, 7 * 3600_000]],
  JobLate: [['job_round_seconds{.*node="store[123]".*retention_scan', 3600, 3601]],
  ColdStoreDown: [[`store_cold_down{${STORE}`, 0, 1]],
  ColdSegmentMissing: [[`store_cold_missing_segments{${STORE}`, 0, 1]],
  ColdJobsWaiting: [[`store_cold_waiting_jobs{${STORE}`, 0, 1]],
  ColdPassLate: [[`store_cold_pass_age_seconds{${STORE}`, 3 * 86400, 4 * 86400]],
  ColdVerificationLate: [
    [`store_cold_verification_age_seconds{${STORE}`, 200, 201],
    ['store_cold_verification_period_seconds{', 100],
  ],
  ReplicaOutdated: [[`store_outdated{${STORE}`, 0, 1]],
  ClusterReplaced: [[`store_replaced{${STORE}`, 0, 1]],
  DeletionStopped: [[`store_deletion_stopped{${STORE}.*cold`, 0, 1]],
  AttachmentDamaged: [['edge_media_damaged_files{', 0, 1]],
  BackupLate: [
    [`store_backup_timestamp_seconds{${SHARD}`, ago(0), ago(7200)],
    [`store_backup_max_age_seconds{${SHARD}`, 3600],
  ],
  ArchiveBehind: [[`store_archive_lag_seconds{${SHARD}`, 300, 301]],
  ArchiveDamaged: [
    [`store_archive_problem{${SHARD}`, 0, 4],
    ['store_archive_running{', 1],
  ],
  ArchiveGap: [[`store_archive_gap_timestamp_seconds{${SHARD}`, ago(90000), ago(3600)]],
  DeliveriesHang: [[`store_outbox_age_ms{${STORE}`, 5000, 5001]],
  AnswersSlowly: [
    ['edge_request_duration_seconds_bucket{.*le="0.2"', '0+9', 0],
    ['edge_request_duration_seconds_bucket{.*le="(0.5|[^0])', '0+9'],
  ],
  Overloaded: [
    [`store_shed_total{${STORE}.*read`, '0+1', '0+3'],
    ['store_shed_total{.*(login|background)', '0+100'],
    ['edge_requests_total{', '0+100'],
  ],
  TlsOverloaded: [[`edge_tls_handshake_wait_seconds{${EDGE}`, 1, 2]],
  PhonesNotRung: [[`store_push_age_ms{${STORE}`, 60000, 60001]],
  PushServiceRefuses: [['push_paused{', 0, 1]],
  HookFails: [[`store_hook_failing_ms{${STORE}`, 600000, 600001]],
  BeforeHookFails: [[`edge_before_failing{${EDGE}`, 0, 1]],
  LinkMissing: [[`link_missing_unnamed{${EDGE}`, 0, 1]],
  HintPortBlocked: [[`hints_missing_unnamed{${EDGE}`, 0, 1]],
  NetworkSlow: [
    [`link_round_trip_seconds{${STORE}`, 0.1, 0.2],
    ['link_round_trip_seconds{', 0.001],
  ],
  DiskSlow: [
    [`store_log_sync_microseconds{${STORE}`, 250000, 250001],
    ['store_log_sync_microseconds{', 1000],
  ],
  CpuStarved: [
    [`cpu_wait_ratio{${STORE}`, 0.5, 0.6],
    ['cpu_wait_ratio{', 0],
  ],
  LogBlocked: [[`log_wait_seconds{${STORE}`, 5, 6]],
  DirectoryHangs: [[`config_wait_seconds{${EDGE}`, 5, 6]],
  LinksFlap: [[`link_node_downs_total{${STORE}`, 20, '0+1']],
  Stranger: [
    [`link_refused_total{${STORE}.*"key"`, 1, '0+1'],
    ['link_refused_total{.*"(late|full)"', '0+1'],
  ],
  InboxBacklog: [['router_inbox_backlog_age_ms{', 30000, 30001]],
  RegistryStale: [[`edge_registry_age_ms{${EDGE}`, 30000, 30001]],
  ProbeSlow: [
    [`probe_latency_ms_bucket{${SHARD}.*le="200"`, '0+9', 0],
    [`probe_latency_ms_bucket{${SHARD}.*le="(500|\\d{4,}|.Inf)"`, '0+9'],
  ],
};

// Returns a copy of the cluster's real series with the values of a row in FAULTS. The first matching pattern applies.
function withValues(series, changes, isFaulty) {
  const changed = new Map(series);
  for (const [pattern, within, beyond = within] of [...changes].reverse()) {
    const regexp = new RegExp(`^parley_${pattern}`);
    const names = [...series.keys()].filter((name) => regexp.test(name));
    assert.ok(names.length > 0, `no series matches ${pattern}`);
    for (const name of names) changed.set(name, String(isFaulty ? beyond : within));
  }
  return changed;
}

test("a fault in the cluster's series raises its alert once, and a value within the limit does not", {
  skip,
}, async () => {
  const text = await scrape(isSettled);
  const series = seriesOf(text, text)
    .set('parley_push_paused{node="push1"}', '0')
    .set('parley_edge_tls_handshake_wait_seconds{node="edge1"}', '0');
  const checks = Object.entries(FAULTS).flatMap(([name, changes]) => {
    untested.delete(name);
    return [0, 1].map((count) => alertCheck(name, withValues(series, changes, count === 1), count));
  });
  // Under a real load, these values are 0 or depend on the machine's speed.
  for (const [name, changes, value] of [
    ['Archive lag: shard {{shard}}', FAULTS.ArchiveBehind, 301],
    ['Inbox backlog age: {{node}}', FAULTS.InboxBacklog, 30001],
    ['Age of the oldest pending delivery: {{node}}', FAULTS.DeliveriesHang, 5001],
    ['Event loop busy share: {{node}}', [['loop_busy_seconds_total{', '0+15']], 9 * 0.5],
    ['Session registry staleness: {{node}}', [['edge_registry_age_ms{', 7000]], 2 * 7000],
    [
      'Link backlog: {{node}}',
      [
        [`link_backlog_bytes{${EDGE}`, 900],
        ['link_backlog_bytes{', 0],
      ],
      900,
    ],
    [
      'Messages per fsync: {{node}}',
      [
        ['store_messages_total{', '0+8'],
        ['store_kv_syncs_total{', '0+2'],
      ],
      6 * 4,
    ],
    [
      'Probe latency, p90 by shard: shard {{shard}}',
      [['probe_latency_ms_bucket{.*le="(500|\\d{4,}|.Inf)"', '0+9']],
      2 * 470,
    ],
    ['Probe latency, p90 by edge: {{edge}}', [['probe_latency_ms_bucket{.*le="(500|\\d{4,}|.Inf)"', '0+9']], 2 * 470],
  ]) {
    checks.push({ name, series: withValues(series, changes, true), expr: PANELS[name], range: [value] });
    untested.delete(name);
  }
  await assertQueries(checks);
});

test('a pending push notification counts once', { skip }, async () => {
  const phone = await connect('fay');
  await phone.request('device.push', { platform: 'fcm', token: 'f1' });
  phone.stop();
  await ann.send({ to: 'fay' }, 'hello');
  const second = await scrape((text) => isSettled(text) && total(text, 'store_push_age_ms') > 0);
  await expectFigures(second, second, { 'Pending push notifications: {{node}}': 1, pendingPush: 1 });
});

test('a lost shard shows in the links, the probe and the alerts', { skip }, async () => {
  const first = await scrape(isSettled);
  await expectFigures(first, first, { NodeDown: 0, ShardWithoutLeader: 0, EdgeVanished: 0 });
  await Promise.all(storesOf(1).map((name) => cluster.kill(name)));
  const increase = (text, name) => sum(increases(parseMetrics(text), parseMetrics(first), `parley_${name}`));
  const second = await scrape(
    (text) =>
      total(text, 'probe_up') === 2 &&
      total(text, 'router_leader_known') === 1 &&
      increase(text, 'link_node_downs_total') >= 3 &&
      increase(text, 'probe_failures_total') >= 2,
  );
  await expectFigures(first, second, {
    'Links lost per minute: {{node}}': increase(second, 'link_node_downs_total'),
    'Failed echoes per minute: {{edge}}, shard {{shard}}': increase(second, 'probe_failures_total'),
    NodeDown: 3,
    ShardWithoutLeader: 1,
    ProbeFails: 2,
  });
  probe.kill('SIGTERM');
  await probe.ended;
});

test('the rejections are those that the clients received', { skip }, async () => {
  const isIdle = (text) => total(text, 'edge_requests_waiting') === 0;
  for (const client of clients) if (client !== ann) client.stop();
  const first = await scrape((text) => isIdle(text) && total(text, 'edge_sessions') === 1);
  ann.expected = 'unavailable';
  const earlier = { busy: errors('busy'), unavailable: errors('unavailable') };
  // The router rejects these messages at once, so moderation must keep them in flight.
  await until('more than 128 requests are in flight', async () => {
    await Promise.allSettled(Array.from({ length: 130 }, () => ann.send({ chat: chats[1] }, 'slow-text')));
    return errors('busy') > earlier.busy;
  });
  const [busy, unavailable] = Object.entries(earlier).map(([name, count]) => (errors(name) - count) / 60);
  assert.ok(busy > 0 && unavailable > 0);
  const second = await scrape(isIdle);
  const [from, to] = [first, second].map((text) => total(text, 'edge_requests_expired_total'));
  await expectFigures(first, second, {
    [`${REJECTED}: busy`]: busy,
    [`${REJECTED}: unavailable, including timeouts`]: unavailable,
    [`${REJECTED}: timed out`]: (to - from) / 60,
    busyRate: busy,
  });
});

test('a former leader reports no pending deliveries', { skip }, async () => {
  const reporting = (text) =>
    parseMetrics(text)
      .get('parley_store_outbox_items')
      .filter(({ value }) => value > 0);
  ann.expected = '';
  await ann.send({ chat: chats[0] }, 'for the lost shard');
  const [{ labels: former }] = reporting(await scrape((text) => reporting(text).length > 0));
  // An election can return the leadership before the next scrape.
  await until('only another leader reports them', async () => {
    if (cluster.leads(former.node)) spawnSync(parley, ['cluster', 'transfer-leader', '0', '--data', cluster.data]);
    const stores = reporting(await scrape(() => true));
    return stores.length === 1 && stores[0].labels.node !== former.node;
  });
});

test('a killed edge raises one alert', { skip }, async () => {
  await cluster.kill('edge2');
  const second = await scrape((text) => /node="router1".*state="vanished"/.test(text));
  await expectFigures(second, second, { EdgeVanished: 1 });
});

test('every panel, chart and alert has been compared', { skip }, () => {
  assert.deepEqual([...untested], []);
});
