// Gives a running node a hung or slow disk, a slow network or a starved CPU, through the library in tests/lib/sick/.
import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { tempDir } from './cluster.mjs';

/** A delay that lasts until heal(). */
export const HUNG = 2 ** 31 - 1;

// These follow tests/lib/sick/control.h.
const CALLS = { sync: 1, write: 2, read: 4, lookup: 8 };
const OFFSETS = { diskMs: 0, diskCalls: 4, networkMs: 8, cpuNice: 12, hits: 16, paths: 20 };
const CONTROL_SIZE = OFFSETS.paths + 1024;

/** @typedef {keyof typeof CALLS} Call */

let library = '';

function compileLibrary() {
  const path = join(tempDir('sick'), 'sick.so');
  const sources = ['control', 'cpu', 'disk', 'network'].map((name) => `tests/lib/sick/${name}.c`);
  execFileSync('gcc', ['-D_GNU_SOURCE', '-shared', '-fPIC', '-o', path, ...sources]);
  return path;
}

/** The host of one process, which is healthy at first. */
export class SickHost {
  #control = join(tempDir('sick'), 'control');

  constructor() {
    library ||= compileLibrary();
    writeFileSync(this.#control, Buffer.alloc(CONTROL_SIZE));
    /** For `cluster.wrap[name]`, or the `wrap` option of a Server. */
    this.wrap = [
      'env',
      `LD_PRELOAD=${library}`,
      `SICK_CONTROL=${this.#control}`,
      `ASAN_OPTIONS=${process.env.ASAN_OPTIONS}:verify_asan_link_order=0`,
    ];
  }

  /**
   * Delays each call on some files. `lookup` is open, stat, statvfs and the like.
   * @param {string} paths A shell pattern for absolute paths. `*` also matches slashes, and `@(a|b)` works.
   * @param {number} ms
   * @param {Call[]} calls
   */
  delayDisk(paths, ms, calls = ['sync', 'write', 'read', 'lookup']) {
    const mask = calls.reduce((sum, call) => sum | CALLS[call], 0);
    this.#write('paths', Buffer.from(`${paths}\0`));
    this.#write('diskCalls', Int32Array.of(mask));
    this.#write('diskMs', Int32Array.of(ms));
  }

  /** The number of disk calls that have been delayed. */
  get hits() {
    return readFileSync(this.#control).readInt32LE(OFFSETS.hits);
  }

  /** Delays what the node sends to other nodes and to commands. @param {number} ms */
  delayNetwork(ms) {
    this.#write('networkMs', Int32Array.of(ms));
  }

  /** Lets the event loop compete with a busy loop. @param {number} nice 19 leaves it 1.4% of a core, and 20 0.3%. */
  starveCpu(nice) {
    this.#write('cpuNice', Int32Array.of(nice));
  }

  heal() {
    this.#write('diskMs', Int32Array.of(0));
    this.delayNetwork(0);
    this.starveCpu(0);
  }

  /** @param {keyof typeof OFFSETS} field @param {NodeJS.ArrayBufferView} value */
  #write(field, value) {
    const fd = openSync(this.#control, 'r+');
    writeSync(fd, value, 0, value.byteLength, OFFSETS[field]);
    closeSync(fd);
  }
}

/**
 * Gives each node of a cluster that has not started yet a host of its own.
 * @param {{names(): string[], wrap: Record<string, string[]>}} cluster
 */
export function sickHosts(cluster) {
  const hosts = Object.fromEntries(cluster.names().map((name) => [name, new SickHost()]));
  for (const [name, host] of Object.entries(hosts)) cluster.wrap[name] = host.wrap;
  return hosts;
}
