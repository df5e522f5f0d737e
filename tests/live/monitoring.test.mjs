// Tests the files in monitoring/ with a real Prometheus. Every dashboard and alert query must return data, and no alert
// may fire until a node is down.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, freePort, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { addAdmins } from '../lib/monitored.mjs';
import { authority, certificate } from '../lib/tls.mjs';

const program = '/usr/bin/prometheus';
const skip = existsSync(program) ? false : 'Prometheus is not installed: scripts/deps.sh test';
const clients = [];
let cluster, probe, prometheus, url;

async function startPrometheus(targets) {
  const dir = join(cluster.data, 'prometheus');
  const port = await freePort(0);
  mkdirSync(dir);
  copyFileSync('monitoring/alerts.yml', join(dir, 'alerts.yml'));
  const shown = readFileSync('monitoring/prometheus.yml', 'utf8');
  const ours = shown
    .replace('scrape_interval: 10s', 'scrape_interval: 1s\n  evaluation_interval: 1s')
    .replace('127.0.0.1:7901', targets.join('\n          - '));
  writeFileSync(join(dir, 'prometheus.yml'), ours);
  const words = [
    '--config.file',
    join(dir, 'prometheus.yml'),
    '--storage.tsdb.path',
    join(dir, 'data'),
    '--web.listen-address',
    `127.0.0.1:${port}`,
  ];
  prometheus = run(program, words, { stdio: 'ignore' });
  url = `http://127.0.0.1:${port}/api/v1`;
}

const get = async (path) => {
  const response = await (await fetch(`${url}/${path}`)).json();
  assert.equal(response.status, 'success', `${path}: ${response.error}`);
  return response.data;
};
const query = async (text) => (await get(`query?query=${encodeURIComponent(text)}`)).result;

before(async () => {
  if (skip) return;
  const keys = tempDir('monitoring');
  authority(keys);
  certificate(keys, 'localhost');
  const tls = { EDGE_TLS_CERT: join(keys, 'cert.pem'), EDGE_TLS_KEY: join(keys, 'key.pem') };
  const env = { all: { CLUSTER_EDGE_POOL: 'edge' }, edge2: tls };
  cluster = await Cluster.make({ edges: 2, routers: 2, replicas: 3, push: 1, env });
  const targets = await addAdmins(cluster);
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  await cluster.green();
  const probePort = await freePort(0);
  probe = run(parley, ['probe', '--data', cluster.data, '--admin', probePort, '--interval', 3], { stdio: 'ignore' });
  targets.push(`127.0.0.1:${probePort}`);
  await startPrometheus(targets);
  await until(
    'Prometheus scrapes every node',
    async () => {
      const all = await fetch(`${url}/targets`)
        .then((response) => response.json())
        .catch(() => null); // Prometheus responds with plain text during startup.
      return (
        all?.data.activeTargets.length === targets.length &&
        all.data.activeTargets.every(({ health }) => health === 'up')
      );
    },
    60000,
  );
  for (const user of ['ann', 'bob', 'cyd']) clients.push(new Client(cluster, user));
  await Promise.all(clients.map((client) => client.start()));
  clients.pop().stop();
});

after(async () => {
  for (const client of clients) client.stop();
  probe?.kill('SIGTERM');
  prometheus?.kill('SIGTERM');
  await prometheus?.ended;
  await cluster?.stop();
});

// Sends messages until each query returns data. A Prometheus rate() needs two scrapes with activity between them.
async function expectData(queries) {
  for (const [what, text] of queries) {
    await until(
      `${what}: ${text}`,
      async () => {
        await clients[0].send({ to: 'bob' }, 'hello');
        return (await query(text)).some(({ value }) => value[1] !== 'NaN');
      },
      60000,
    );
  }
}

test('every dashboard panel has data', { skip }, async () => {
  const { panels } = JSON.parse(readFileSync('monitoring/grafana.json', 'utf8'));
  const queries = panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => [title, expr]));
  assert.ok(queries.length > 10);
  await expectData(queries);
});

