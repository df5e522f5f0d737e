// The headline benchmark results (workloads.mjs), and the statistics that compare.mjs and report.mjs print for them.
import { formatNumber } from '../lib/svg_plot.mjs';

/** @typedef {{ base: number[], new: number[] }} Rounds The values of one result, with one item per round. */

export const RATIO_ROUNDS = 3;

/** Matches the name of a result that is the quotient of two timings. `presence_of_plain` compares counts. */
export const RATIO = /^(?!presence_of_plain).*(_of_|_ratio$|_in_time$)/;

/** The label and the unit of each result. */
export const FIGURES = {
  main_production: ['1:1 messages with TLS, read receipts, 10,000 users and 3 replicas', 'messages/s'],
  main_production_cpu: ['CPU of all nodes per message with TLS', 'µs'],
  main_tls_cost: ['CPU of one process per message with TLS, relative to without', 'times'],
  main_no_receipts: ['1:1 messages without read receipts, 10,000 users, one process', 'messages/s'],
  main_no_receipts_cpu: ['CPU of that process per message without receipts', 'µs'],
  main_many_serve: ['1:1 messages with read receipts, 10,000 users, one process', 'messages/s'],
  main_many_serve_cpu: ['CPU of that process per message', 'µs'],
  main_many: ['The same with a process per node', 'messages/s'],
  main_many_cpu: ['CPU of all nodes per message at that load', 'µs'],
  main_many_store_cpu: ['CPU of the store per message at that load', 'µs'],
  main_many_replicas: ['The same with 3 replicas', 'messages/s'],
  main_many_replicas_cpu: ['CPU of all nodes per message with 3 replicas', 'µs'],
  main_many_replicas_store_cpu: ['CPU of the 3 stores per message', 'µs'],
  main_mix: ['Mixed activity, 4,000 users with 2 devices', 'messages/s'],
  main_mix_cpu: ['CPU of all nodes per message in the mix', 'µs'],
  main_mix_store_cpu: ['CPU of the store per message in the mix', 'µs'],
  main_direct: ['1:1 messages, 200 users with 400 in flight', 'messages/s'],
  main_direct_cpu: ['CPU of all nodes per 1:1 message at that load', 'µs'],
  main_group: ['Group of 100, all online', 'deliveries/s'],
  main_cluster: ['1:1 messages with 2 shards of 3 replicas and 2 routers', 'messages/s'],
  main_cluster_cpu: ['CPU of all nodes per message in that cluster', 'µs'],
  main_paced_cpu: ['CPU of all nodes at 1,000 messages/s', 'cores'],
  main_paced_p50: ['Delivery latency at 1,000 messages/s, p50', 'ms'],
  main_paced_p99: ['Delivery latency at 1,000 messages/s, p99', 'ms'],
  main_local_disks_p50: ['Delivery latency with 3 replicas at 300 messages/s, p50', 'ms'],
  main_local_disks_p99: ['The same, p99', 'ms'],
  main_cloud_disks_p50: ['With simulated cloud disks, p50', 'ms'],
  main_cloud_disks_p99: ['With simulated cloud disks, p99', 'ms'],
  main_cloud_zones_p50: ['With simulated cloud disks and zones, p50', 'ms'],
  main_cloud_zones_p99: ['With simulated cloud disks and zones, p99', 'ms'],
  main_idle: ['Memory of all nodes per idle connection', 'bytes'],
  main_disk: ['Visits with a tenth of the tables cached, and reads of 1 ms', 'visits/s'],
};

/** @type {(values: number[]) => number} */
export function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

/** @type {(values: number[]) => string} */
const range = (values) => `(${formatNumber(Math.min(...values))}–${formatNumber(Math.max(...values))})`;

/**
 * Formats the median, followed by the range if there are several values.
 * @param {number[]} values
 */
export function withRange(values) {
  return formatNumber(median(values)) + (values.length > 1 ? ` ${range(values)}` : '');
}

/**
 * Formats a ratio that was measured once per round.
 * @param {number[]} values
 */
export function formatRatio(values) {
  if (values.length < RATIO_ROUNDS) throw new Error(`a ratio needs ${RATIO_ROUNDS} rounds, but has ${values.length}`);
  return withRange(values);
}

/**
 * Returns new / base for each round. The two runs of a round are adjacent in time, so slow drift cancels out.
 * @param {Rounds} rounds
 */
export const ratios = (rounds) => rounds.new.map((value, i) => value / rounds.base[i]);
