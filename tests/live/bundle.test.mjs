// Tests `parley init --hosts`, `parley bundle` and `parley install --root`. No node runs; see long/three_hosts.test.mjs.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parley, tempDir } from '../lib/cluster.mjs';
import { enabledUnits, systemRoot, whyNoInstall } from '../lib/system_root.mjs';

const skip = whyNoInstall();
const command = (...words) => spawnSync(parley, words, { encoding: 'utf8' });
const read = (...path) => readFileSync(join(...path), 'utf8');

function succeeds(...words) {
  const { status, stdout, stderr } = command(...words);
  assert.equal(status, 0, stderr);
  return stdout + stderr;
}

function fails(pattern, ...words) {
  const { status, stderr } = command(...words);
  assert.notEqual(status, 0);
  assert.match(stderr, pattern);
}

function init(hosts, ...words) {
  const data = tempDir('bundle');
  return { data, out: succeeds('init', '--data', data, '--hosts', hosts, ...words) };
}

const files = (dir) =>
  readdirSync(dir, { withFileTypes: true })
    .flatMap((one) => (one.isDirectory() ? files(join(dir, one.name)).map((name) => `${one.name}/${name}`) : one.name))
    .sort();
const nodesOf = (data, host) =>
  files(join(data, 'hosts', host, 'keys'))
    .join(' ')
    .replaceAll('.key', '');

// Adds a webhook, a moderation webhook, and a certificate file that both edges and push nodes read.
function addSecrets(data) {
  mkdirSync(join(data, 'secrets'));
  for (const name of ['secrets/events.key', 'before.key', 'ca.pem']) writeFileSync(join(data, name), name);
  appendFileSync(
    join(data, 'cluster.conf'),
    `push\n    ca_file = ca.pem\n    web_key_file = /etc/elsewhere.key
hook\n    events\n        url = "https://app.example/events"\n        secret_file = secrets/events.key\n        undelivered = 300
    before\n        url = "https://app.example/before"\n        secret_file = before.key\n        before_default = allow\n`,
  );
}

test('each of three hosts gets a replica in its own zone, and only its own keys', () => {
  const { data, out } = init('10.0.0.1,[2001:db8::2],c.example');
  assert.deepEqual(
    ['10.0.0.1', '2001:db8::2', 'c.example'].map((host) => nodesOf(data, host)),
    ['edge1 push1 router1 store1', 'edge2 push2 router2 store2', 'edge3 router3 store3'],
  );
  const conf = join(data, 'hosts/c.example/cluster.conf');
  assert.equal(read(conf), read(data, 'cluster.conf'));
  succeeds('config', 'check', conf);
  assert.deepEqual(succeeds('config', 'nodes', conf).split('\n').slice(0, 3), [
    'store1 store tcp://10.0.0.1:9080 0',
    'store2 store tcp://[2001:db8::2]:9081 0',
    'store3 store tcp://c.example:9082 0',
  ]);
  assert.deepEqual(read(conf).match(/(?<=shard = 0\s+zone = )\w+/g), ['zone1', 'zone2', 'zone3']);
  assert.match(read(conf), /host = "::"/);
  assert.equal(out.match(/parley install/g).length, 3);
  for (const name of files(data)) assert.equal(statSync(join(data, name)).mode & 0o077, 0, name);
});

test('the printed install line deletes its copy of the bundle and reports the result', () => {
  const line = init('a').out.match(/tar -C .*/)[0];
  for (const code of [3, 0]) {
    const cwd = tempDir('bundle');
    const standIns = `ssh() { sh -c 'parley() { test -f "$2/cluster.conf" && return ${code}; }; '"$2"; }`;
    assert.equal(spawnSync('sh', ['-c', `${standIns}; ${line}`], { cwd }).status, code);
    assert.deepEqual(readdirSync(cwd), []);
  }
});

test('replicas spread over named zones, and fewer than three hosts get one copy', () => {
  const { data } = init('a1@a,a2@a,b1@b,b2@b,c1@c,c2@c');
  const stores = ['a1', 'b1', 'c1', 'a2', 'b2', 'c2'].map((host) =>
    nodesOf(data, host)
      .match(/store\d/g)
      .join(),
  );
  assert.deepEqual(stores, ['store1', 'store2', 'store3', 'store4', 'store5', 'store6']);
  assert.deepEqual(
    read(data, 'cluster.conf')
      .match(/\d\s+zone = \w+/g)
      .join('')
      .replace(/\s+zone = /g, ''),
    '0a0b0c1a1b1c',
  );
  assert.match(nodesOf(data, 'b1'), /push2/);
  assert.match(init('a,b').out, /hosts\/b: router2 push2 edge2\n.*The data has one copy/s);
});

