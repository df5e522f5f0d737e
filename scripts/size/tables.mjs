// Measures single tables of a stopped store. store/kv/tables.h has their letters.
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { tempDir } from '../../tests/lib/cluster.mjs';
import { sum } from './cluster.mjs';

const FOOTER_BYTES = 48;
const FILTER_KEY = 'filter.leveldb.BuiltinBloomFilter2';

/** @type {string | undefined} */
let program;
function buildProgram() {
  const path = join(tempDir('keep-tables'), 'keep_tables');
  const source = fileURLToPath(new URL('../../tests/lib/keep_tables.c', import.meta.url));
  execFileSync('gcc', ['-o', path, source, '-lleveldb']);
  return path;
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
function memoryOf(file) {
  const [metaAt, , indexAt, indexBytes] = varints(file, file.length - FOOTER_BYTES, 4);
  const isCompressed = file[indexAt + indexBytes] !== 0;
  const [, filterBytes] = varints(file, file.indexOf(FILTER_KEY, metaAt) + FILTER_KEY.length, 2);
  return filterBytes + (isCompressed ? varints(file, indexAt, 1)[0] : indexBytes);
}

/**
 * Returns the rows of the tables, and their bytes: uncompressed, on disk after a full compaction, and in memory.
 * @param {string} store The store's directory.
 * @param {string} letters
 */
export function measureTables(store, letters) {
  program ??= buildProgram();
  const copy = tempDir('tables');
  cpSync(store, copy, { recursive: true, filter: (path) => !/(\.raft|\/reserve)$/i.test(path) });
  const [rows, raw] = execFileSync(program, [copy, letters], { encoding: 'utf8' }).split(' ').map(Number);
  const names = readdirSync(copy).filter((name) => name.endsWith('.ldb'));
  const files = names.map((name) => readFileSync(join(copy, name)));
  rmSync(copy, { recursive: true });
  return { rows, raw, disk: sum(files.map((file) => file.length)), memory: sum(files.map(memoryOf)) };
}
