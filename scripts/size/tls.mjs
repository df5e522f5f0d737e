// Measures what TLS adds to the costs of an edge. Each trial runs with and without TLS at the same time, so that changes
// in the host's speed affect both alike.
import { connectedBy, rounded, runTrial } from './cluster.mjs';

const SHAPE = { edges: 1, routers: 1, shards: 1, replicas: 1 };
const IDLE = { users: 3000, rate: 0, seconds: 8, heartbeatMs: 2000, idle: true };
const BUSY = { users: 2000, rate: 600, seconds: 14, network: true };
const SETUP_S = 4;

/** @type {(trial: {users: number, rate: number, seconds: number}) => Promise<any[]>} Resolves with [TLS, plain]. */
function runBoth(trial) {
  const startAt = connectedBy(trial.users, true) + SETUP_S;
  return Promise.all([true, false].map((tls) => runTrial({ ...SHAPE, ...trial, tls, startAt })));
}

/**
 * Returns the `tls` part of a costs file.
 * @param {number} scale Multiplies the message rate.
 */
export async function measureTls(scale) {
  const rate = Math.ceil(BUSY.rate * scale);
  const idle = await runBoth(IDLE);
  const [tls, plain] = (await runBoth({ ...BUSY, rate })).map(({ usage }) => usage.edge);
  const [cores, memory] = ['cores', 'memory'].map((key) =>
    idle.map(({ usage, empty }) => usage.edge[key] - empty.edge[key]),
  );
  return {
    tls: {
      message_cpu_factor: rounded(tls.cores / plain.cores),
      socket_cpu_factor: rounded(cores[0] / cores[1]),
      socket_bytes: rounded((memory[0] - memory[1]) / IDLE.users),
      network_bytes: rounded((tls.network - plain.network) / rate),
    },
  };
}
