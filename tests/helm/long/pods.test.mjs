// Runs the commands, environment and files of the rendered chart as processes in network namespaces.
import assert from 'node:assert/strict';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { before, test } from 'node:test';
import { callApi } from '../../lib/api.mjs';
import { parley, signToken, sleep, tempDir, until, within } from '../../lib/cluster.mjs';
import { commandsOf } from '../../lib/drill.mjs';
import { isolate } from '../../lib/isolate.mjs';
import { standIn } from '../../lib/storage.mjs';
import { numbers, previousCommit } from '../../lib/versions.mjs';
import { tool } from '../chart.mjs';
import { dns, GATEWAY, startNetwork } from '../network.mjs';
import { claimDir } from '../pod.mjs';
import { Release } from '../release.mjs';

isolate();
before(startNetwork);

const PAUSE_MAX_MS = 5000;
const backup = { enabled: true, existingClaim: 'backups', keep: 1 };
const upgradeCheck = { enabled: true };
const backend = tempDir('backend'); // has the token key

async function install(t, name, values, secrets) {
  const release = new Release(name, secrets);
  t.after(() => release.stop());
  await release.apply(values);
  writeFileSync(
    join(backend, 'token.key'),
    release.secrets.find(({ data }) => data['token.key']).data['token.key'],
    'base64',
  );
  return release;
}

async function request(release, type, fields) {
  const { hostname: host, port } = new URL(release.url);
  const target = { address: () => ({ host, port }) };
  const options = { headers: { connection: 'close' } };
  const { status, text, frame } = await callApi(target, signToken(backend, 'ann'), type, fields, options);
  assert.equal(status, 200, text);
  return frame;
}

// Repeats a command until it succeeds, and returns its output.
function eventually(release, words) {
  let failure;
  const attempt = () =>
    release.command(words).catch((error) => {
      failure = error.message;
      return sleep(1000);
    });
  return until(words, attempt, undefined, () => failure);
}

async function leader(release) {
  return release.pod(JSON.parse(await eventually(release, 'cluster status --json')).shards[0].leader);
}

// `parley load` has a fixed duration, so overlapping runs cover the action.
async function underLoad(t, release, action) {
  const url = `${release.url.replace('http', 'ws')}/v1/ws`;
  const words = 'load direct --users 10 --rate 20 --duration 20s --json --quiet'.split(' ');
  const runs = [];
  const start = () =>
    runs.push(
      tool([parley, ...words, '--url', url, '--key', join(backend, 'token.key')]).then(JSON.parse, (error) => error),
    );
  const { connections } = release;
  start();
  const timer = setInterval(start, 14000);
  try {
    await until('the clients connect', () => release.connections >= connections + 10);
    await sleep(2000);
    await action();
    await eventually(release, 'cluster status');
  } finally {
    clearInterval(timer);
  }
  let [pause, messages] = [0, 0];
  for (const result of await Promise.all(runs)) {
    assert.ok(result.passed, result.message);
    assert.equal(result.counts.lost, 0);
    messages += result.counts.acknowledged;
    pause = Math.max(pause, result.latency.ack.max_ms, result.latency.delivery.max_ms);
  }
  t.diagnostic(`${messages} messages, longest pause ${Math.round(pause)} ms`);
  assert.ok(messages > 0 && pause <= PAUSE_MAX_MS, `the longest pause was ${pause} ms\n${release.logs()}`);
}

async function backUpAndRestore(t, release, values) {
  await release.runJob('CronJob', 'backup');
  const { chat } = await request(release, 'send', { to: 'bob', body: 'in the backup', client_msg_id: 'last' });
  await sleep(1000); // backups are named by the second
  const [, from] = /restore.from=(.*)/.exec(await release.runJob('CronJob', 'backup'));
  assert.deepEqual(readdirSync(join(claimDir('backups'), release.name)), ['.lock', from.split('/')[1]]);
  await release.stop();

  const [keys] = release.secrets;
  const restored = { ...values, keys: { existingSecret: keys.metadata.name } };
  const wrongKeys = { ...keys, data: { ...keys.data, 'hash.key': btoa(`${'1'.repeat(32)}\n`) } };
  const wrong = await install(t, `${release.name}-wrong`, { ...restored, restore: { from } }, [wrongKeys]);
  await assert.rejects(wrong.runJob('Job', 'restore'), /hash_key in the config differs/);
  await wrong.stop();

  const copy = await install(t, `${release.name}-new`, { ...restored, restore: { from } }, [keys]);
  await copy.runJob('Job', 'restore');
  await copy.apply(restored);
  await eventually(copy, 'cluster status');
  assert.equal((await request(copy, 'history', { chat })).messages.at(-1).body, 'in the backup');
}

