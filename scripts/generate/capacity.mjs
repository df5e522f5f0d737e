#!/usr/bin/env node
// Generates the plans on the capacity planning page, from `parley size`. Run it from the repository root after
// changing the model or command/size/costs.json. PARLEY selects the binary.
//
// usage: node scripts/generate/capacity.mjs
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const PAGE = 'docs/operations/capacity-planning.md';
const EXAMPLE = { '--users': '50e6', '--days': '1825' };
const VARIANTS = [
  { '--machine-memory': '256' },
  { '--machine-iops': '40000' },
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
  return { plan: planBlock(size), variants: variantsBlock(size) };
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
