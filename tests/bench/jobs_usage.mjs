// Reads from /proc what a server and its archiver have used so far, for tests/bench/jobs.mjs.
import { readdirSync, readFileSync } from 'node:fs';

/**
 * @typedef {Record<string, number>} Figures The results of one job, by their units.
 * @typedef {import('../lib/server.mjs').Server} Server
 */

const MS_PER_TICK = 10;

/** Returns a process and its descendants. @param {number} pid @returns {number[]} */
function tree(pid) {
  const childrenOf = (/** @type {string} */ task) => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8');
  const children = readdirSync(`/proc/${pid}/task`).flatMap((task) => childrenOf(task).split(' ').filter(Boolean));
  return [pid, ...children.map(Number).flatMap(tree)];
}

/** @param {Server} server @param {string} file @param {(text: string) => number} parse */
const total = (server, file, parse) =>
  tree(server.child.pid).reduce((sum, pid) => sum + parse(readFileSync(`/proc/${pid}/${file}`, 'utf8')), 0);

/** @param {Server} server */
export const cpuMs = (server) =>
  total(server, 'stat', (text) => {
    const fields = text.split(') ')[1].split(' ');
    return (Number(fields[11]) + Number(fields[12])) * MS_PER_TICK;
  });

/** @param {Server} server */
export const writtenMib = (server) => total(server, 'io', (text) => Number(/^wchar: (\d+)/m.exec(text)?.[1]) / 2 ** 20);

/** Returns the CPU time and the bytes read of the archiver alone. @param {Server} server @returns {Figures} */
export function archiverUsage(server) {
  const archiver = /** @type {Server} */ ({ child: { pid: tree(server.child.pid)[1] } });
  const read = total(archiver, 'io', (text) => Number(/^rchar: (\d+)/m.exec(text)?.[1]));
  return { 'MiB read': read / 2 ** 20, 'CPU ms': cpuMs(archiver) };
}