test('the single pod keeps its data through an upgrade, and is restored from a backup', async (t) => {
  const release = await install(t, 'parley-one', {});
  await release.pod('single-0').exec(['ls', '-d', '/media', '/data/media']);
  assert.match(await release.pod('single-0').exec(['env']), /^PARLEY_EDGE_HOST=::$/m);
  assert.match(await (await fetch(release.url, { headers: { connection: 'close' } })).text(), /<html/);
  const { chat } = await request(release, 'send', { to: 'bob', body: 'kept', client_msg_id: 'first' });
  await assert.rejects(release.apply({ upgradeCheck, settings: { edge: { raet: 5 } } }), /raet.*upgrade refused/s);
  const settings = { router: { sessions_max: 2000000 }, cluster: { recreate_chats: false } };
  const values = { backup, upgradeCheck, settings };
  await release.apply(values);
  assert.match(release.checkLog, /passed: the data has level \d+/);
  assert.match(
    await release.command('config show /data/cluster.conf'),
    /recreate_chats = "?off.*sessions_max = "?2000000/s,
  );
  await release.command('config check /data/cluster.conf');
  assert.equal((await request(release, 'history', { chat })).messages.at(-1).body, 'kept');
  assert.doesNotMatch(release.pod('single-0').log, /#code=/);
  await backUpAndRestore(t, release, values);
});

// Starts a bucket that the pods can reach. Returns its settings, and the Secret `files` with its key.
async function startBucket(t) {
  const { port, region, key, stop } = await standIn();
  const relay = createServer((client) => pipeline(client, connect(port, '127.0.0.1'), client, () => {}));
  relay.listen(port, GATEWAY).unref();
  t.after(stop);
  const s3_url = `http://${GATEWAY}:${port}/files`;
  const data = { 's3.key': btoa(`${key.accessKeyId}\n${key.secretAccessKey}\n`) };
  return {
    settings: { s3_url, s3_region: region, s3_prefix: 'archive', s3_key_file: '/etc/parley/files/s3.key' },
    secret: { kind: 'Secret', metadata: { name: 'files' }, data },
  };
}

for (const mode of ['single', 'cluster']) {
  test(`in the mode ${mode}, a new release is restored from the archive and continues it`, async (t) => {
    const name = `parley-archived-${mode}`;
    const bucket = mode === 'cluster' ? await startBucket(t) : undefined;
    const values = {
      mode,
      backup,
      upgradeCheck,
      archive: { enabled: true, existingClaim: bucket ? '' : name },
      files: { existingSecret: bucket ? 'files' : '' },
      settings: { backup: { interval_s: 1, ...bucket?.settings } },
      ...Object.fromEntries(['stores', 'routers', 'push', 'edges'].map((role) => [role, { replicas: 1 }])),
    };
    const isArchived = (release, since = Date.now()) =>
      until('the archive is current', async () => {
        const [, time] = /archived up to (\S+),/.exec(await eventually(release, 'doctor')) ?? [];
        return Date.parse(time) > since;
      });
    const release = await install(t, name, values, bucket && [bucket.secret]);
    const { chat } = await request(release, 'send', { to: 'bob', body: 'archived', client_msg_id: 'first' });
    const at = new Date(Math.ceil(Date.now() / 1000) * 1000);
    await release.runJob('CronJob', 'backup'); // works without the archive's key
    await until('the time to restore has passed', () => Date.now() > at);
    await request(release, 'send', { to: 'bob', body: 'too late', client_msg_id: 'second' });
    await isArchived(release);
    await release.stop();

    values.keys = { existingSecret: `${name}-keys` };
    values.archive.existingSecret = `${name}-archive-key`;
    const restore = { from: 'archive', at: bucket ? at.toISOString().replace('.000', '') : '' };
    const copy = await install(t, `${name}-new`, { ...values, restore }, release.secrets);
    await copy.runJob('Job', 'restore');
    await copy.apply(values);
    await eventually(copy, 'cluster status');
    assert.equal((await request(copy, 'history', { chat })).messages.at(-1).body, bucket ? 'archived' : 'too late');
    await (copy.pod('archive-0') ?? copy.pod('single-0')).exec(['parley', 'archive', 'adopt', '--force']);
    await isArchived(copy);
  });
}

test('a cluster loses nothing, and pauses for at most 5 s', async (t) => {
  const values = { mode: 'cluster', backup, upgradeCheck };
  const release = await install(t, 'parley', values);
  const upgrade = (changes) => release.apply(Object.assign(values, changes));
  const step = (name, action) => t.test(name, (t) => underLoad(t, release, action));

  await t.test('a pod has only its own key, and the commands work', async () => {
    const files = await release.pod('router-1').exec(['find', '/data', '/etc', '-type', 'f']);
    assert.deepEqual(files.trim().split('\n').sort(), [
      '/data/cluster.conf',
      '/data/keys/router-1.key',
      '/etc/resolv.conf',
    ]);
    for (const pod of release.pods.values()) {
      for (const probe of ['startupProbe', 'livenessProbe'])
        assert.ok(await pod.passes(pod.main[probe] ?? pod.main.readinessProbe));
    }
    for (const words of ['config check /data/cluster.conf', 'doctor', 'cluster finalize'])
      await eventually(release, words);
    const operator = release.pod('operator-0');
    await operator.exec('env PARLEY_EDGE_API_KEY_FILE=/tmp/api.keys parley key make app --rights send'.split(' '));
    await operator.exec(['test', '-s', '/tmp/api.keys']);
    const url = `http://${operator.address}:${operator.owner.template.metadata.annotations['prometheus.io/port']}/metrics`;
    await until('the probe succeeds', async () => /^parley_probe_up\S+ 1$/m.test(await (await fetch(url)).text()));
  });

  await step('every pod restarts with a new address', async () => {
    const old = [...release.pods.values()];
    await upgrade({ image: { tag: 'next' } });
    for (const { name, address } of old) assert.notEqual(release.pods.get(name).address, address);
  });

  await step('the leader loses its volume, and the next store is not stopped until it is replaced', async () => {
    const lost = await leader(release);
    const next = [release.pod('store-0-2'), release.pod('store-0-1')].find((pod) => pod !== lost);
    await release.crash(lost);
    rmSync(lost.volumes.get('store'), { recursive: true });
    await sleep(PAUSE_MAX_MS);
    await until('the other stores are not ready', () => !next.ready);
    const deleted = release.delete(next).then(() => true);
    assert.equal(await within(deleted, PAUSE_MAX_MS), undefined);
    await release.create(lost.name, lost.owner);
    await deleted;
    await release.reconcile();
  });

  await step('edges scale from 2 to 5 to 1', async () => {
    const router = release.pod('router-0');
    await upgrade({ edges: { replicas: 5 } });
    assert.match(await eventually(release, 'cluster status'), /edge pool: 11 absent/);
    await until('a new edge has clients', async () =>
      /^edge-4 .* sessions [1-9]/m.test(await eventually(release, 'status')),
    );
    await upgrade({ edges: { replicas: 1 } });
    assert.match(await eventually(release, 'cluster status'), /edge pool: 15 absent/);
    assert.equal(release.pod('router-0'), router);
  });

  await step('DNS is silent while a store and then a router are away', async () => {
    const away = await leader(release);
    dns.silent = true;
    for (const pod of [away, release.pod('router-1')]) {
      await release.crash(pod);
      await sleep(2 * PAUSE_MAX_MS);
    }
    dns.silent = false;
    assert.ok(dns.dropped > 0);
    await release.reconcile();
  });

  await step('a shard is added', async () => {
    await upgrade({ edges: { replicas: 2 } });
    dns.outdated = 0;
    await upgrade({ stores: { shards: 2 } });
    assert.ok(dns.outdated > 0, 'DNS has hidden the restarted pods');
    await release.command('cluster move-slots --to 1 --count 8');
    assert.match(await eventually(release, 'cluster status'), /shard 1: .* 3 of 3 voters, 8 slots/);
  });

  await t.test('a backup is restored into a new release', (t) => backUpAndRestore(t, release, values));
});

test('the upgrade check refuses a misspelled setting, and a cluster that has lost a node', async (t) => {
  const values = { mode: 'cluster', upgradeCheck, stores: { replicas: 1 }, push: { replicas: 1 } };
  const release = await install(t, 'parley-checked', values);
  assert.match(release.checkLog, /nothing is installed yet/);
  async function refuses(changes, reason) {
    const pods = [...release.pods.values()];
    const advice = 'See "[\\w ]+" in docs/operations/kubernetes.md.*upgradeCheck.enabled=false';
    await assert.rejects(release.apply({ ...values, ...changes }), new RegExp(`${reason}.*${advice}`, 's'));
    assert.ok(pods.every((pod) => release.pods.get(pod.name) === pod));
  }
  await refuses({ settings: { store: { block_cache_mb: 64 } } }, 'block_cache_mb.*the new config or keys are invalid');
  const media = { s3_url: `http://${GATEWAY}:9/files`, s3_key_file: '/etc/parley/files/s3.kye' };
  await refuses({ settings: { media } }, 'media.s3_key_file is /etc/parley/files/s3.kye');

  const fewerEdges = { edges: { replicas: 1 }, image: { tag: 'next' } };
  await release.delete(release.pod('edge-1')); // the status does not list an edge that has drained
  await refuses(fewerEdges, 'only 1 of 2 edges are up');
  for (const name of ['store-0-0', 'router-1', 'push-0']) await release.crash(release.pod(name));
  await refuses(fewerEdges, 'these nodes are down: router-1 push-0 store-0-0');

  await release.apply({ ...values, ...fewerEdges, upgradeCheck: { enabled: false } });
  await release.apply({ ...values, edges: { replicas: 3 } });
  assert.match(release.checkLog, /all nodes are up/);
});

for (const mode of ['single', 'cluster']) {
  const values = {
    mode,
    upgradeCheck,
    keys: { existingSecret: 'keys' },
    stores: { replicas: 1 },
    push: { replicas: 1 },
  };
  const data = Object.fromEntries(
    ['hash.key', 'token.key', 'node.seed'].map((name) => [name, btoa('3'.repeat(name === 'hash.key' ? 32 : 64))]),
  );
  const secrets = [{ kind: 'Secret', metadata: { name: 'keys' }, data }];
  const installAt = (t, name, tag) => install(t, `parley-${name}-${mode}`, { ...values, image: { tag } }, secrets);

  test(`the upgrade check passes the previous release in the mode ${mode}`, async (t) => {
    const release = await installAt(t, 'previous', previousCommit());
    const { chat } = await request(release, 'send', { to: 'bob', body: 'kept', client_msg_id: 'first' });
    await release.apply(values);
    assert.match(release.checkLog, /passed: (all nodes are up|the data has level)/);
    assert.equal((await request(release, 'history', { chat })).messages.at(-1).body, 'kept');
    assert.match(await eventually(release, 'cluster finalize'), new RegExp(`at level ${numbers().level}`));
  });

  test(`the upgrade check refuses release 1.5.0 in the mode ${mode}`, async (t) => {
    const release = await installAt(t, 'older', '0395aaea');
    const pods = [...release.pods.values()];
    await assert.rejects(
      release.apply(values),
      /upgrade refused: the (data has level 15|cluster is too old).*Older releases/s,
    );
    assert.ok(pods.every((pod) => release.pods.get(pod.name) === pod));
  });
}

test('the seed is rotated under load with the documented values', async (t) => {
  for (const i of [0, 1, 2]) rmSync(claimDir(`store-parley-store-0-${i}`), { recursive: true, force: true });
  const release = await install(t, 'parley', { mode: 'cluster', push: { replicas: 1 } });
  const operatorKey = () => release.pod('operator-0').exec(['cat', '/data/keys/operator.key']);
  const old = await operatorKey();
  release.secrets.push({ kind: 'Secret', metadata: { name: 'seed-2' }, data: { 'node.seed': btoa('2'.repeat(64)) } });
  const steps = commandsOf('Rotating the keys of a Helm release').filter((line) => line.startsWith('helm upgrade'));
  await underLoad(t, release, async () => {
    for (const step of steps) {
      const keys = Object.fromEntries([...step.matchAll(/keys\.(\w+)=([\w-]+)/g)].map((match) => match.slice(1)));
      await release.apply({ mode: 'cluster', push: { replicas: 1 }, upgradeCheck, keys });
      if (step !== steps.at(-1)) await assert.rejects(release.command('doctor'), /key rotation is unfinished/);
    }
  });
  await eventually(release, 'doctor');
  assert.notEqual(await operatorKey(), old);
});