test('every alert query has data, and no alert fires on a healthy cluster', { skip }, async () => {
  const { groups } = await get('rules');
  const rules = groups.flatMap((group) => group.rules);
  assert.ok(rules.length > 10);
  for (const { name, health, lastError } of rules) assert.notEqual(health, 'err', `${name}: ${lastError}`);
  // An alert's query returns nothing while its condition is false. Adding `bool` makes each comparison return 0 or 1
  // instead.
  await expectData(rules.map((rule) => [rule.name, rule.query.replace(/ (==|>|<) /g, ' $1 bool ')]));
  // A busy machine makes alerts pending: briefly after a missed scrape, and for minutes if they measure latency.
  const isLatency = ({ labels }) =>
    ['ParleyAnswersSlowly', 'ParleyProbeSlow', 'ParleyCpuStarved', 'ParleyDiskSlow'].includes(labels.alertname);
  let alerts;
  const isQuiet = async () => {
    ({ alerts } = await get('alerts'));
    assert.deepEqual(
      alerts.filter(({ state }) => state === 'firing'),
      [],
    );
    return alerts.every(isLatency);
  };
  await until('no alert about a fault is pending', isQuiet, undefined, () => JSON.stringify(alerts));
});

// The metrics of release 0.1.0 without base units. Do not add to this list.
const RELEASED = [
  'parley_edge_answer_ms',
  'parley_edge_before_answer_ms',
  'parley_edge_registry_age_ms',
  'parley_probe_latency_ms',
  'parley_router_inbox_backlog_age_ms',
  'parley_router_presence_tick_ms',
  'parley_start_time_ms',
  'parley_store_clock_ahead_ms',
  'parley_store_forget_lag_ms',
  'parley_store_forget_limit_ms',
  'parley_store_hook_failing_ms',
  'parley_store_log_sync_microseconds',
  'parley_store_outbox_age_ms',
  'parley_store_outbox_aside_age_ms',
  'parley_store_push_age_ms',
];

// Returns the names of the metrics to which promtool objects, or which have a unit that promtool does not know.
function unconventional(text) {
  const { status, stderr } = spawnSync('promtool', ['check', 'metrics'], { input: text, encoding: 'utf8' });
  assert.ok(status === 0 || status === 3, stderr);
  const units = text.match(/^\w+_([kmgt]ib|percent|millis|micros|secs)(_\w+)?\b/gm) ?? [];
  return [...(stderr.match(/^\w+/gm) ?? []), ...units];
}

test('released metrics keep their names, and all others follow the Prometheus conventions', { skip }, async () => {
  // The reference also has the metrics of features that this cluster does not use.
  const names = readFileSync('docs/reference/metrics.md', 'utf8').match(/parley_\w+/g);
  const texts = [[...new Set(names)].map((name) => `# HELP ${name} Help.\n${name} 0\n`).join('')];
  for (const { scrapeUrl } of (await get('targets')).activeTargets) texts.push(await (await fetch(scrapeUrl)).text());
  const found = texts.flatMap(unconventional).map((name) => name.replace(/_ms_(bucket|sum|count)$/, '_ms'));
  assert.deepEqual([...new Set(found)].sort(), RELEASED);
});

