// Measures each background job at two sizes that are ten times apart, and prints a table.
// usage: PARLEY=BINARY node tests/bench/jobs.mjs [--quick] [--only REGEX] [--dir DIR]
//
// `make bench-growth` runs this script too. It measures each job once per size, in about 15 minutes. Size 1 is the data
// of growth_data.mjs with 40,000 messages in 400 chats, a bucket of 10,000 files, or a subdirectory of 1,000 files.
//
// CPU time and bytes come from /proc, and include the archiver. Most durations follow from a job's own pace.
//
// - The retention scan runs with `store.keep_days`, and finds nothing to delete.
// - The purge runs with a `store.forget_s` of 48 while up to 20 messages per second are deleted, and is measured for
//   two periods. The bytes include the Raft log.
// - The cold pass is that of a day on which nothing is due, 41 days after the data was stored. The verification is
//   `parley cold check`, after everything has been offloaded.
// - The archive's review reads a thirtieth of the objects, which depend on the date.
// - The files in the bucket are spread evenly over five years, and the bucket is a local mock. All files name one cold
//   message, so the store responds from memory. A scan is cut off after 100 s.
import assert from 'node:assert/strict';
import { cpSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { formatNumber } from '../../scripts/lib/svg_plot.mjs';
import { freePort, sleep, tempDir } from '../lib/cluster.mjs';
import { Api, command, figure, offload } from '../lib/cold.mjs';
import { liveFakeTime } from '../lib/fake_time.mjs';
import { startServer } from '../lib/server.mjs';
import { filled, peerOf, SETTINGS } from './growth_data.mjs';
import { scanBucket, scanDirectory } from './jobs_files.mjs';
import { archiverUsage, cpuMs, writtenMib } from './jobs_usage.mjs';

/**
 * @typedef {import('./jobs_usage.mjs').Figures} Figures
 * @typedef {object} Site A running server with a copy of the data.
 * @property {import('../lib/server.mjs').Server} server
 * @property {import('./growth_data.mjs').Fixture} fixture
 * @property {(name: string, label?: string) => Promise<number>} metric NaN if the server does not have it.
 */

const { values: options } = parseArgs({
  options: { quick: { type: 'boolean' }, only: { type: 'string' }, dir: { type: 'string' } },
});
const SCALES = options.quick ? [0.1, 1] : [1, 10];
const MESSAGES = 40000;
const CHATS = 400;
const BUCKET_FILES = 10000;
const SUBDIRECTORY_FILES = 1000;
const FORGET_S = 48;
const PURGE_PERIODS = 2;
const DELETION_MS = 50;
const COLD_DAYS = 38;
const DAY_STEP_MS = 2200; // for the server to notice the new day
const POLL_MS = 500;
const LONG_MS = 600000;

/** @param {Site} site */
async function untilIndexed({ metric }) {
  while ((await metric('store_search_index_backlog')) !== 0 || (await metric('store_leader')) !== 1)
    await sleep(POLL_MS);
}

/** @type {(measure: (site: Site) => Promise<Figures>, wrap?: string[]) => (scale: number) => Promise<Figures>} */
const withData = (measure, wrap) => async (scale) => {
  const size = { messages: MESSAGES * scale, chats: CHATS * scale };
  const { data, fixture } = await filled(options.dir ?? 'build/growth', size);
  const copy = join(tempDir('jobs'), 'data');
  cpSync(data, copy, { recursive: true, filter: (path) => !statSync(path).isSocket() });
  const port = await freePort(0);
  const settings = { ...SETTINGS, STORE_FORGET_S: 0 };
  const server = await startServer({ data: copy, settings, wrap, args: ['--admin', port] });
  const metric = async (/** @type {string} */ name, label = '') => {
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    return Number(text.match(`\nparley_${name}\\{[^}]*${label}[^}]*\\} (\\S+)`)?.[1]);
  };
  const site = { server, fixture, metric };
  await untilIndexed(site);
  const figures = await measure(site);
  await server.stop();
  return figures;
};

/** Waits until the job's round has ended, and returns its duration. @param {Site} site @param {string} task */
async function roundSeconds({ metric }, task) {
  for (let last = 0; ; await sleep(POLL_MS)) {
    const s = await metric('job_round_seconds', task);
    if (Number.isNaN(s) || (s > 0 && s === last)) return s;
    last = s;
  }
}

/** @param {Site} site */
async function scanForExpiry(site) {
  await site.server.restart({ STORE_KEEP_DAYS: 3650 });
  return { s: await roundSeconds(site, 'retention_scan') };
}

/** Ages the data day by day, because a store distrusts a larger jump of its clock. @param {number} scale */
function passOverColdStorage(scale) {
  const { wrap, setOffset } = liveFakeTime(join(tempDir('jobs'), 'offset'));
  const enter = (/** @type {number} */ day) => {
    setOffset(day * 86400);
    return sleep(DAY_STEP_MS);
  };
  const measure = async (/** @type {Site} */ site) => {
    await roundSeconds(site, 'retention_scan'); // by then, the store has recorded the present time
    for (let day = 1; day <= COLD_DAYS; day++) await enter(day);
    let s = 0;
    // The metric also covers the previous round, which has offloaded.
    for (let day = COLD_DAYS + 1; day <= COLD_DAYS + 3; day++) {
      await roundSeconds(site, 'cold_pass');
      await enter(day);
      s = await roundSeconds(site, 'cold_pass');
    }
    const cold = await figure(site.server, 'entries');
    assert.ok(cold > 0, 'the store distrusts its clock, because the data is over a day old; delete it');
    return { s, 'cold messages': cold };
  };
  return withData(measure, wrap)(scale);
}

/** @param {Site} site */
async function verifyColdStorage({ server, metric }) {
  await offload(server);
  const reads = await metric('store_cold_requests_total', 'op="get"');
  const [, blocks] = /** @type {string[]} */ (/(\d+) blocks/.exec(await command(server, 'cold', 'check')));
  return { blocks: Number(blocks), reads: (await metric('store_cold_requests_total', 'op="get"')) - reads };
}

/** @param {Site} site */
async function buildIndex(site) {
  const { server, metric } = site;
  await server.restart({ STORE_SEARCH_INDEX: 'off' });
  await untilIndexed(site);
  await server.restart();
  const [start, cpu] = [Date.now(), cpuMs(server)];
  await untilIndexed(site);
  const filters = await metric('store_search_blocks_indexed_total');
  return { filters, 'CPU ms': cpuMs(server) - cpu, s: (Date.now() - start) / 1000 };
}

/** Deletes a message in one chat after another, and returns the longest lag. @param {Site} site @param {number} ms */
async function keepDeleting({ server, fixture, metric }, ms) {
  const backend = new Api(server, fixture.key);
  let lag = 0;
  for (let i = 0, end = Date.now() + ms; Date.now() < end; i++, await sleep(DELETION_MS)) {
    const index = i % 10 < 2 ? i % 10 : i % fixture.chats.length; // the first two chats are the large ones
    const message = { as: peerOf(index), chat: fixture.chats[index] };
    const { seq } = await backend.call('send', { ...message, client_msg_id: `s${end}-${i}`, body: 'regretted' });
    await backend.call('message.delete', { ...message, client_msg_id: `d${end}-${i}`, seq });
    if (i % 10 === 0) lag = Math.max(lag, await metric('store_forget_lag_ms'));
  }
  return lag;
}

/** @param {Site} site */
async function purge(site) {
  const { server } = site;
  await server.restart({ STORE_FORGET_S: FORGET_S });
  await keepDeleting(site, (FORGET_S * 1000) / 2);
  const written = writtenMib(server);
  const lag = await keepDeleting(site, PURGE_PERIODS * FORGET_S * 1000);
  return { 'MiB written per period': (writtenMib(server) - written) / PURGE_PERIODS, 's of lag': lag / 1000 };
}

/** @param {Site} site */
async function writeBase({ server }) {
  const cpu = cpuMs(server);
  await command(server, 'archive', 'init', '--to', tempDir('archive'));
  const [, bytes] = await server.until('the base is done', () => /base_done.* bytes=(\d+)/.exec(server.log), LONG_MS);
  return { 'MiB of rows': Number(bytes) / 2 ** 20, 'CPU ms': cpuMs(server) - cpu };
}

/** @param {Site} site */
async function reviewArchive(site) {
  const { server } = site;
  await writeBase(site);
  await server.restart();
  await server.until('the review is done', () => server.log.includes('archive_reviewed'), LONG_MS);
  return archiverUsage(server);
}

/** @type {[string, (scale: number) => Promise<Figures>][]} */
const JOBS = [
  ['Retention scan', withData(scanForExpiry)],
  ['Search index, built from nothing', withData(buildIndex)],
  ['Purge', withData(purge)],
  ['Cold pass', passOverColdStorage],
  ['Cold verification', withData(verifyColdStorage)],
  ['Archive base', withData(writeBase)],
  ['Archive review', withData(reviewArchive)],
  ['Full scan of a bucket', (scale) => scanBucket(BUCKET_FILES * scale, 'full')],
  ['Daily scan of a bucket', (scale) => scanBucket(BUCKET_FILES * scale, 'daily')],
  ['Scan of a subdirectory', (scale) => scanDirectory(SUBDIRECTORY_FILES * scale)],
];

/** @param {Figures} figures */
const format = (figures) =>
  Object.entries(figures)
    .map(([unit, value]) => `${formatNumber(Number(value.toPrecision(3)))} ${unit}`)
    .join(', ');

console.log(`| Job | ${SCALES.map((scale) => `Size ${scale}`).join(' | ')} |\n|---|---|---|`);
for (const [name, measure] of JOBS.filter(([name]) => new RegExp(options.only ?? '').test(name))) {
  const cells = [];
  for (const scale of SCALES) cells.push(format(await measure(scale)));
  console.log(`| ${name} | ${cells.join(' | ')} |`);
}
