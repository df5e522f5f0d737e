// A cluster in which each node runs in its own network namespace, so that tests can partition the network. All
// namespaces share one bridge. Clients and operator commands run in the namespace of the test. Requires root, iproute2
// and permission to create namespaces.
//
// Resource names contain the PID of the test: p.PID.NODE, pbPID and pvPIDxN. They are removed when the process exits.
// Leftovers of a killed test are removed at the next start.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from './cluster.mjs';

const PORT = 7700; // all stores and routers use this port, since each has its own address
const HERE = 254; // last octet of the test's own address

const pid = process.pid;
const namespace = (node) => `p.${pid}.${node}`;
const bridge = `pb${pid}`;

function ip(...words) {
  return execFileSync('ip', words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
}

function tryIp(...words) {
  // Ignores errors, for removing resources that may no longer exist.
  try {
    return ip(...words);
  } catch {
    return '';
  }
}

function alive(number) {
  try {
    return readFileSync(`/proc/${number}/cmdline`, 'utf8').includes('node');
  } catch {
    return false;
  }
}

function namespaces() {
  return tryIp('netns', 'list')
    .split('\n')
    .map((line) => line.split(' ')[0])
    .filter((name) => /^p\.\d+\./.test(name));
}

function bridges() {
  return [...tryIp('-o', 'link', 'show', 'type', 'bridge').matchAll(/^\d+: (pb\d+):/gm)].map((match) => match[1]);
}

// Removes the namespaces and bridges of each PID for which matchesPid() is true. Deleting a namespace also deletes its
// veth pair.
function removeNetworks(matchesPid) {
  for (const name of namespaces().filter((each) => matchesPid(Number(each.split('.')[1])))) {
    for (const left of tryIp('netns', 'pids', name).split('\n').filter(Boolean)) {
      try {
        process.kill(Number(left), 'SIGKILL');
      } catch {
        // The process has already exited.
      }
    }
    tryIp('netns', 'del', name);
  }
  for (const name of bridges().filter((each) => matchesPid(Number(each.slice(2))))) tryIp('link', 'del', name);
}

// Returns the reason why network namespaces cannot be used on this host, or null if they can.
export function whyNoHosts() {
  const name = namespace('try');
  try {
    ip('netns', 'add', name);
    ip('netns', 'exec', name, 'true');
    ip('-n', name, 'link', 'set', 'lo', 'up');
    ip('-n', name, 'route', 'add', 'blackhole', '10.77.255.255/32');
    ip('link', 'add', bridge, 'type', 'bridge');
    return null;
  } catch (error) {
    return `no network namespaces here: ${
      String(error.stderr || error.message)
        .trim()
        .split('\n')[0]
    }`;
  } finally {
    tryIp('netns', 'del', name);
    tryIp('link', 'del', bridge);
  }
}

export class Hosts extends Cluster {
  static async make(options) {
    removeNetworks((number) => !alive(number));
    const c = await super.make(options);
    c.cuts = new Map(); // 'from>to' -> number of cut() calls not yet undone
    c.turn = 0;
    process.on('exit', () => c.removeNetwork());
    c.createNetwork();
    c.env.edge = { EDGE_HOST: '0.0.0.0', ...c.env.edge };
    return c;
  }

  // Creates the bridge and, for each node, a namespace connected to it by a veth pair.
  createNetwork() {
    const taken = ip('-4', '-o', 'addr');
    let net;
    do net = `10.77.${1 + Math.floor(Math.random() * 250)}`;
    while (taken.includes(`${net}.`));
    ip('link', 'add', bridge, 'type', 'bridge', 'forward_delay', '0', 'stp_state', '0');
    ip('addr', 'add', `${net}.${HERE}/24`, 'dev', bridge);
    ip('link', 'set', bridge, 'up');
    const file = join(this.data, 'cluster.conf');
    let conf = readFileSync(file, 'utf8');
    this.names().forEach((name, i) => {
      const [ns, veth] = [namespace(name), `pv${pid}x${i}`];
      const node = this.nodes[name];
      node.address = `${net}.${i + 1}`;
      ip('netns', 'add', ns);
      ip('link', 'add', veth, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', ns);
      ip('link', 'set', veth, 'master', bridge, 'up');
      ip('-n', ns, 'addr', 'add', `${node.address}/24`, 'dev', 'eth0');
      ip('-n', ns, 'link', 'set', 'lo', 'up');
      ip('-n', ns, 'link', 'set', 'eth0', 'up');
      this.wrap[name] = ['ip', 'netns', 'exec', ns];
      conf = conf.replace(
        new RegExp(`(\\n    ${name}\\n(?:        .*\\n)*?        endpoint = )"[^"]*"`),
        `$1"tcp://${node.address}:${PORT}"`,
      );
    });
    writeFileSync(file, conf);
  }

  // Returns the edges round-robin, like a load balancer without health checks.
  address() {
    const edges = this.names('edge');
    return { host: this.nodes[edges[this.turn++ % edges.length]].address, port: this.port };
  }

  // Drops all packets from the node `from` to the node `to`. The other direction stays open. Cuts are counted, so each
  // call must be undone separately.
  cut(from, to) {
    this.route(from, to, 1, 'add');
  }

  mend(from, to) {
    this.route(from, to, -1, 'del');
  }

  route(from, to, by, verb) {
    const key = `${from}>${to}`;
    const before = this.cuts.get(key) ?? 0;
    this.cuts.set(key, before + by);
    if (before + Math.max(by, 0) === 1)
      ip('-n', namespace(from), 'route', verb, 'blackhole', `${this.nodes[to].address}/32`);
  }

  removeNetwork() {
    removeNetworks((number) => number === pid);
  }

  async stop(options) {
    try {
      await super.stop(options);
    } finally {
      this.removeNetwork();
    }
  }
}