function assertRules(tests) {
  const file = join(cluster.data, 'prometheus/rules.json');
  writeFileSync(file, JSON.stringify({ rule_files: ['alerts.yml'], tests }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
}

test('alerts name the missing links to running nodes only', { skip }, () => {
  const series = [
    'parley_uptime_seconds{node="router1"}',
    'parley_link_missing_seconds{node="edge1",peer="router1"}',
    'parley_link_missing_seconds{node="edge1",peer="stopped"}',
    'parley_hints_missing_seconds{node="edge2",peer="router1"}',
  ];
  const firing = {
    expr: 'sum by (alertname, node, peer) (ALERTS{alertstate="firing",peer!=""})',
    eval_time: '2m',
    exp_samples: [
      { labels: '{alertname="ParleyLinkMissing",node="edge1",peer="router1"}', value: 1 },
      { labels: '{alertname="ParleyHintPortBlocked",node="edge2",peer="router1"}', value: 1 },
    ],
  };
  const input = series.map((name) => ({ series: name, values: '60+60x3' }));
  const tests = [{ interval: '1m', input_series: input, promql_expr_test: [firing] }];
  assertRules(tests);
});

test('alerts name slow nodes, but not their peers', { skip }, () => {
  const input = Object.entries({
    'link_round_trip_seconds{node="far",peer="fine"}': '0.3',
    'link_round_trip_seconds{node="fine",peer="far"}': '0.3',
    'link_round_trip_seconds{node="fine",peer="near"}': '0.001',
    'link_round_trip_seconds{node="abroad",peer="fine"}': '0.3',
    'link_distance_seconds{node="abroad",peer="fine"}': '0.25',
    'link_round_trip_seconds{node="congested",peer="fine"}': '0.4',
    'link_distance_seconds{node="congested",peer="fine"}': '0.25',
    'store_unfit{node="lagging",reason="lagging"}': '1',
    'store_unfit{node="throttled",reason="slow_reads"}': '1',
    'store_unfit{node="recovered",reason="lagging"}': '0 1 1 1 1 0 1',
    'cpu_wait_ratio{node="starved"}': '0.9',
    'cpu_wait_ratio{node="fine"}': '0.3',
    'store_log_sync_microseconds{node="throttled"}': '400000',
    'store_log_sync_microseconds{node="fine"}': '3000',
    'log_wait_seconds{node="unread"}': '0+60',
    'log_lost_total{node="lossy"}': '0+1',
    'log_lost_total{node="fine"}': '7',
    'config_wait_seconds{node="keys"}': '0+60',
    'config_wait_seconds{node="files"}': '0',
    'edge_media_wait_seconds{node="files"}': '0+60',
    'store_cold_wait_seconds{node="cold"}': '0+60',
  }).map(([series, values]) => ({ series: `parley_${series}`, values: `${values}x8` }));
  const expected = {
    NetworkSlow: ['far', 'congested'],
    ReplicaUnfit: ['lagging', 'throttled'],
    DiskSlow: ['throttled'],
    CpuStarved: ['starved'],
    LogBlocked: ['unread', 'lossy'],
    DirectoryHangs: ['keys', 'files', 'cold'],
  };
  const firing = {
    expr: 'sum by (alertname, node) (ALERTS{alertstate="firing"})',
    eval_time: '7m',
    exp_samples: Object.entries(expected).flatMap(([name, nodes]) =>
      nodes.map((node) => ({ labels: `{alertname="Parley${name}",node="${node}"}`, value: 1 })),
    ),
  };
  const tests = [{ interval: '1m', input_series: input, promql_expr_test: [firing] }];
  assertRules(tests);
});

test('the latency alerts allow for the distance between regions', { skip }, () => {
  // Everything takes 200 to 500 ms.
  const histograms = [
    ['edge_request_duration_seconds', '0.2', '0.5'],
    ['probe_latency_ms', '200', '500'],
  ].flatMap(([name, ...bounds]) =>
    [...bounds, '+Inf'].map((le, i) => ({
      series: `parley_${name}_bucket{le="${le}"}`,
      values: `0+${Math.min(i, 1)}x15`,
    })),
  );
  const expectAlerts = (/** @type {number} */ distance, /** @type {string[]} */ names) => ({
    interval: '1m',
    input_series: [...histograms, { series: 'parley_link_distance_seconds', values: `${distance}x15` }],
    promql_expr_test: [
      {
        expr: 'sum by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '15m',
        exp_samples: names.map((name) => ({ labels: `{alertname="Parley${name}"}`, value: 1 })),
      },
    ],
  });
  assertRules([expectAlerts(0.1, []), expectAlerts(0.01, ['AnswersSlowly', 'ProbeSlow'])]);
});

test('an alert reports a wrong key and a duplicate node, but not the backlog of a node that has hung', { skip }, () => {
  const input = [
    ...['key', 'late', 'full'].map((reason) => `parley_link_refused_total{reason="${reason}"}`),
    'parley_link_duplicates_total',
  ].map((series) => ({ series, values: '0 0 1' }));
  const firing = {
    expr: 'sum by (reason) (ALERTS{alertstate="firing",alertname="ParleyStranger"})',
    eval_time: '2m',
    exp_samples: ['key', 'duplicate'].map((reason) => ({ labels: `{reason="${reason}"}`, value: 1 })),
  };
  assertRules([{ interval: '1m', input_series: input, promql_expr_test: [firing] }]);
});

test('an alert names a store whose disk hangs, even if that blocks its event loop', { skip }, () => {
  const input = [
    { series: 'parley_store_disk_wait_seconds{node="waits",io="flush"}', values: '0+60x20' },
    { series: 'parley_store_disk_wait_seconds{node="busy",io="flush"}', values: '2x20' },
    { series: 'parley_store_open{node="blocked"}', values: '1 stale' },
    { series: 'parley_blocked{node="blocked"}', values: '0 1x19' },
    { series: 'parley_blocked{node="edge1"}', values: '0 1x19' },
  ];
  const firing = {
    expr: 'sum by (node) (ALERTS{alertstate="firing",alertname="ParleyDiskHangs"})',
    eval_time: '20m',
    exp_samples: ['waits', 'blocked'].map((node) => ({ labels: `{node="${node}"}`, value: 1 })),
  };
  const tests = [{ interval: '1m', input_series: input, promql_expr_test: [firing] }];
  assertRules(tests);
});

test('an alert names an edge whose TLS handshakes keep waiting', { skip }, () => {
  const input = [
    { series: 'parley_edge_tls_handshake_wait_seconds{node="overloaded"}', values: '9x5' },
    { series: 'parley_edge_tls_handshake_wait_seconds{node="restarted"}', values: '0x3 9 0' },
  ];
  const firing = {
    expr: 'sum by (node) (ALERTS{alertstate="firing",alertname="ParleyTlsOverloaded"})',
    eval_time: '4m',
    exp_samples: [{ labels: '{node="overloaded"}', value: 1 }],
  };
  assertRules([{ interval: '1m', input_series: input, promql_expr_test: [firing] }]);
});

test('a shrinking edge pool raises no alert until it is empty', { skip }, () => {
  const input = [
    { series: 'up{job="parley",pool="edge"}', values: '1 0x20' },
    { series: 'parley_router_edges{node="router1"}', values: '21x11 1x3 0x3' },
    { series: 'parley_link_node_downs_total{node="router1"}', values: '0x11 20x3 21x3' },
    { series: 'parley_router_edges{node="flapping"}', values: '0x19' },
    { series: 'parley_link_node_downs_total{node="flapping"}', values: '0+2x19' },
  ];
  const firing = (eval_time, ...alerts) => ({
    expr: 'sum by (alertname, node) (ALERTS{alertstate="firing"})',
    eval_time,
    exp_samples: ['{alertname="ParleyLinksFlap",node="flapping"}', ...alerts].map((labels) => ({ labels, value: 1 })),
  });
  const expected = [firing('15m'), firing('19m', '{alertname="ParleyNoEdge"}')];
  const tests = [{ interval: '1m', input_series: input, promql_expr_test: expected }];
  assertRules(tests);
});

test('an alert names a vanished member of the pool, unless another node knows better', { skip }, () => {
  const input = [
    ['router1', 'frozen', 'vanished', 100],
    ['router1', 'drained', 'vanished', 100],
    ['router2', 'drained', 'drained', 100],
    ['router1', 'restarted', 'vanished', 100],
    ['router2', 'restarted', 'connected', 200],
    ['router1', 'killed', 'drained', 100],
    ['router2', 'killed', 'vanished', 200],
  ].map(([node, member, state, started]) => ({
    series: `parley_pool_member_start_time_seconds{node="${node}",member="${member}",state="${state}"}`,
    values: `${started}x3`,
  }));
  const firing = {
    expr: 'sum by (member) (ALERTS{alertstate="firing",alertname="ParleyEdgeVanished"})',
    eval_time: '2m',
    exp_samples: ['frozen', 'killed'].map((member) => ({ labels: `{member="${member}"}`, value: 1 })),
  };
  const tests = [{ interval: '1m', input_series: input, promql_expr_test: [firing] }];
  assertRules(tests);
});

test('alerts report a lag, damage and a recent gap of the archive, but not the old figures of one replica', {
  skip,
}, () => {
  const input = [
    ['lag_seconds', 'behind', 'a', '0+3600x30'],
    ['lag_seconds', 'fine', 'a', '12x30'],
    ['lag_seconds', 'fine', 'b', '0+3600x30'],
    ['problem', 'damaged', 'a', '4x30'],
    ['running', 'damaged', 'a', '1x30'],
    ['problem', 'fine', 'b', '4x30'],
    ['running', 'fine', 'b', '0x30'],
    ['gap_timestamp_seconds', 'fine', 'a', '0x30'],
    ['gap_timestamp_seconds', 'old', 'a', '3600x30'],
    ['gap_timestamp_seconds', 'recent', 'a', '90000x30'],
  ].map(([name, shard, node, values]) => ({
    series: `parley_store_archive_${name}{node="${node}",shard="${shard}"}`,
    values,
  }));
  const firing = {
    expr: 'sum by (alertname, shard) (ALERTS{alertstate="firing"})',
    eval_time: '26h',
    exp_samples: Object.entries({ Behind: 'behind', Damaged: 'damaged', Gap: 'recent' }).map(([name, shard]) => ({
      labels: `{alertname="ParleyArchive${name}",shard="${shard}"}`,
      value: 1,
    })),
  };
  const tests = [{ interval: '1h', input_series: input, promql_expr_test: [firing] }];
  const file = join(cluster.data, 'prometheus/archive.json');
  writeFileSync(file, JSON.stringify({ rule_files: ['alerts.yml'], evaluation_interval: '1h', tests }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
});

test('alerts report what the row check finds, but no bad row or halt that ends by itself', { skip }, () => {
  const input = [
    ['halted', 'halted', '1x7'],
    ['halted', 'rebuilt', '0x6 1'],
    ['damaged', 'damaged', '0x6 1'],
    ['bad_rows', 'bad', '2x7'],
    ['bad_rows', 'repaired', '0x5 1 1'],
    ['row_differences', 'different', '0x6 3'],
  ].map(([name, shard, values]) => ({ series: `parley_store_${name}{shard="${shard}"}`, values }));
  const expected = { StoreHalted: 'halted', TableDamaged: 'damaged', BadRows: 'bad', ReplicasDiffer: 'different' };
  const firing = {
    expr: 'sum by (alertname, shard) (ALERTS{alertstate="firing"})',
    eval_time: '7m',
    exp_samples: Object.entries(expected).map(([name, shard]) => ({
      labels: `{alertname="Parley${name}",shard="${shard}"}`,
      value: 1,
    })),
  };
  assertRules([{ interval: '1m', input_series: input, promql_expr_test: [firing] }]);
});

test('an alert fires when a node is down', { skip }, async () => {
  await cluster.kill('router2');
  const [alert] = await until(
    'ParleyNodeDown fires',
    async () => {
      const { alerts } = await get('alerts');
      return (
        alerts.some(({ labels }) => labels.alertname === 'ParleyNodeDown') &&
        alerts.filter(({ labels }) => labels.alertname === 'ParleyNodeDown')
      );
    },
    60000,
  );
  assert.match(alert.annotations.summary, /^The admin port of 127\.0\.0\.1:\d+ is unreachable$/);
});
