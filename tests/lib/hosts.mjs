// A cluster in which each node runs in its own network namespace, so that tests can partition the network. All
// namespaces share one bridge. Clients and operator commands run in the namespace of the test. Requires root, iproute2
// and permission to create namespaces.
//
// Call isolateHosts() first. It moves the test into a network of its own, because Chromium, which other tests run, aborts
// its requests when it sees a new interface. All namespaces and interfaces then disappear with the test's process.
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from './cluster.mjs';
import { isolate } from './isolate.mjs';

const PORT = 7700; // all stores and routers use this port, since each has its own address
const NET = '10.77.0';
const BRIDGE = 'hosts';
const PRIVATE_NAMES = 'mkdir -p /run/netns; mount -t tmpfs hosts /run/netns'; // where `ip netns` keeps its names

let isIsolated = false;

const ip = (...words) => execFileSync('ip', words, { stdio: 'pipe' });

// Returns the reason why network namespaces cannot be used on this host, or null if they can.
export function whyNoHosts() {
  const script = `${PRIVATE_NAMES}; ip netns add try; ip -n try link set lo up; ip link add ${BRIDGE} type bridge
    ip -n try route add blackhole ${NET}.1/32`;
  const words = ['--net', '--pid', '--fork', '--mount-proc', 'sh', '-ec', script];
  const { status, stderr, error } = spawnSync('unshare', words, { encoding: 'utf8' });
  return status === 0 ? null : `no network namespaces here: ${(error?.message ?? stderr).split('\n')[0]}`;
}

// Runs the calling file again in isolation, and returns null there. Returns whyNoHosts() if that is impossible.
export function isolateHosts() {
  const why = whyNoHosts();
  if (why) return why;
  isolate();
  execFileSync('sh', ['-ec', PRIVATE_NAMES]);
  isIsolated = true;
  return null;
}

// A process can have only one such cluster.
export class Hosts extends Cluster {
  static async make(options) {
    if (!isIsolated) throw new Error('call isolateHosts() before you start a cluster of hosts');
    const c = await super.make(options);
    c.cuts = new Map(); // 'from>to' -> number of cut() calls not yet undone
    c.turn = 0;
    c.createNetwork();
    c.env.edge = { EDGE_HOST: '0.0.0.0', ...c.env.edge };
    return c;
  }

  // Creates the bridge and, for each node, a namespace connected to it by a veth pair.
  createNetwork() {
    ip('link', 'add', BRIDGE, 'type', 'bridge', 'forward_delay', '0', 'stp_state', '0');
    ip('addr', 'add', `${NET}.254/24`, 'dev', BRIDGE);
    ip('link', 'set', BRIDGE, 'up');
    const file = join(this.data, 'cluster.conf');
    let conf = readFileSync(file, 'utf8');
    this.names().forEach((name, i) => {
      const veth = `veth${i}`;
      const node = this.nodes[name];
      node.address = `${NET}.${i + 1}`;
      ip('netns', 'add', name);
      ip('link', 'add', veth, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name);
      ip('link', 'set', veth, 'master', BRIDGE, 'up');
      ip('-n', name, 'addr', 'add', `${node.address}/24`, 'dev', 'eth0');
      ip('-n', name, 'link', 'set', 'lo', 'up');
      ip('-n', name, 'link', 'set', 'eth0', 'up');
      this.wrap[name] = ['ip', 'netns', 'exec', name];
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
    if (before + Math.max(by, 0) === 1) ip('-n', from, 'route', verb, 'blackhole', `${this.nodes[to].address}/32`);
  }
}
