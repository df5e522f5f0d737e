// Measures a store whose data does not fit in memory. docs/internals/benchmarks.md describes the method.
// usage: PARLEY=BINARY node tests/bench/disk.mjs [--only NAME,...] [--base BINARY] [--users N] [--seconds N] [--dir DIR]
//        [--check-rows]
//
// `--base BINARY` measures that build too, in turns. `--users` and `--seconds` change the size of the run. The filled
// data stays in `--dir`, and each measurement uses a copy. `--check-rows` also measures the simulated disks while the
// row check runs.
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { RATIO_ROUNDS, withRange } from '../../scripts/bench/figures.mjs';
import { sum } from '../../scripts/size/cluster.mjs';
import { now, parley, sleep } from '../lib/cluster.mjs';
import { SETTLE_MS, USERS, withDiskServer } from './disk_server.mjs';

const SIMULATED = {
  cloud: { readUs: 1000, rate: 80 },
  slow: { readUs: 4000, rate: 80 },
  saturated: { readUs: 1000, iops: 1000, rate: 100 },
  replicas: { readUs: 1000, rate: 80, replicas: 3 },
};
const FIRST_VISITS = 20;
const DELETIONS = 1000;
const FORGET_S = 60;

const text = { type: 'string' };
const { values: options } = parseArgs({
  options: { only: text, base: text, users: text, seconds: text, dir: text, 'check-rows': { type: 'boolean' } },
});
const [count, seconds] = [Number(options.users ?? USERS), Number(options.seconds ?? 20)];
const builds = options.base ? { base: resolve(options.base), new: parley } : { new: parley };
const isWanted = (name) => options.only?.split(',').includes(name) ?? true;
const root = resolve(options.dir ?? 'build/disk');
const [filler] = Object.values(builds); // the older build, so that both can open the data
const withServer = (binary, plan, work) => withDiskServer({ binary, filler, root, count, ...plan }, work);

// ---- a simulated disk ----

function diskReads(server) {
  const metrics = server.command('status', '--metrics');
  const of = (thread) => metrics.matchAll(new RegExp(`^parley_store_disk_reads_total.*"${thread}".* (\\d+)$`, 'gm'));
  return ['loop', 'warming'].map((thread) => sum([...of(thread)].map(([, reads]) => Number(reads))));
}

const elections = (server) => server.log.match(/ event=leading /g).length;

async function measureVisits(server, users, rate) {
  await sleep(SETTLE_MS);
  const [readsBefore, electionsBefore] = [diskReads(server), elections(server)];
  const { perSecond, completed, sendMs } = await users.offer(server, { rate, seconds });
  const [loop, warming] = diskReads(server).map((reads, i) => (reads - readsBefore[i]) / completed);
  const percentile = (share) => Math.round(sendMs.sort((a, b) => a - b)[Math.floor(sendMs.length * share)]);
  return [
    `${Math.round(perSecond)} of ${rate} visits/s`,
    `online sends ${percentile(0.5)} ms, p99 ${percentile(0.99)} ms, ${sendMs.filter((ms) => ms === Infinity).length} lost`,
    `${elections(server) - electionsBefore} elections`,
    ...(warming > 0 ? [`${(loop + warming).toFixed(1)} reads per visit, ${loop.toFixed(1)} on the loop`] : []),
  ].join('; ');
}

async function deleteMessages(server, users) {
  for (let n = 0; n < DELETIONS; n++) {
    await users.session(server, n, async (device) => {
      const { chat, seq } = await device.send({ to: users.name(n + 1) }, 'a mistake');
      await device.request('message.delete', { chat, seq, client_msg_id: 'deletion' });
    });
  }
}

async function untilPurged(server) {
  const isPurged = () => /^parley_store_forgetting\S* 0$/m.test(server.command('status', '--metrics'));
  await server.until('the deleted text is purged', () => sleep(1000).then(isPurged), 600000);
}

async function measurePurge(server, users) {
  await deleteMessages(server, users);
  const began = now();
  await untilPurged(server);
  return `purged ${Math.round((now() - began) / 1000)} s after the last deletion, with a deadline of ${FORGET_S} s`;
}

