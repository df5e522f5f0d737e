// The lists of nodes, shards and sessions.
import { $, element, update } from './dom.js';
import { buildOf, sumByNode } from './figures.js';
import { formatBytes, formatDuration, formatNumber, t } from './texts.js';

/**
 * @typedef {import('./dom.js').Child} Child
 * @typedef {import('./figures.js').Cluster} Cluster
 * @typedef {(name: string) => number} NodeMetric Returns a metric of one node, or NaN if the node lacks it.
 * @typedef {{ device: string, edge: string, router: string, state: string, activity: string, seconds: number,
 *   waiting: number }} Session
 */

/** @param {Child[]} children */
const bad = (...children) => element('span', { class: 'console-bad' }, ...children);
/** @param {string} text */
const isolated = (text) => element('bdi', {}, text);

/**
 * @param {string} id
 * @param {string[]} heads
 * @param {Child[][]} rows Missing cells are left empty.
 */
export function fill(id, heads, rows) {
  update($(id), [
    element('tr', {}, ...heads.map((head) => element('th', { scope: 'col' }, head))),
    ...rows.map((cells) => element('tr', {}, ...heads.map((_, i) => element('td', {}, cells[i] ?? '')))),
  ]);
}

/**
 * Shows a store's disk usage, with the percentage computed as `df` does.
 * @param {NodeMetric} metric
 */
function diskOf(metric) {
  const free = metric('parley_store_free_bytes');
  if (Number.isNaN(free)) return '';
  const used = metric('parley_store_disk_used_bytes');
  const percent = Math.ceil((100 * used) / (used + free));
  const parts = [
    element('progress', { max: '100', value: `${percent}`, 'aria-hidden': 'true' }),
    t.diskUse(percent, formatBytes(free)),
  ];
  return metric('parley_store_space_low') > 0 ? bad(...parts, ` (${t.low})`) : element('span', {}, ...parts);
}

/**
 * @param {string} role
 * @param {NodeMetric} metric
 */
function loadOf(role, metric) {
  /** @type {Record<string, string[][]>} */
  const figures = {
    edge: [[t.sessions, 'parley_edge_sessions']],
    router: [
      [t.sessions, 'parley_router_sessions'],
      [t.requests, 'parley_router_inflight'],
    ],
    store: [[t.pendingDeliveries, 'parley_store_outbox_items']],
    push: [[t.jobs, 'parley_push_jobs']],
  };
  return (figures[role] ?? []).map(([label, name]) => `${label}: ${formatNumber(metric(name))}`).join(' · ');
}

/**
 * @param {Cluster} cluster
 * @param {import('./figures.js').Metrics} metrics
 */
export function showNodes({ nodes }, metrics) {
  const sums = new Map([...metrics].map(([name, samples]) => [name, sumByNode(samples)]));
  const rows = nodes.map((node) => {
    if (!node.up) return [node.name, bad(t.down), node.role];
    /** @type {NodeMetric} */
    const metric = (name) => sums.get(name)?.get(node.name) ?? NaN;
    return [
      node.name,
      t.up,
      node.role,
      isolated(buildOf(node)),
      formatDuration(node.uptime_s),
      diskOf(metric),
      loadOf(node.role, metric),
      formatBytes(metric('parley_link_backlog_bytes')),
      node.role === 'push' ? '' : `${node.epoch}`,
    ];
  });
  fill('nodes', [t.node, t.state, t.role, t.version, t.uptime, t.disk, t.load, t.linkBacklog, t.ringEpoch], rows);
}

/** @param {Cluster} cluster */
export function showShards({ nodes, shards }) {
  const down = new Set(nodes.filter((node) => !node.up).map((node) => node.name));
  /** @type {(replica: import('./figures.js').Replica, hasLeader: boolean) => Element} */
  const replicaOf = ({ node, role, lag }, hasLeader) => {
    if (down.has(node)) return element('div', {}, bad(`${node}: ${t.down}`));
    if (!hasLeader) return element('div', {}, node); // only the leader knows roles and lag
    const isMember = role === 'voter' || role === 'standby';
    return element('div', {}, `${node}: ${isMember ? t.replica(t[role], formatNumber(lag)) : t.notMember}`);
  };
  const rows = shards.map(({ shard, leader, slots, members }) => [
    `${shard}`,
    leader || bad(t.noLeader),
    formatNumber(leader || slots > 0 ? slots : NaN),
    element('div', {}, ...members.map((member) => replicaOf(member, leader !== ''))),
  ]);
  fill('shards', [t.shard, t.leader, t.slots, t.replicas], rows);
}

/** @param {Session[]} sessions */
export function showSessions(sessions) {
  fill(
    'sessions',
    [t.device, t.edge, t.router, t.state, t.activity, t.connectedFor, t.unacknowledged],
    sessions.map((s) => [
      isolated(s.device),
      s.edge,
      s.router,
      s.state,
      s.activity,
      formatDuration(s.seconds),
      `${s.waiting}`,
    ]),
  );
}