test('--regions writes a layout that survives the loss of each region', () => {
  for (const [hosts, replicas, homes, stores] of [
    ['a1@a,b1@b,c1@c', '3', 'a b c', 'abc'],
    ['a1@a,a2@a,a3@a,b1@b,c1@c,d1@d', '3', 'a b c', 'abc'],
    ['c1@c,c2@c,a1@a,b1@b,b2@b', '5', 'c a b', 'cabcb'],
  ]) {
    const { data } = init(hosts, '--regions', '--replicas', replicas, '--shards', '2');
    const conf = read(data, 'cluster.conf');
    assert.match(conf, new RegExp(`^    home_regions = "${homes}"$`, 'm'));
    assert.equal(conf.match(/(?<=shard = \d\s+zone = \w\s+region = )\w/g)?.join(''), stores + stores);
    assert.doesNotMatch(succeeds('config', 'check', join(data, 'cluster.conf')), /warning.*region/);
  }
  assert.doesNotMatch(read(init('a1@a,b1@b,c1@c').data, 'cluster.conf'), /region/);
});

test('with home regions, a new node needs a region', () => {
  const { data } = init('a1@a,b1@b,c1@c', '--regions');
  const add = ['cluster', 'add-router', 'router4', '--endpoint', 'tcp://a2:7101', '--zone', 'a', '--data', data];
  fails(/requires --region NAME/, ...add);
  fails(/invalid region 'East'/, ...add, '--region', 'East');
  succeeds(...add, '--region', 'a');
  assert.match(read(data, 'cluster.conf'), /^    router4\n(        .*\n)*        region = a$/m);
  succeeds('config', 'check', join(data, 'cluster.conf'));
});

test('an unusable host list is rejected before anything is written', () => {
  const data = join(tempDir('bundle'), 'data');
  for (const [pattern, ...words] of [
    [/'' is not an IP address/, 'a,,b'],
    [/'a:22' is not an IP address/, 'a:22'],
    [/'..\/a' is not an IP address/, '../a'],
    [/'10.0.0.256' is not an IP address/, '10.0.0.256'],
    [/lists A twice/, 'a,b,A'],
    [/more than 64 hosts/, Array.from({ length: 65 }, (_, i) => `h${i}`).join()],
    [/invalid zone 'East'/, 'a@East'],
    [/for every host or for none/, 'a@x,b,c'],
    [/at least 3 zones, but --hosts has 2/, 'a@x,b@x,c@y'],
    [/a would hold two replicas of shard 0/, 'a,b,c', '--replicas', '5'],
    [/each host as ADDRESS@REGION/, 'a,b,c', '--regions'],
    [/at least 3 regions, but --hosts has 2/, 'a@x,b@x,c@y', '--regions'],
    [/needs 3 or 5 replicas/, 'a@x,b@y,c@z', '--regions', '--replicas', '1'],
    [/at most 2 of them in one region/, 'a@x,b@x,c@x,d@y,e@z', '--regions', '--replicas', '5'],
    [/each of the 3 home regions needs a router/, 'a@x,b@y,c@z', '--regions', '--routers', '2'],
    [/--edges is 1/, 'a@x,b@y,c@z', '--regions', '--edges', '1'],
    [/--media must be the absolute path/, 'a,b,c', '--media', 'media'],
    [/without spaces/, 'a,b,c', '--media', '/mnt/my files'],
  ])
    fails(pattern, 'init', '--data', data, '--hosts', ...words);
  assert.ok(!existsSync(data));
});

test('bundle gives each host the files that its nodes read, and reports what is missing', () => {
  const { data } = init('a,b,c', '--edges', '2');
  const others = (host) => files(join(data, 'hosts', host)).filter((name) => !name.startsWith('keys/'));
  addSecrets(data);
  writeFileSync(join(data, 'token.previous.key'), 'old');
  succeeds('bundle', '--data', data);
  assert.deepEqual(others('a'), [
    'before.key',
    'ca.pem',
    'cluster.conf',
    'secrets/events.key',
    'token.key',
    'token.previous.key',
  ]);
  assert.deepEqual(others('c'), ['cluster.conf']);
  assert.equal(read(data, 'hosts/c/cluster.conf'), read(data, 'cluster.conf'));

  rmSync(join(data, 'token.previous.key'));
  succeeds('cluster', 'add-edge', 'edge4', '--data', data);
  fails(/node edge4 is in 0 bundles/, 'bundle', '--data', data);
  cpSync(join(data, 'keys/edge4.key'), join(data, 'hosts/d/keys/edge4.key'));
  assert.match(succeeds('bundle', '--data', data), /hosts\/d: edge4\n/);
  assert.deepEqual(others('d'), ['before.key', 'ca.pem', 'cluster.conf', 'token.key']);
  assert.ok(!others('a').includes('token.previous.key'));

  cpSync(join(data, 'keys/store1.key'), join(data, 'hosts/d/keys/store1.key'));
  fails(/node store1 is in 2 bundles/, 'bundle', '--data', data);
  rmSync(join(data, 'before.key'));
  fails(/cannot copy \S+before.key .*No such file/, 'bundle', '--data', data);
});

