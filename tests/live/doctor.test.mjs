// Tests `parley doctor` against real nodes. edge2 simulates a second host with its own files.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, parley, until } from '../lib/cluster.mjs';

let cluster;
const at = (name) => join(cluster.data, name);
const command = (...words) => spawnSync(parley, [...words, '--data', cluster.data], { encoding: 'utf8' });
const green = () => until('the cluster is green', () => command('cluster', 'status').status === 0);

before(async () => {
  cluster = await Cluster.make({ edges: 2, routers: 2, push: 1 });
  cluster.env.edge = { MEDIA_DIR: at('media') };
  for (const name of cluster.names()) cluster.start(name);
  await green();
});

after(() => cluster?.stop());

test('a healthy cluster has no problems', () => {
  const { status, stdout } = command('doctor');
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^0 problems, /);
  assert.match(stdout, /^ok +media +all edges write to the same media.dir$/m);
  assert.match(stdout, /^\w+ +fsync +.*store1.* \d+\.\d ms/m);
  assert.match(stdout, /^ok +clocks /m);
});

test('status prints its verdict first, and the version and commit of each node', () => {
  const [, version, commit] = /^parley (\S+)(?: \(commit (\w+)\))?$/m.exec(execFileSync(parley, ['version']));
  const build = commit ? `${version}+${commit}` : version;
  const lines = command('cluster', 'status').stdout.split('\n');
  assert.match(lines[0], /^green: .*Not checked: settings, keys and media/);
  assert.equal(lines.find((line) => line.startsWith('edge1')).split(/ +/)[4], build);
  assert.equal(JSON.parse(command('cluster', 'status', '--json').stdout).nodes[0].commit, commit ?? '');
  assert.ok(command('status').stdout.includes(` version ${build}\n`));
});

test('doctor finds the mistakes of one host, although the status is green', async () => {
  await cluster.term('edge2');
  const key = 'ab'.repeat(32);
  writeFileSync(at('other.key'), key, { mode: 0o600 });
  // the copy has the same media signing key, so comparing keys cannot show that the edges use different directories
  cpSync(at('media'), at('copy'), { recursive: true });
  const subject = ['-subj', '/CN=localhost', '-keyout', at('tls.key'), '-out', at('tls.crt')];
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ed25519', '-nodes', '-days', '3', ...subject], {
    stdio: 'ignore',
  });
  cluster.wrap.edge2 = ['prlimit', '--nofile=1000'];
  cluster.start('edge2', {
    env: {
      EDGE_TOKEN_KEY_FILE: at('other.key'),
      EDGE_API_KEY_FILE: at('other.keys'),
      EDGE_TLS_CERT: at('tls.crt'),
      EDGE_TLS_KEY: at('tls.key'),
      CLUSTER_USERS: 'known',
      MEDIA_DIR: at('copy'),
    },
  });
  await green();
  mkdirSync(at('other.keys')); // unreadable even for root

  const { status, stdout } = command('doctor', '--json');
  const found = JSON.parse(stdout)
    .findings.map(({ severity, check, text }) => `${severity} ${check}: ${text}`)
    .join('\n');
  assert.equal(status, 1);
  assert.match(found, /^problem keys: edge.token_key_file differs: '\w{8}' on edge\d; '\w{8}' on edge\d/m);
  assert.match(found, /^problem settings: cluster.users differs: 'any' on .*; 'known' on edge2\./m);
  assert.match(found, /^problem media: edge1 does not see the files that edge2 wrote/m);
  assert.match(found, /^problem keys: edge2 cannot use edge.api_key_file: .*other.keys: Is a directory/m);
  assert.match(found, /^warning file limits: edge2 accepts only \d+ clients/m);
  assert.match(found, /^warning certificates: the certificate of edge2 expires in 3.0 days/m);
  for (const secret of [key, readFileSync(at('token.key'), 'utf8')]) assert.ok(!stdout.includes(secret.slice(0, 8)));
});

test('doctor reports key files that changed without taking effect, and nodes that are down', async () => {
  rmdirSync(at('other.keys'));
  writeFileSync(at('other.keys'), 'nonsense\n');
  cpSync(at('token.key'), at('other.key'));
  await cluster.kill('push1');
  const { stdout } = command('doctor');
  assert.match(stdout, /^problem +keys +edge2 cannot use edge.api_key_file: .*: line 1 is invalid$/m);
  assert.match(stdout, /^problem +keys +edge2 uses the token key .* Reload the edge\.$/m);
  assert.match(stdout, /^problem +cluster +push1 is down$/m);
});
