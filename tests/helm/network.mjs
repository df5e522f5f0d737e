// The pods' network: a bridge and a DNS server. Use it only after isolate().
import { createSocket } from 'node:dgram';
import { tool } from './chart.mjs';

export const BRIDGE = 'pods';
export const GATEWAY = '10.56.0.1';
export const DOMAIN = 'default.svc.cluster.local';

let lastHost = 1;
export const newAddress = () => `10.56.0.${++lastHost}`;

export const DNS_CACHE_S = 30; // as in the CoreDNS of kubeadm

/** @typedef {(name: string) => string | undefined} Lookup */
/** @type {{ silent: boolean, dropped: number, outdated: number }} Counts the dropped queries and outdated answers. */
export const dns = { silent: false, dropped: 0, outdated: 0 };
/** @type {Lookup} */
let lookup = () => undefined;
/** @type {Map<string, { address: string | undefined, expires: number }>} */
const cache = new Map();

/**
 * Starts the DNS of a new cluster, with an empty cache.
 * @param {Lookup} records Returns the current address of a name.
 */
export function serveNames(records) {
  lookup = records;
  cache.clear();
}

/** @type {Lookup} Caches failures too, which hides a pod whose name was requested while it was being replaced. */
function cachedLookup(name) {
  const now = performance.now();
  const current = lookup(name);
  if (now >= (cache.get(name)?.expires ?? 0)) cache.set(name, { address: current, expires: now + DNS_CACHE_S * 1000 });
  const { address } = cache.get(name);
  if (address !== current) dns.outdated++;
  return address;
}

/** @param {Buffer} query */
function respond(query) {
  const labels = [];
  let end = 12;
  for (; query[end] > 0; end += query[end] + 1) labels.push(query.toString('latin1', end + 1, end + 1 + query[end]));
  const address = cachedLookup(labels.join('.'));
  const answers = address && query.readUInt16BE(end + 1) === 1 ? 1 : 0; // only type A
  const header = [query[0], query[1], 0x85, address ? 0x80 : 0x83, 0, 1, 0, answers, 0, 0, 0, 0];
  const record = answers ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, DNS_CACHE_S, 0, 4, ...address.split('.').map(Number)] : [];
  return Buffer.from([...header, ...query.subarray(12, end + 5), ...record]);
}

export async function startNetwork() {
  // Without a fixed MAC address, the bridge takes that of a pod, and changes it when the pod is removed.
  await tool(
    ['ip', '-batch', '-'],
    `link add ${BRIDGE} up address 02:00:00:00:56:01 type bridge\naddr add ${GATEWAY}/24 dev ${BRIDGE}\n`,
  );
  const socket = createSocket('udp4', (query, { port, address }) => {
    if (dns.silent) dns.dropped++;
    else socket.send(respond(query), port, address);
  });
  socket.bind(53, GATEWAY).unref();
}
