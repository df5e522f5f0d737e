// Reads the filters in the table files of a stopped store. docs/internals/table-files.md describes the formats.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Reader } from './protobuf.mjs';

const FOOTER_BYTES = 48;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const FILTER_KEY = 'filter.leveldb.BuiltinBloomFilter2';
const V2_MARK = 64; // store/kv/files/kv_table_filter.c

/**
 * The footer locates the block that locates the filter block. That has the filters, the offset of each (u32le), the
 * offset of the first offset, and one further byte.
 * @param {Buffer} file
 */
function filtersOf(file) {
  const keyAt = file.indexOf(FILTER_KEY, new Reader(file.subarray(-FOOTER_BYTES)).varint());
  assert.ok(keyAt >= 0, 'a table file has no filter block');
  const handle = new Reader(file.subarray(keyAt + FILTER_KEY.length));
  const block = file.subarray(handle.varint()).subarray(0, handle.varint());
  const filters = [];
  for (let at = block.readUInt32LE(block.length - 5); at < block.length - 5; at += 4)
    filters.push(block.subarray(block.readUInt32LE(at), block.readUInt32LE(at + 4)));
  return filters.filter((filter) => filter.length > 0);
}

/**
 * Returns the format of each filter, and for format 2 the newest time in its message IDs. Skips a file that an
 * interrupted compaction has left unfinished.
 * @param {string} directory
 * @returns {Array<{format: number, newestIdMs: number}>}
 */
export function readTableFilters(directory) {
  return readdirSync(directory)
    .filter((name) => name.endsWith('.ldb'))
    .map((name) => readFileSync(join(directory, name)))
    .filter((file) => file.subarray(-MAGIC.length).equals(MAGIC))
    .flatMap(filtersOf)
    .map((filter) =>
      filter.at(-1) === V2_MARK
        ? { format: 2, newestIdMs: Number(filter.readBigUInt64BE(filter.length - 9)) }
        : { format: 1, newestIdMs: 0 },
    );
}
