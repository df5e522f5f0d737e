// Measures the cost of single features on inputs of two sizes, and prints a table.
// usage: PARLEY=BINARY node tests/bench/features.mjs [--only REGEX]
// example: make bench-features FEATURES_ARGS="--only 'keys|push'"
//
// Each part in tests/bench/features runs once for each of its sizes, on a new server. `--only` selects parts by name.
// A part is skipped if the server's feature level is too low, so BINARY can be the previous release.
//
// Figures are means per operation, and operations run one at a time. CPU time covers all of the server's threads until
// they are idle again, so it includes deliveries and notifications. Work is the increase of `parley_store_work_total`.
// Wall time ends with the last response, or with the last notification. The part `reference` shows what the cheapest
// requests cost. Rate limits are off unless a row says otherwise.
//
// growth.mjs measures every read request and the login of a new device by the number of chats, and archive.mjs the
// restore of archives of two sizes.
import { parseArgs } from 'node:util';
import { formatNumber } from '../../scripts/lib/svg_plot.mjs';
import accounts from './features/accounts.mjs';
import chats from './features/chats.mjs';
import cold from './features/cold.mjs';
import contacts from './features/contacts.mjs';
import invites from './features/invites.mjs';
import keys from './features/keys.mjs';
import messages from './features/messages.mjs';
import push from './features/push.mjs';
import { Site } from './features/site.mjs';

/** @typedef {import('./features/site.mjs').Cost} Cost */

const PARTS = [messages, keys, accounts, invites, push, cold, chats, contacts].flat();

const format = (/** @type {number} */ value) => formatNumber(Number(value.toPrecision(2)));

/** @param {import('./features/site.mjs').Part} part @param {number} size */
async function run(part, size) {
  const site = await Site.start(part);
  try {
    if ((await site.metrics())('level') >= (part.level ?? 0)) await part.run(site, size);
    return site.costs;
  } finally {
    await site.stop();
  }
}

/** @param {number} small @param {number} large */
const cell = (small, large) => `${format(small)}, ${format(large)} (${small > 0 ? format(large / small) : '-'})`;

const { values: options } = parseArgs({ options: { only: { type: 'string' } } });
const parts = PARTS.filter(({ name }) => new RegExp(options.only ?? '').test(name));
if (parts.length === 0) throw new Error(`--only matches none of ${PARTS.map(({ name }) => name).join(', ')}`);

console.log('Each cell has the figures for the two sizes, and their ratio.\n');
console.log('| Part | Operation | Sizes | CPU ms | Work units | Wall ms |\n|---|---|---|---|---|---|');
for (const part of parts) {
  const [small, large] = part.waits
    ? await Promise.all(part.sizes.map((size) => run(part, size)))
    : [await run(part, part.sizes[0]), await run(part, part.sizes[1])];
  const sizes = `${part.sizes.map((size) => formatNumber(size)).join(', ')} ${part.unit}`;
  if (small.size === 0) console.log(`| ${part.name} | skipped, because it needs level ${part.level} | | | | |`);
  for (const [operation, a] of small) {
    const b = /** @type {Cost} */ (large.get(operation));
    const cells = [cell(a.cpuMs, b.cpuMs), cell(a.work, b.work), cell(a.wallMs, b.wallMs)];
    console.log(`| ${part.name} | ${operation} | ${sizes} | ${cells.join(' | ')} |`);
  }
}
