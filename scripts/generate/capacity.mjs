#!/usr/bin/env node
// Generates the plans and the tables of unit costs on the capacity planning page, from `parley size`. Run it from the
// repository root after changing the model or command/size/costs.json. PARLEY selects the binary.
//
// usage: node scripts/generate/capacity.mjs
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const PAGE = 'docs/operations/capacity-planning.md';
const ROLES = ['edge', 'router', 'leader', 'follower'];
const EXAMPLE = { '--users': '50e6', '--days': '1825', '--machine-memory': '1024' };
const VARIANTS = [
  { '--machine-memory': '128' },
  { '--chat-messages': '39' },
  { '--chat-days': '365' },
  { '--chat-days': '1825' },
  { '--untimed-ids': '100' },
  { '--cold-days': '0' },
  { '--days': '365' },
  { '--days': '30' },
  { '--days': '30', '--tls': '' },
  { '--days': '30', '--recipients': '3' },
  { '--days': '30', '--edge-sockets': '500000' },
];
const STORAGE = [
  ['disk.message_bytes', 'A local message with a ULID', 'Entries and deduplication rows, before the offload'],
  ['storage.untimed_bytes', 'More with a random ID', 'The same, with IDs of 24 hex digits'],
  ['disk.body_bytes', 'The mean body of these messages', 'Lines from IRC logs'],
  ['storage.chat_bytes', 'A direct chat', 'Its rows and those of its members, after the offload'],
  ['disk.user_bytes', 'A user with one device', 'Profile, device and inbox, after all entries are acknowledged'],
  ['storage.search_bytes', 'The search index, per message', 'One filter, divided by its 128 messages'],
  ['storage.block_bytes', 'What a cold block or filter pack leaves in a store', 'The index of cold storage, per row'],
  ['storage.hash_bytes', 'What a cold message with a random ID leaves there', 'The hashes of cold messages'],
  ['storage.cold_bytes', 'A message in cold storage', 'The live bytes of the segments, without the filters'],
  ['storage.cold_body_bytes', 'The mean body of these messages', 'Lines from IRC logs'],
  ['storage.index_share', 'Memory per byte of an open table', 'Uncompressed indexes and filters of the table files'],
  ['storage.row_factor', 'Snapshot bytes per byte of tables', 'Uncompressed keys and values'],
  ['storage.visit_reads', 'Disk reads per visit and replica', '`make bench-disk`, with three replicas'],
  ['storage.archive_bytes', 'Archived log per message', '`archive_bytes` of `make bench-archive`'],
];

/** @typedef {(options: Record<string, string>) => string} Size Runs `parley size` and returns its output. */

/** @type {(options: Record<string, string>) => string[]} */
const wordsOf = (options) => Object.entries(options).flat().filter(Boolean);
/** @type {(head: string[], rows: unknown[][]) => string} */
function table(head, rows) {
  const line = (cells) => `| ${cells.join(' | ')} |`;
  return [line(head), `${'|---'.repeat(head.length)}|`, ...rows.map(line)].join('\n');
}

/** @param {Size} size */
const planBlock = (size) =>
  `$ parley size ${wordsOf(EXAMPLE).join(' ')}\n${size(EXAMPLE).trimEnd()}`.replace(/^(?=.)/gm, '    ');

/** @param {Size} size */
function variantsBlock(size) {
  const rows = VARIANTS.map((options) => {
    const plan = JSON.parse(size({ ...EXAMPLE, ...options, '--json': '' }));
    const { edge, router, leader, total } = plan;
    const counts = [edge.nodes, router.nodes, leader.nodes, total.nodes, total.cores, plan.disk_bytes / 1e12];
    const machines = [plan.machines_for.disk, plan.machines].map(String);
    const memory = (total.memory_bytes / 1e12).toFixed(1);
    return [`\`${wordsOf(options).join(' ')}\``, ...counts.map(Math.round), memory, ...machines];
  });
  const head = ['Options', 'Edges', 'Routers', 'Shards', 'Nodes', 'Cores', 'Disk (TB)', 'Memory (TB)'];
  return table([...head, 'Machines for disk', 'Machines'], rows);
}

/** @param {any} costs */
function nodeCostsBlock(costs) {
  const perMessage = (point) => `${Math.round((1e6 * point.cores) / point.rate)} µs at ${point.rate}/s`;
  const cells = {
    'CPU per message, lowest rate': (c) => perMessage(c.cpu[0]),
    'CPU per message, highest rate': (c) => perMessage(c.cpu.at(-1)),
    'Cores per million idle sockets': (c) => (1e6 * c.socket_cores).toFixed(2),
    'Cores per 1,000 idle links': (c) => (1000 * c.link_cores).toFixed(2),
    'Memory per socket': (c) => `${(c.socket_bytes / 1000).toFixed(1)} kB`,
    'Network per message, in and out': (c) => `${Math.round(c.network_bytes)} B`,
    'Factor for a message across shards': (c) => c.cross_shard_factor,
  };
  const rows = Object.entries(cells).map(([name, cell]) => [name, ...ROLES.map((role) => cell(costs[role]))]);
  return `${table(['Cost at one node', ...ROLES], rows)}\n\nMeasured on ${costs.source}.`;
}

/** @param {any} costs */
function storageBlock(costs) {
  const rows = STORAGE.map(([name, meaning, method]) => {
    const [part, key] = name.split('.');
    return [`\`${name}\``, costs[part][key], meaning, method];
  });
  return table(['Name in the costs file', 'Value', 'Meaning', 'Measured as'], rows);
}

/** @param {any} costs */
const tlsBlock = ({ tls }) =>
  table(
    ['Cost at an edge', 'With TLS'],
    [
      ['CPU per message', `${tls.message_cpu_factor} times as much`],
      ['CPU per idle socket', `${tls.socket_cpu_factor} times as much`],
      ['Memory per socket', `${(tls.socket_bytes / 1000).toFixed(1)} kB more`],
      ['Network per message, in and out', `${Math.round(tls.network_bytes)} B more`],
    ],
  );

/**
 * Returns the generated blocks of the page, by name.
 * @param {string} parley path of the binary
 * @param {string} [file] a costs file to use instead of the built-in one
 * @returns {Record<string, string>}
 */
export function generateBlocks(parley, file) {
  /** @type {Size} */
  const size = (options) =>
    execFileSync(parley, ['size', ...wordsOf({ ...options, ...(file && { '--costs': file }) })], { encoding: 'utf8' });
  const costs = JSON.parse(size({ '--print-costs': '' }));
  return {
    plan: planBlock(size),
    variants: variantsBlock(size),
    costs: nodeCostsBlock(costs),
    storage: storageBlock(costs),
    tls: tlsBlock(costs),
  };
}

/**
 * Returns the page, with these blocks replaced.
 * @param {Record<string, string>} blocks
 */
export function pageWith(blocks) {
  let page = readFileSync(PAGE, 'utf8');
  for (const [name, text] of Object.entries(blocks)) {
    const block = new RegExp(`(?<=<!-- begin ${name} -->\n).*?(?=<!-- end ${name} -->)`, 's');
    if (!block.test(page)) throw new Error(`${PAGE} has no block named ${name}`);
    page = page.replace(block, () => `\n${text}\n\n`);
  }
  return page;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  writeFileSync(PAGE, pageWith(generateBlocks(process.env.PARLEY ?? 'build/release/parley')));
  console.log(PAGE);
}
