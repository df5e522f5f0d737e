// Renders docs/reference/metrics.md from the help texts of the metrics.
import { cell, table } from './markdown.mjs';
import { readMetrics } from './metrics_reader.mjs';

const INTRO = `# Metrics

Each node exposes Prometheus metrics at \`GET /metrics\` on its [admin port](../operations/monitoring.md).
\`parley status --data DIR --metrics\` prints those of all nodes.

Names that end in \`_total\` are counters, and reset to 0 when the node starts. A histogram has the series \`_bucket\`,
\`_sum\` and \`_count\`. Some names use units such as \`_ms\`, to which \`promtool check metrics\` objects. They stay, so that
dashboards keep working.`;

/**
 * The heading, pattern and introduction of each section. A metric belongs to the last section whose pattern matches the
 * start of its name after `parley_`, or the start of its source's path.
 * @type {[string, string, string?][]}
 */
const SECTIONS = [
  ['## All nodes', ''],
  ['## Node links', 'link_|pool_'],
  [
    '## Hints',
    'hints_',
    'Routers send typing indicators and live read counts to edges over separate sockets, and may drop them.\n' +
      'An edge reports a missing hint port only for a router that it otherwise reaches.',
  ],
  ['## Edge\n\n### Sessions and requests', 'edge_'],
  ['### Connections and HTTP', 'edge/listener|edge/http/'],
  ['### TLS', 'edge_tls_'],
  ['### Files', 'edge/http/http_media|edge_media_'],
  ['### WebSockets', 'edge/ws/'],
  ['### Rate limits and load shedding', 'edge_(.*limited|busy|rejected)'],
  ['### Delivery', 'edge_(pushed|acks|attach|resyncs|duplicates|strays|gaps|stuck|unheard|registry|starved|state)'],
  ['### Presence and hints', 'edge_(hints|channel|watch|presence)'],
  ['### Moderation webhook', 'edge_before_'],
  ['## Router', 'router_'],
  ['## Store\n\n### Requests and rows', 'store_'],
  ['### Retention', 'store_(retention|trimmed|expired|disappeared|clock|time_ahead|forget)'],
  [
    '### Cold storage',
    'store_(cold|deletion)_',
    "Only a shard's leader reports these. A new leader's sizes are complete after its first pass.",
  ],
  ['### Push notifications and webhooks', 'store_(push|hook)_'],
  ['### Outbox', 'store_(outbox|parcels|gap|inboxes|marks|repeated|channel)_'],
  [
    '### Raft',
    'store_(leader|reigns|(recent_)?elections|term|vote|former|.*generation|outdated|replaced|level|entries|ops|.*index$|gathered|log|tail)',
  ],
  ['### Row check', 'store/core/row_check'],
  ['### Snapshots', 'store_(copy|copies)_'],
  ['### Ring and slots', 'store_(ring|cluster|router|slot|map|served)'],
  ['### Backups and the archive', 'store_(backup|archive)_'],
  ['### Disk', 'store/database|store_(disk|space|kv|log_sync)_'],
  ['## Push node', 'push_', 'The [stores](#push-notifications-and-webhooks) report the backlog and webhooks.'],
  ['## Probe', 'probe_', '[`parley probe`](../operations/probe.md) exports these for each `edge` and `shard`.'],
];

/** @param {import('./metrics_reader.mjs').Metric} metric */
function sectionOf({ name, file }) {
  const keys = [name.replace('parley_', ''), file];
  return SECTIONS.findLast(([, pattern]) => keys.some((key) => new RegExp(`^(${pattern})`).test(key)));
}

/** @param {import('./metrics_reader.mjs').Metric} metric */
function row({ name, isHistogram, help, labels }) {
  const sentence = help[0].toUpperCase() + help.slice(1).replace(/\.$/, '');
  const values = [...labels].map(([label, set]) => `\`${label}\`: ${[...set].join(', ')}`);
  const suffixes = isHistogram ? ['', '_bucket', '_sum', '_count'] : [''];
  return [suffixes.map((suffix) => `\`${name}${suffix}\``).join(', '), cell([sentence, ...values].join('. '))];
}

export function metricsPage() {
  const metrics = readMetrics();
  const blocks = SECTIONS.flatMap((section) => {
    const [heading, , intro] = section;
    const rows = metrics.filter((metric) => sectionOf(metric) === section).map(row);
    return [heading, intro, table(['Metric', 'Description'], rows)];
  });
  return [INTRO, ...blocks.filter(Boolean)].join('\n\n');
}
