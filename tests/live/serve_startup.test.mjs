// Tests the first minute of `parley serve`: on a terminal, on a busy host, and with a bucket in its environment.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { HUNG, SickHost } from '../lib/sick.mjs';
import { standIn } from '../lib/storage.mjs';

const GREETING = 'parley is up';

/** @type {(server: { output: string }) => boolean} */
const hasGreeted = ({ output }) => output.includes('cluster status');

/**
 * Runs the server on a terminal until it has greeted, stops it, and returns all that the terminal has shown.
 * @param {object} settings
 * @param {string} redirection
 */
async function runOnTerminal(settings, redirection = '') {
  const pidFile = join(tempDir('terminal'), 'pid');
  const onTerminal = `SHELL=$BASH exec script -qfec 'echo $$ >"${pidFile}"; exec '"\${*@Q} ${redirection}" /dev/null`;
  const server = await startServer({ settings, wrap: ['bash', '-c', onTerminal, 'bash'], ready: hasGreeted });
  process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGTERM');
  assert.deepEqual(await server.child.ended, { code: 0, signal: null }, server.output);
  return server.output;
}

test('a terminal shows only warnings before the greeting, and the whole log after it', async () => {
  const [before, after] = (await runOnTerminal({ EDGE_WEB_DIR: '/nonexistent' })).split(GREETING);
  assert.doesNotMatch(before, /level=info/);
  assert.match(before + after, /level=warn .*event=web_dir_unreadable/);
  assert.match(after, /level=info .*event=store_stopped/);
});

test('a terminal shows the startup log if log.level is set', async () => {
  assert.match(await runOnTerminal({ LOG_LEVEL: 'info' }), /event=edge_started/);
});

test('a log that is redirected from a terminal is complete', async () => {
  const file = join(tempDir('terminal'), 'log');
  await runOnTerminal({}, `2>'${file}'`);
  assert.match(readFileSync(file, 'utf8'), /event=edge_started/);
});

test('a self-test that times out causes a warning, and the server greets once its store is open', async (t) => {
  const host = new SickHost();
  host.delayDisk('*/store1/*', HUNG, ['sync']);
  const server = await startServer({ wrap: host.wrap, ready: () => host.hits > 0 });
  t.after(() => server.kill());
  await server.until('the self-test has timed out', () => server.log.includes('was not delivered'), 120000);
  assert.match(server.log, /^warning: the test message was not delivered within 30 s/m);
  assert.equal(server.output, '');

  host.heal();
  await server.until('the server has greeted', () => hasGreeted(server));
  const { frame } = await server.call(server.token('ann'), 'send', { to: 'bob', body: 'hi', client_msg_id: '1' });
  assert.equal(frame.type, 'ack');
  assert.deepEqual(await server.stop(), { code: 0, signal: null });
});

test('no thread has a priority at which a busy process would starve it', async (t) => {
  const server = await startServer({ settings: { CLUSTER_ACCOUNTS: 'on' }, ready: hasGreeted });
  t.after(() => server.stop());
  const account = { user: 'cat', password: 'correct horse', client_msg_id: '1' };
  assert.ok((await server.call(null, 'account.create', account)).frame.token);

  const tasks = `/proc/${server.child.pid}/task`;
  const schedulingOf = (/** @type {string} */ id) => {
    const [, name, rest] = readFileSync(`${tasks}/${id}/stat`, 'utf8').split(/ \(|\) /);
    const fields = rest.split(' ');
    return { name, nice: Number(fields[16]), policy: Number(fields[38]) };
  };
  const main = schedulingOf(server.child.pid);
  const threads = readdirSync(tasks).map(schedulingOf);
  assert.ok(threads.some(({ name }) => name === 'edge-password'));
  for (const thread of threads) {
    const nice = thread.name === 'edge-password' ? Math.min(main.nice + 5, 19) : main.nice;
    assert.deepEqual(thread, { name: thread.name, nice, policy: main.policy });
  }
});

test('a first start with a cold bucket in the environment uses that bucket', async (t) => {
  const bucket = await standIn();
  t.after(() => bucket.stop());
  let requests = 0;
  bucket.intercept = () => void requests++;
  const keyFile = join(tempDir('cold'), 's3.key');
  writeFileSync(keyFile, Object.values(bucket.key).join('\n'), { mode: 0o600 });
  const settings = { COLD_S3_URL: bucket.url, COLD_S3_REGION: bucket.region, COLD_S3_KEY_FILE: keyFile };
  const server = await startServer({ settings, ready: hasGreeted });
  t.after(() => server.stop());
  await server.until('the store has contacted the bucket', () => requests > 0);
});
