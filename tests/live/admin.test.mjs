// Tests the admin port with curl: metrics and health checks of each node while it starts, runs, loses its peers and
// drains.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, freePort, parley, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

let cluster;
const adminUrls = {}; // node -> http://127.0.0.1:PORT

function curl(url, ...options) {
  const { status, stdout } = spawnSync('curl', ['-s', '-m', '10', '-w', '\n%{http_code}', ...options, url], {
    encoding: 'utf8',
  });
  const cut = stdout.lastIndexOf('\n');
  return { exit: status, code: Number(stdout.slice(cut + 1)), body: stdout.slice(0, cut) };
}

// Checks that each metric has one TYPE line and that its samples are contiguous.
function checkPage(text, nodes) {
  const names = [...text.matchAll(/^# TYPE (\S+)/gm)].map((m) => m[1]);
  assert.equal(new Set(names).size, names.length);
  let last = '';
  const seen = new Set();
  for (const line of text.split('\n').filter((l) => l && !l.startsWith('#'))) {
    const name = line.split('{')[0];
    assert.ok(name === last || !seen.has(name), `not contiguous: ${line}`);
    seen.add(name);
    last = name;
  }
  assert.deepEqual(new Set([...text.matchAll(/node="([^"]+)"/g)].map((m) => m[1])), new Set(nodes));
}

const ready = (node) =>
  until(
    `${node} is ready`,
    () => curl(`${adminUrls[node]}/health/ready`).code === 200,
    60000,
    () => cluster.tails(),
  );

before(async () => {
  cluster = await Cluster.make({ edges: 2, routers: 1 });
  const file = join(cluster.data, 'cluster.conf');
  const first = await freePort(4);
  let port = first;
  const text = readFileSync(file, 'utf8').replace(
    /^ {4}(\S+)\n( {8}role = (?:edge|router|store)\n)/gm,
    (_, name, role) => {
      adminUrls[name] = `http://127.0.0.1:${port === first ? port : port + 1000}`;
      const at = port === first ? `"127.0.0.1:${port}"` : port + 1000;
      port++;
      return `    ${name}\n${role}        admin = ${at}\n`;
    },
  );
  writeFileSync(file, text);
});

after(async () => cluster?.stop({ quiet: true }));

test('each node has its own admin port, although edges share the public port', async () => {
  assert.deepEqual(Object.keys(adminUrls).sort(), ['edge1', 'edge2', 'router1', 'store1']);
  cluster.start('edge1');
  await until(
    'the admin port is open',
    () => curl(`${adminUrls.edge1}/health/live`).code === 200,
    60000,
    () => cluster.tails(),
  );
  await until('the edge listens', () => curl(`http://127.0.0.1:${cluster.port}/healthz`).code !== 0);
  const alone = curl(`${adminUrls.edge1}/health/ready`);
  assert.equal(alone.code, 503);
  assert.match(alone.body, /^edge1: no router of the ring is up$/m);
  assert.equal(curl(`http://127.0.0.1:${cluster.port}/healthz`).code, 503);

  cluster.start('router1');
  await until(
    'the router reports that it has not joined the ring',
    () => curl(`${adminUrls.router1}/health/ready`).body === 'router1: not in the ring\n',
  );
  for (const node of ['store1', 'edge2']) cluster.start(node);
  for (const node of Object.keys(adminUrls)) {
    await ready(node);
    const { code, body } = curl(`${adminUrls[node]}/metrics`);
    assert.equal(code, 200);
    checkPage(body, [node]);
    assert.match(body, new RegExp(`^parley_ready{node="${node}"} 1$`, 'm'));
    assert.match(body, new RegExp(`^parley_draining{node="${node}"} 0$`, 'm'));
    assert.match(body, /^parley_uptime_seconds/m);
    assert.match(body, new RegExp(`^parley_loop_busy_seconds_total{node="${node}"} \\d+\\.\\d{3}$`, 'm'));
  }
  assert.equal(curl(`http://127.0.0.1:${cluster.port}/healthz`).code, 200);
  assert.equal(curl(`${adminUrls.store1}/`).code, 404);
  assert.equal(curl(`${adminUrls.store1}/metrics`, '-d', 'x').code, 405);
});

test('cluster status lists the admin ports', () => {
  const { stdout } = spawnSync(parley, ['cluster', 'status', '--data', cluster.data], { encoding: 'utf8' });
  for (const adminUrl of Object.values(adminUrls)) assert.ok(stdout.includes(adminUrl.slice(7)), stdout);
});

test('/metrics on the public port redirects other OS users to the admin port', {
  skip: process.getuid() !== 0 && 'only root can run a command as another user',
}, () => {
  const url = `http://127.0.0.1:${cluster.port}/metrics`;
  assert.equal(curl(url).code, 200);
  const other = (...options) => {
    const words = ['-s', '-m', '10', '-w', '\n%{http_code} %{redirect_url}', ...options, url];
    return spawnSync('curl', words, { encoding: 'utf8', uid: 65534, cwd: '/' }).stdout;
  };
  assert.match(other(), new RegExp(`\n307 (${adminUrls.edge1}|${adminUrls.edge2})/metrics$`));
  assert.match(other('-L'), /^parley_edge_sockets\{.*\n200 $/ms);
  assert.match(other('-H', 'X-Forwarded-For: 10.1.2.3'), /\n404 $/);
});

test('an edge without admin opens no admin port, and admin = 0 opens a random one', async () => {
  const server = await startServer({ settings: { EDGE_AUTO_ADMIN_PORT: 'on' } });
  try {
    await server.logged('event=edge_started');
    assert.doesNotMatch(server.log, /event=admin_/);
    const conf = join(server.data, 'cluster.conf');
    writeFileSync(conf, readFileSync(conf, 'utf8').replace('role = edge\n', '$&        admin = 0\n'));
    await server.restart();
    await server.logged('event=edge_started');
    const [, url] = /event=admin_\w+ .*?(http:\S+)/.exec(server.log);
    assert.match(curl(`${url}/metrics`).body, /^parley_edge_sockets\{/m);
    if (process.getuid() === 0) {
      const other = spawnSync('curl', ['-sL', `${server.url}/metrics`], { encoding: 'utf8', uid: 65534, cwd: '/' });
      assert.match(other.stdout, /^parley_edge_sockets\{/m);
    }
  } finally {
    await server.stop();
  }
});

test('a stalled node fails the liveness check, and an edge without a router fails the readiness check', async () => {
  cluster.signal('store1', 'SIGSTOP');
  await until('the liveness check times out', () => curl(`${adminUrls.store1}/health/live`, '-m', '1').exit !== 0);
  cluster.signal('store1', 'SIGCONT');
  await ready('store1');

  await cluster.term('router1');
  for (const edge of cluster.names('edge'))
    await until(`${edge} has no router`, () => curl(`${adminUrls[edge]}/health/ready`).code === 503);
  assert.equal(curl(`http://127.0.0.1:${cluster.port}/healthz`).code, 503);
});

test('parley serve has one admin port for all its nodes', async () => {
  const port = await freePort(1);
  const server = await startServer({ port, args: ['--admin', port + 1000] });
  try {
    const adminUrl = `http://127.0.0.1:${port + 1000}`;
    await until('the server is ready', () => curl(`${adminUrl}/health/ready`).code === 200);
    assert.equal(curl(`${adminUrl}/health/ready`).body.split('\n').length, 5);
    const { body } = curl(`${adminUrl}/metrics`);
    checkPage(body, ['edge1', 'router1', 'push1', 'store1']);
    assert.equal(body.match(/^parley_loop_busy_seconds_total{/gm).length, 4);
    server.child.kill('SIGTERM');
    await until('the admin port is closed', () => curl(`${adminUrl}/health/live`).exit === 7);
    await until('the server has exited', () => !server.running);
  } finally {
    await server.kill();
  }
});