function addArchive(data, ...settings) {
  for (const name of ['backup.key', 'bucket.key']) writeFileSync(join(data, name), name);
  appendFileSync(join(data, 'cluster.conf'), `backup\n    key_file = backup.key\n    ${settings.join('\n    ')}\n`);
}

test('only the bundle of the chosen host has the archiver and its keys', () => {
  const { data } = init('a,b,c');
  const bundle = (...words) => succeeds('bundle', '--data', data, ...words);
  const secret = () => files(join(data, 'hosts')).filter((name) => /archiver|backup|bucket|operator/.test(name));
  const expected = (host) =>
    'backup.key before.key bucket.key ca.pem cluster.conf keys/operator.key secrets/events.key token.key'
      .split(' ')
      .map((name) => `${host}/archiver/${name}`);
  fails(/has no archive/, 'bundle', '--data', data, '--archiver', 'a');
  addSecrets(data);
  const before = read(data, 'cluster.conf');
  addArchive(data, 's3_url = https://b.example', 's3_key_file = bucket.key');
  assert.match(bundle(), /warning: no bundle has the archiver/);
  assert.deepEqual(secret(), []);

  assert.match(bundle('--archiver', 'a'), /hosts\/a: .* edge1 archiver\n/);
  for (const host of ['d', '..', 'a/keys'])
    fails(/not the name of a directory/, 'bundle', '--data', data, '--archiver', host);
  writeFileSync(join(data, 'token.key'), 'rotated');
  assert.doesNotMatch(bundle(), /warning/);
  assert.deepEqual(secret(), expected('a'));
  assert.equal(read(data, 'hosts/a/archiver/token.key'), 'rotated');

  mkdirSync(join(data, 'hosts/c/archiver'));
  fails(/is a second archiver/, 'bundle', '--data', data);
  bundle('--archiver', 'c');
  assert.deepEqual(secret(), expected('c'));
  writeFileSync(join(data, 'cluster.conf'), before);
  bundle();
  assert.deepEqual(secret(), []);
});

test('a key beside the config reaches the bundle after `parley archive init`', () => {
  const { data } = init('a');
  succeeds('archive', 'init', '--data', data, '--to', tempDir('archive'), '--key', join(data, 'own.key'));
  succeeds('bundle', '--data', data, '--archiver', 'a');
  assert.equal(read(data, 'hosts/a/archiver/own.key'), read(data, 'own.key'));
});

