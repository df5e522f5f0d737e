// Measures the CPU time and the memory of a server's processes, and stops them.
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100; // USER_HZ

/** @type {(pid: number, file: string) => string} Returns an empty string if the process has exited. */
function readProc(pid, file) {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return '';
    throw error;
  }
}

/** @type {(pid: number) => number[]} The fields of /proc/PID/stat that follow the command name. */
const stat = (pid) => readProc(pid, 'stat').split(') ').at(-1).split(' ').map(Number);

/** @type {(roots: number[]) => number[]} */
function withDescendants(roots) {
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger);
  const parents = all.map((pid) => stat(pid)[1]);
  const found = [...roots];
  for (const parent of found) found.push(...all.filter((_, i) => parents[i] === parent));
  return found;
}

/** @type {(values: number[]) => number} */
const sum = (values) => values.reduce((total, value) => total + (value || 0), 0);

/**
 * Returns the user and system CPU time of the processes and their descendants, including those that have exited.
 * @param {number[]} roots
 */
export const cpuSeconds = (roots) =>
  sum(withDescendants(roots).flatMap((pid) => stat(pid).slice(11, 15))) / TICKS_PER_SECOND;

/**
 * Returns the proportional set size (PSS) of the processes and their descendants. It counts shared memory once.
 * @param {number[]} roots
 */
export const memoryBytes = (roots) =>
  1024 * sum(withDescendants(roots).map((pid) => Number(/^Pss: +(\d+)/m.exec(readProc(pid, 'smaps_rollup'))?.[1])));

/**
 * Sends the signal, and resolves when the process has exited.
 * @param {import('node:child_process').ChildProcess} child
 * @param {NodeJS.Signals} signal
 */
export async function stopProcess(child, signal) {
  if (child.kill(signal)) await once(child, 'exit');
}