// ---- the real disk ----

const bytesRead = ({ child }) => Number(/^read_bytes: (\d+)$/m.exec(readFileSync(`/proc/${child.pid}/io`, 'utf8'))[1]);

async function dropPageCache(server) {
  server.child.kill('SIGUSR2');
  await sleep(1000);
}

// The background scans of a new leader would read more than the visits do.
async function untilScanned(server) {
  await sleep(2000);
  const isIndexed = () => /^parley_store_search_index_backlog\S* 0$/m.test(server.command('status', '--metrics'));
  await server.until('the search index is current', isIndexed, 600000);
}

async function firstVisitsKib(server, users) {
  await dropPageCache(server);
  const before = bytesRead(server);
  for (let i = 0; i < FIRST_VISITS; i++) await users.visit(server, i);
  if (bytesRead(server) === before) throw new Error(`the files in ${root} stay in memory; choose another --dir`);
  return (bytesRead(server) - before) / 1024;
}

async function backupMs(server) {
  const to = join(server.data, 'backup');
  await dropPageCache(server);
  const began = now();
  server.command('backup', '--to', to);
  return now() - began;
}

// The purge of deleted text compacts the tables. LevelDB's log has the start, the end and the output of each step.
async function compactionMsPerMib(server, users) {
  await deleteMessages(server, users);
  await server.restart({ STORE_FORGET_S: 15, STORE_FORGET_MIB_S: 0, STORE_SEARCH_INDEX: 'off' });
  await dropPageCache(server);
  await untilPurged(server);
  const log = readFileSync(join(server.data, 'store1', 'LOG'), 'utf8');
  const steps = [...log.matchAll(/^(\S+) \d+ Compacting .*$[^]*?^(\S+) \d+ Compacted .* => (\d+) bytes$/gm)];
  const time = (stamp) => Date.parse(stamp.replace('-', 'T').replaceAll('/', '-'));
  return sum(steps.map(([, from, to]) => time(to) - time(from))) / sum(steps.map((step) => step[3] / 2 ** 20));
}

async function measureRealDisk() {
  const figures = {
    [`KiB read by the first ${FIRST_VISITS} visits`]: firstVisitsKib,
    'ms for a backup': backupMs,
    'ms per MiB of compaction': compactionMsPerMib,
  };
  const rounds = Object.fromEntries(Object.keys(figures).map((name) => [name, { base: [], new: [] }]));
  for (let round = 0; round < RATIO_ROUNDS; round++) {
    for (const [build, binary] of round % 2 === 0 ? Object.entries(builds) : Object.entries(builds).reverse()) {
      await withServer(binary, {}, async (server, users) => {
        await untilScanned(server);
        for (const [name, measure] of Object.entries(figures)) rounds[name][build].push(await measure(server, users));
      });
    }
  }
  for (const [name, { base, new: values }] of Object.entries(rounds)) {
    const ratios = base.map((value, i) => values[i] / value);
    const comparison = options.base ? `; base ${withRange(base)}; ratio ${withRange(ratios)}` : '';
    console.log(`real: ${withRange(values)} ${name}${comparison}`);
  }
}

async function measureSimulated(name, plan, measure) {
  for (const [build, binary] of Object.entries(builds)) {
    console.log(`${name}, ${build}: ${await withServer(binary, plan, measure)}`);
  }
  if (options['check-rows']) {
    console.log(`${name}, checking rows: ${await withServer(parley, { ...plan, checksRows: true }, measure)}`);
  }
}

for (const [name, plan] of Object.entries(SIMULATED).filter(([each]) => isWanted(each))) {
  await measureSimulated(name, plan, (server, users) => measureVisits(server, users, plan.rate));
}
if (isWanted('purge')) {
  await measureSimulated('purge', { readUs: 1000, settings: { STORE_FORGET_S: FORGET_S } }, measurePurge);
}
if (isWanted('real')) await measureRealDisk();
