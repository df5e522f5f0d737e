// One process at a time for a file in Node: FILE.lock names the one that has it. Node has no locks that end with their process, so
// whoever finds one looks whether its owner still lives: by its number, or, if that means nothing here (another host, another
// container), by its heartbeat.
import { readFile, readlink, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { hostname, uptime } from 'node:os';

const WAIT_MS = 10000; // for a program that is about to end
const LOOK_MS = 50;
const BEAT_MS = 2000; // the owner says that it lives
const SILENT_MS = 9000; // then it does not
const BLANK_MAX = 20; // so often a lock may have no name yet

// Where process numbers mean the same.
const place = async () => `${hostname()} ${await readlink('/proc/self/ns/pid').catch(() => '')}`;

// When a process began, in clock ticks; where there is no /proc the machine, in minutes. It tells a process from a later one with the
// same number.
/** @param {number} pid @returns {Promise<number>} NaN: there is none */
async function beginOf(pid) {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (/** @type {any} */ (error).code === 'ESRCH') return NaN;
  }
  const text = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  const [, ...fields] = text.slice(text.lastIndexOf(')')).split(' ');
  return Number(fields[19] ?? Math.round((Date.now() / 1000 - uptime()) / 60)); // field 22 of proc(5): starttime
}

/** @param {string} lock @returns {() => Promise<void>} gives it back */
function hold(lock) {
  const timer = setInterval(() => utimes(lock, new Date(), new Date()).catch(() => {}), BEAT_MS);
  timer.unref();
  return () => {
    clearInterval(timer);
    return rm(lock, { force: true });
  };
}

/**
 * Wait until no other process has the file, and have it.
 * @param {string} path @param {number} [ms] at most @param {number} [silentMs] so long without a heartbeat, the owner has ended
 * @returns {Promise<() => Promise<void>>} gives it back
 */
export async function claim(path, ms = WAIT_MS, silentMs = SILENT_MS) {
  const lock = `${path}.lock`;
  const here = await place();
  const end = Date.now() + ms;
  let beat = { at: 0, seen: Date.now() };
  for (let blank = 0; ; await new Promise((done) => setTimeout(done, LOOK_MS))) {
    try {
      await writeFile(lock, `${process.pid} ${await beginOf(process.pid)} ${here}`, { flag: 'wx', mode: 0o600 });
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
    else if (there === here) isGone = !(Math.abs((await beginOf(Number(pid))) - Number(begin)) <= 1);
    if (isGone) await rm(lock, { force: true });
    else if (Date.now() > end)
      throw new Error(
        `${path} is used by process ${pid}${there === here ? '' : ` of ${there}`}: each program needs a file of its own`,
      );
  }
}
