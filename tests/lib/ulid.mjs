// Generates message IDs as the SDKs do, and checks theirs.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';

const BASE32 = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

/** Returns the Unix time in a ULID, in milliseconds. @param {string} id */
export const ulidTime = (id) => [...id.slice(0, 10)].reduce((sum, digit) => sum * 32 + BASE32.indexOf(digit), 0);

/**
 * Asserts that `id` is a ULID whose time is in a range.
 * @param {string} id @param {number} fromMs @param {number} toMs
 */
export function assertUlid(id, fromMs, toMs) {
  assert.match(id, new RegExp(`^[${BASE32}]{26}$`));
  const ms = ulidTime(id);
  assert.ok(fromMs <= ms && ms <= toMs, `the time of ${id} is ${ms}, expected ${fromMs} to ${toMs}`);
}

/** Asserts that a message's ID would need no deduplication hash. @param {string} id @param {number} storedMs */
export const assertPunctual = (id, storedMs) => assertUlid(id, storedMs - 600_000, storedMs + 600_000);

/** Returns a ULID with the current time. */
export function newUlid() {
  const time = [...Date.now().toString(32).padStart(10, '0')].map((digit) => Number.parseInt(digit, 32));
  return [...time, ...randomBytes(16)].map((value) => BASE32[value % 32]).join('');
}
