// A lock that gives one Node process at a time access to a file. The lock file, FILE.lock, names the owner. Node has no
// locks that are released when a process exits, so a waiting process checks by PID whether the owner is still alive.
// For an owner on another host or in another container, it checks the heartbeat instead: the owner regularly touches
// the lock file.
import { readFile, readlink, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { hostname, uptime } from 'node:os';

const WAIT_MS = 10000; // how long to wait for the current owner to exit
const POLL_MS = 50;
const BEAT_MS = 2000; // interval at which the owner touches the lock file
const SILENT_MS = 9000; // without a heartbeat for this long, the owner counts as dead
const BLANK_MAX = 20; // a lock file that still names no owner after this many checks is stale

// Returns a string that identifies this host and PID namespace. Another process's PID can be checked only if that
// process has the same string.
const pidNamespace = async () => `${hostname()} ${await readlink('/proc/self/ns/pid').catch(() => '')}`;

/**
 * Returns the start time of a process in clock ticks, which is used to detect PID reuse. On a system without /proc,
 * returns the boot time of the machine in minutes instead.
 * @param {number} pid
 * @returns {Promise<number>} NaN if the process does not exist.
 */
async function startTimeOf(pid) {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (/** @type {any} */ (error).code === 'ESRCH') return NaN;
  }
  const text = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  const [, ...fields] = text.slice(text.lastIndexOf(')')).split(' ');
  return Number(fields[19] ?? Math.round((Date.now() / 1000 - uptime()) / 60)); // field 22 of proc(5): starttime
}

/**
 * Starts the heartbeat.
 * @param {string} lock
 * @returns {import('../internal.js').Release}
 */
function hold(lock) {
  const timer = setInterval(() => utimes(lock, new Date(), new Date()).catch(() => {}), BEAT_MS);
  timer.unref();
  return () => {
    clearInterval(timer);
    return rm(lock, { force: true });
  };
}

/**
 * Waits until no other process uses the file, then locks it.
 * @param {string} path
 * @param {number} [ms] The maximum time to wait.
 * @param {number} [silentMs] The time without a heartbeat after which the owner counts as dead.
 * @returns {Promise<import('../internal.js').Release>}
 */
export async function claim(path, ms = WAIT_MS, silentMs = SILENT_MS) {
  const lock = `${path}.lock`;
  const here = await pidNamespace();
  const end = Date.now() + ms;
  let beat = { at: 0, seen: Date.now() };
  for (let blank = 0; ; await new Promise((done) => setTimeout(done, POLL_MS))) {
    try {
      await writeFile(lock, `${process.pid} ${await startTimeOf(process.pid)} ${here}`, { flag: 'wx', mode: 0o600 });
      return hold(lock);
    } catch (error) {
      if (/** @type {any} */ (error).code !== 'EEXIST') throw error;
    }
    const [, pid, begin, there = here] =
      /^(\d+) (\d+)(?: (.*))?$/s.exec(await readFile(lock, 'utf8').catch(() => '')) ?? [];
    const at = (await stat(lock).catch(() => undefined))?.mtimeMs ?? 0;
    if (at !== beat.at) beat = { at, seen: Date.now() };
    let isGone = Date.now() - beat.seen > silentMs;
    if (!pid) isGone ||= ++blank > BLANK_MAX;
    else if (there === here) isGone = !(Math.abs((await startTimeOf(Number(pid))) - Number(begin)) <= 1);
    if (isGone) await rm(lock, { force: true });
    else if (Date.now() > end)
      throw new Error(
        `${path} is used by process ${pid}${there === here ? '' : ` of ${there}`}: use a separate file for each program`,
      );
  }
}
