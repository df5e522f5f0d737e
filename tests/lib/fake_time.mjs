// Moves a server's wall clock with libfaketime.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import './sanitizers.mjs';

const FAKETIME = readdirSync('/usr/lib')
  .map((dir) => `/usr/lib/${dir}/faketime/libfaketimeMT.so.1`)
  .find(existsSync);

/** Returns the `wrap` option of a Server, and a function that sets the clock's offset for its next start. */
export function fakeTime() {
  assert.ok(FAKETIME, 'libfaketime is not installed: scripts/deps.sh test');
  const wrap = [
    'env',
    'FAKETIME=+0',
    `LD_PRELOAD=${FAKETIME}`,
    'FAKETIME_DONT_FAKE_MONOTONIC=1',
    'FAKETIME_FORCE_MONOTONIC_FIX=0',
    'NO_FAKE_STAT=1',
    // The sanitizer's allocator must not read the clock, because libfaketime allocates memory.
    `ASAN_OPTIONS=${process.env.ASAN_OPTIONS}:verify_asan_link_order=0:allocator_release_to_os_interval_ms=-1`,
  ];
  const setOffset = (/** @type {number} */ seconds) => {
    wrap[1] = `FAKETIME=${seconds < 0 ? '' : '+'}${seconds}`;
  };
  return { wrap, setOffset };
}

/**
 * Like fakeTime(), but the offset also applies to a running server, within a second.
 * @param {string} file Holds the offset.
 */
export function liveFakeTime(file) {
  const wrap = fakeTime().wrap.filter((word) => !word.startsWith('FAKETIME='));
  const setOffset = (/** @type {number} */ seconds) => writeFileSync(file, `+${seconds}`);
  setOffset(0);
  return { wrap: [...wrap, `FAKETIME_TIMESTAMP_FILE=${file}`, 'FAKETIME_CACHE_DURATION=1'], setOffset };
}