test('install runs the archiver as its own user, beside nodes or alone', { skip }, () => {
  const { data } = init('a,b,c', '--media', '/mnt/media');
  addArchive(data, 'dir = /mnt/archive');
  mkdirSync(join(data, 'hosts/vault'));
  const install = (host, root = systemRoot()) => ({
    root,
    out: succeeds('install', join(data, 'hosts', host), '--root', root),
  });
  succeeds('bundle', '--data', data, '--archiver', 'c');
  const { root } = install('c');
  assert.ok(enabledUnits(root).includes('parley-archive.service'));
  const uid = Number(/^parley-archive:x:(\d+)/m.exec(read(root, 'etc/passwd'))[1]);
  for (const name of ['backup.key', 'keys/operator.key', 'token.key']) {
    const file = statSync(join(root, 'etc/parley/archiver', name));
    assert.deepEqual([file.uid, file.mode & 0o777], [uid, 0o600]);
  }
  assert.equal(statSync(join(root, 'mnt/archive')).uid, uid);
  const dropIns = join(root, 'etc/systemd/system/parley-archive.service.d');
  assert.match(read(dropIns, 'data.conf'), /^ReadWritePaths=\/mnt\/archive$/m);
  assert.match(read(dropIns, 'read.conf'), /^AmbientCapabilities=CAP_DAC_READ_SEARCH$/m);
  assert.deepEqual(
    files(install('a').root).filter((name) => /archiver|backup|service.d\/read/.test(name)),
    [],
  );

  succeeds('bundle', '--data', data, '--archiver', 'vault');
  assert.deepEqual(enabledUnits(install('vault').root), ['parley-archive.service']);
  assert.match(install('c', root).out, /the bundle has no archiver; run `systemctl disable/);
  rmSync(join(data, 'hosts/vault/archiver/backup.key'));
  fails(/the bundle lacks \S+backup.key/, 'install', join(data, 'hosts/vault'), '--root', root);
  writeFileSync(join(data, 'cluster.conf'), read(data, 'cluster.conf').replace('/mnt/archive', 'archive'));
  succeeds('bundle', '--data', data);
  fails(/backup.dir must be an absolute path/, 'install', join(data, 'hosts/vault'), '--root', root);
});

test('install lets the stores write to cold.dir, or read the key of the bucket', { skip }, () => {
  const install = (hosts, settings) => {
    const { data } = init(hosts);
    const root = systemRoot();
    writeFileSync(join(data, 'cold.key'), 'id\nsecret\n');
    appendFileSync(join(data, 'cluster.conf'), `cold\n    ${settings.join('\n    ')}\n`);
    succeeds('bundle', '--data', data);
    succeeds('install', join(data, 'hosts/a'), '--root', root);
    return root;
  };
  const dropIn = 'etc/systemd/system/parley-store@.service.d/cold.conf';
  assert.match(read(install('a', ['dir = /mnt/cold']), dropIn), /^ReadWritePaths=\/mnt\/cold$/m);
  const etc = join(install('a,b,c', ['s3_url = https://b.example', 's3_key_file = cold.key']), 'etc/parley');
  assert.equal(statSync(join(etc, 'cold.key')).uid, statSync(join(etc, 'keys/store1.key')).uid);
});

test('install gives each file to the role that reads it, enables the units, and is safe to repeat', { skip }, () => {
  const { data } = init('a,b,c', '--media', '/mnt/media');
  addSecrets(data);
  succeeds('bundle', '--data', data);
  const root = systemRoot();
  const install = () => succeeds('install', join(data, 'hosts/a'), '--root', root);
  install();
  writeFileSync(join(root, 'etc/parley/api.keys'), '');
  assert.match(install(), /api.keys is not in the bundle and stays in use/);
  rmSync(join(root, 'etc/parley/api.keys'));

  const name = (table, id) => new RegExp(`^([^:]+):x:${id}:`, 'm').exec(read(root, 'etc', table))?.[1] ?? 'root';
  const owner = (...path) => {
    const { uid, gid, mode } = statSync(join(root, ...path));
    return `${name('passwd', uid)}:${name('group', gid)} ${(mode & 0o777).toString(8)}`;
  };
  assert.deepEqual(
    Object.fromEntries(files(join(root, 'etc/parley')).map((file) => [file, owner('etc/parley', file)])),
    {
      'before.key': 'parley-edge:parley 600',
      'ca.pem': 'root:parley 640',
      'cluster.conf': 'root:parley 640',
      'keys/edge1.key': 'parley-edge:parley 600',
      'keys/push1.key': 'parley-push:parley 600',
      'keys/router1.key': 'parley-router:parley 600',
      'keys/store1.key': 'parley:parley 600',
      'secrets/events.key': 'parley-push:parley 600',
      'token.key': 'parley-edge:parley 600',
    },
  );
  assert.equal(owner('mnt/media'), 'parley-edge:parley 700');
  assert.match(read(root, 'etc/systemd/system/parley-edge@.service.d/data.conf'), /^ReadWritePaths=\/mnt\/media$/m);
  assert.deepEqual(
    enabledUnits(root),
    ['edge', 'push', 'router', 'store'].map((role) => `parley-${role}@${role}1.service`),
  );

  fails(/belongs to another cluster/, 'install', join(init('a').data, 'hosts/a'), '--root', root);
  assert.equal(read(root, 'etc/parley/cluster.conf'), read(data, 'cluster.conf'));
});

test('install rejects an incomplete bundle, the operator directory and an unusable media directory', { skip }, () => {
  const root = systemRoot();
  const install = (pattern, dir) => fails(pattern, 'install', dir, '--root', root);
  install(/cluster.conf/, root);
  const { data } = init('a');
  install(/has the operator key/, data);
  rmSync(join(data, 'hosts/a/token.key'));
  install(/the bundle lacks \S+token.key/, join(data, 'hosts/a'));
  install(/outside \/var\/lib\/parley/, join(init('a', '--media', '/var/lib/parley/media').data, 'hosts/a'));
  install(/must belong to the user parley-edge/, join(init('a', '--media', '/etc').data, 'hosts/a'));
  assert.ok(!existsSync(join(root, 'etc/parley')));
});
