// Derives the console's figures from the cluster status and the Prometheus metrics. Uses no browser API.

/**
 * @typedef {{ name: string, role: string, up: boolean, version: string, commit: string, uptime_s: number,
 *   epoch: number }} ClusterNode
 * @typedef {{ node: string, role: string, lag: number }} Replica
 * @typedef {{ shard: number, leader: string, slots: number, members: Replica[] }} Shard
 * @typedef {{ nodes: ClusterNode[], shards: Shard[], problems: string[], warnings?: string[] }} Cluster
 * @typedef {{ labels: Record<string, string>, value: number }} Sample
 * @typedef {Map<string, Sample[]>} Metrics The samples of all nodes, by metric name.
 * @typedef {(now: Metrics, before: Metrics, seconds: number) => number} Measure A figure from two polls.
 */

/**
 * Returns the overall state of the cluster. The state is 'down' if some users cannot send messages: no edge is up, no
 * router is up, or a shard has no leader. A new shard is ignored until it owns slots (hash partitions of the users).
 * @param {Cluster} cluster
 */
export function verdictOf({ nodes, shards, problems }) {
  const lacksTier = ['edge', 'router'].some((role) => !nodes.some((node) => node.role === role && node.up));
  const lacksLeader = shards.some(({ shard, leader, slots }) => !leader && (shard === 0 || slots > 0));
  if (lacksTier || lacksLeader) return 'down';
  return problems.length > 0 ? 'degraded' : 'healthy';
}

/**
 * Formats a node's version as `parley cluster status` does. A build may have no commit.
 * @param {ClusterNode} node
 */
export const buildOf = ({ version, commit }) => (commit ? `${version}+${commit}` : version);

/** @param {string} text */
export function parseMetrics(text) {
  /** @type {Metrics} */
  const metrics = new Map();
  for (const [, name, list, value] of text.matchAll(/^(\w+)\{([^}]*)\} (\S+)$/gm)) {
    const labels = Object.fromEntries([...list.matchAll(/(\w+)="([^"]*)"/g)].map(([, key, label]) => [key, label]));
    if (!metrics.has(name)) metrics.set(name, []);
    metrics.get(name)?.push({ labels, value: Number(value) });
  }
  return metrics;
}

/**
 * Adds up the samples. Returns NaN if there are none, so that a node that does not respond is not shown as zero.
 * @param {Sample[]} [samples]
 */
export const sum = (samples = []) => (samples.length > 0 ? samples.reduce((all, { value }) => all + value, 0) : NaN);

/**
 * Returns the sum of each node's samples, by node name. A node without samples has no entry.
 * @param {Sample[]} [samples]
 */
export function sumByNode(samples = []) {
  /** @type {Map<string, number>} */
  const sums = new Map();
  for (const { labels, value } of samples) sums.set(labels.node, (sums.get(labels.node) ?? 0) + value);
  return sums;
}

/** @param {Sample[]} [samples] */
export const max = (samples = []) => (samples.length > 0 ? Math.max(...samples.map(({ value }) => value)) : NaN);

/**
 * Returns the start time of the last complete backup of the shard that has waited longest: 0 if a shard has none, and
 * NaN if no store reports one.
 * @param {Metrics} metrics
 * @param {number} now
 */
export function backupOf(metrics, now) {
  const samples = metrics.get('parley_store_backup_timestamp_seconds') ?? [];
  const ofShard = samples.map((one) => max(samples.filter(({ labels }) => labels.shard === one.labels.shard)));
  const started = samples.length > 0 ? Math.min(...ofShard) * 1000 : NaN;
  const maxAge = max(metrics.get('parley_store_backup_max_age_seconds')) * 1000;
  return { started, isOverdue: maxAge > 0 && now - started > maxAge };
}

/**
 * Returns the archive's state as the shard leaders report it, or undefined if the cluster has no archive. `lag` is in
 * seconds, and NaN until every shard has an archived time. `problems` has the values of parley_store_archive_problem.
 * @param {Cluster} cluster
 * @param {Metrics} metrics
 */
export function archiveOf({ shards }, metrics) {
  const leaders = new Set(shards.map(({ leader }) => leader));
  /** @param {string} name */
  const values = (name) =>
    (metrics.get(`parley_store_archive_${name}`) ?? [])
      .filter(({ labels }) => leaders.has(labels.node))
      .map(({ value }) => value);
  if (!values('expected').includes(1)) return undefined;
  return {
    lag: values('timestamp_seconds').includes(0) ? NaN : Math.max(...values('lag_seconds')),
    isRunning: !values('running').includes(0),
    problems: [...new Set(values('problem'))].filter((problem) => problem !== 0),
  };
}

/**
 * Returns the increase of each counter that is present in both polls. If a counter has decreased, its node has
 * restarted, so the increase is counted from 0.
 * @param {Metrics} now
 * @param {Metrics} before
 * @param {string} name
 * @returns {Sample[]}
 */
export function increases(now, before, name) {
  const earlier = new Map(before.get(name)?.map(({ labels, value }) => [JSON.stringify(labels), value]));
  return (now.get(name) ?? []).flatMap(({ labels, value }) => {
    const from = earlier.get(JSON.stringify(labels));
    return from === undefined ? [] : [{ labels, value: value >= from ? value - from : value }];
  });
}

/**
 * Returns the upper bound of the histogram bucket that holds a quantile, or NaN if the histogram is empty.
 * @param {Sample[]} buckets
 * @param {number} part From 0 to 1.
 */
export function quantile(buckets, part) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const { labels, value } of buckets) counts.set(labels.le, (counts.get(labels.le) ?? 0) + value);
  const all = counts.get('+Inf') ?? 0;
  for (const [bound, count] of counts) {
    if (all > 0 && count >= part * all) return bound === '+Inf' ? Infinity : Number(bound);
  }
  return NaN;
}

/**
 * Returns the top of a chart's scale: a round number that is at least `value` and whose half is a whole number.
 * @param {number} value
 */
export function scaleTop(value) {
  if (value <= 2) return 2;
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 4, 6, 8].find((step) => step * power >= value) ?? 10);
}

export const LATENCY_MAX_MS = 10000; // the last finite bucket of the latency histogram

/**
 * Returns a quantile of the request latency in milliseconds, or Infinity above LATENCY_MAX_MS.
 * @type {(part: number) => Measure}
 */
const latency = (part) => (now, before) => {
  const buckets = increases(now, before, 'parley_edge_request_duration_seconds_bucket');
  return 1000 * quantile(buckets, part);
};

/**
 * Every replica counts each message, so only the leaders are added up.
 * @type {Measure}
 */
function messageRate(now, before, seconds) {
  const leads = sumByNode(now.get('parley_store_leader'));
  return (
    sum(increases(now, before, 'parley_store_messages_total').filter(({ labels }) => leads.get(labels.node))) / seconds
  );
}

/** @type {Measure} */
function busyRate(now, before, seconds) {
  const rejected = increases(now, before, 'parley_edge_rejected_total');
  return sum(rejected.filter(({ labels }) => labels.reason === 'busy')) / seconds;
}

/**
 * The value of each chart.
 * @type {Record<string, Measure>}
 */
export const MEASURES = {
  messageRate,
  medianLatency: latency(0.5),
  p99Latency: latency(0.99),
  sessions: (now) => sum(now.get('parley_edge_sessions')),
  loginRate: (now, before, seconds) => sum(increases(now, before, 'parley_edge_hellos_total')) / seconds,
  busyRate,
  oldestDelivery: (now) => max(now.get('parley_store_outbox_age_ms')),
  pendingPush: (now) => sum(now.get('parley_store_push_owed')),
};
