// Runs `parley serve` on a copy of the data of disk_visits.mjs, with its tables behind tests/lib/slow_disk.c.
import { execFileSync } from 'node:child_process';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { CHECK_SETTINGS, whileCheckingRows } from '../../scripts/bench/row_check.mjs';
import { sum } from '../../scripts/size/cluster.mjs';
import { tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { filled, SETTINGS } from './disk_visits.mjs';

export const USERS = 20000;
export const SETTLE_MS = 10000; // a new leader scans its data in the background
const CACHED_SHARE = 0.04;

/** Returns the path of the compiled slow_disk.c. */
export function compileLibrary() {
  const library = join(tempDir('disk'), 'slow_disk.so');
  execFileSync('gcc', ['-O2', '-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library, 'tests/lib/slow_disk.c']);
  return library;
}

function tableBytes(data) {
  const stores = readdirSync(data).filter((name) => /^store\d+$/.test(name));
  const files = stores.flatMap((store) => readdirSync(join(data, store)).map((name) => join(data, store, name)));
  return sum(files.filter((file) => file.endsWith('.ldb')).map((file) => statSync(file).size));
}

/**
 * Resolves with the result of `work`. The binary `filler` writes the data once, and it stays in `root`.
 * @template T
 * @param {{ binary: string, filler?: string, root: string, count: number, replicas?: number, readUs?: number,
 *   iops?: number, settings?: object, checksRows?: boolean }} options Without `readUs`, the server reads the real disk.
 * @param {(server: any, users: import('./disk_visits.mjs').Users) => Promise<T>} work
 */
export async function withDiskServer(options, work) {
  const { binary, filler = binary, root, count, replicas = 1, readUs = 0, iops = 0, checksRows } = options;
  const prefix = join(root, filler.replace(/\W+/g, '-').slice(1));
  const { data: source, users } = await filled({ prefix, binary: filler, replicas, count });
  const data = join(root, 'copy');
  rmSync(data, { recursive: true, force: true });
  execFileSync('cp', ['-a', source, data]); // cpSync rejects sockets
  execFileSync('sync', ['-f', data]);
  const pages = Math.ceil((tableBytes(data) * CACHED_SHARE) / 4096);
  const disk = [`SLOW_DISK_READ_US=${readUs}`, `SLOW_DISK_IOPS=${iops}`, `SLOW_DISK_CACHE_PAGES=${pages}`];
  const wrap = ['env', `LD_PRELOAD=${compileLibrary()}`, ...disk];
  const settings = { ...SETTINGS, ...options.settings, ...(checksRows && CHECK_SETTINGS) };
  const server = await startServer({ data, binary, wrap, settings });
  try {
    return await (checksRows ? whileCheckingRows(binary, data, () => work(server, users)) : work(server, users));
  } finally {
    await server.kill();
    rmSync(data, { recursive: true, force: true });
  }
}
