// Draws the channel plot of docs/operations/performance.md from the results of the channel benchmark.
//
//   node scripts/plot-channel-cost.mjs [build/bench.json] > docs/operations/channel-cost.svg
import { readFileSync } from 'node:fs';
import { lineChart, svg } from './lib/svg_plot.mjs';

const SIZES = [10, 100, 1000];

/** @type {Record<string, { value: number }>} */
const results = JSON.parse(readFileSync(process.argv[2] ?? 'build/bench.json', 'utf8'));

/** @type {(name: string) => number} */
function milliseconds(name) {
  if (!(name in results)) throw new Error(`the result ${name} is missing; run the benchmark "channel" first`);
  return results[name].value / 1000;
}

/** @type {(title: string, figure: string) => import('./lib/svg_plot.mjs').Chart} */
const chart = (title, figure) =>
  lineChart({
    title,
    x: { label: 'users in the chat', log: true },
    y: { label: 'CPU per message, ms', log: true },
    series: ['group', 'channel'].map((name) => ({
      name,
      points: SIZES.map((size) => [size, milliseconds(`channel_cost_${name}_${figure}_${size}`)]),
    })),
  });

process.stdout.write(
  svg([
    chart('Store, recipients offline', 'offline_store'),
    chart('Store, recipients watching', 'online_store'),
    chart('All nodes, recipients offline', 'offline_all'),
    chart('All nodes, recipients watching', 'online_all'),
  ]),
);
