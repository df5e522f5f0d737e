// Measures single tables of a stopped store. store/kv/tables.h has their letters.
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parley, tempDir } from '../../tests/lib/cluster.mjs';
import { sum } from './cluster.mjs';

const FOOTER_BYTES = 48;
const FILTER_KEY = 'filter.leveldb.BuiltinBloomFilter2';

/** @type {(name: string) => string} The path of a program from tests/bench/tables, in the build of the binary. */
export const tableTool = (name) => join(dirname(parley), 'tests/bench/tables', name);

/** @type {(store: string, measure: (file: Buffer) => number) => number} */
export function sumOverTables(store, measure) {
  const names = readdirSync(store).filter((name) => name.endsWith('.ldb'));
  return sum(names.map((name) => measure(readFileSync(join(store, name)))));
}

/** @type {(file: Buffer, at: number, count: number) => number[]} */
function varints(file, at, count) {
  return Array.from({ length: count }, () => {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = file[at++];
      value += scale * (byte % 128);
      if (byte < 128) return value;
    }
  });
}

/**
 * Returns the size of the index and the filter, which LevelDB keeps in memory while the file is open. The footer locates
 * the index, and the block that locates the filter. A compressed index starts with its uncompressed size.
 * @param {Buffer} file
 */
export function memoryOf(file) {
  const [metaAt, , indexAt, indexBytes] = varints(file, file.length - FOOTER_BYTES, 4);
  const isCompressed = file[indexAt + indexBytes] !== 0;
  const [, filterBytes] = varints(file, file.indexOf(FILTER_KEY, metaAt) + FILTER_KEY.length, 2);
  return filterBytes + (isCompressed ? varints(file, indexAt, 1)[0] : indexBytes);
}

/**
 * Returns the rows of the tables, and their bytes: uncompressed, and on disk after a full compaction.
 * @param {string} store The store's directory.
 * @param {string} letters
 */
export function measureTables(store, letters) {
  const copy = tempDir('tables');
  cpSync(store, copy, { recursive: true, filter: (path) => !/(\.raft|\/reserve)$/i.test(path) });
  const output = execFileSync(tableTool('keep_tables'), [copy, letters], { encoding: 'utf8' });
  const [rows, raw] = output.split(' ').map(Number);
  const disk = sumOverTables(copy, (file) => file.length);
  rmSync(copy, { recursive: true });
  return { rows, raw, disk };
}
