// Uses strace to find calls of close() on a descriptor that is not open.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

// Returns the arguments for strace, to be followed by the command. They turn off LeakSanitizer, which does not work
// under ptrace.
export const traceCloses = (file) => [
  '-f',
  '-q',
  '--seccomp-bpf',
  '-o',
  file,
  '-e',
  'trace=close',
  '-E',
  'LSAN_OPTIONS=detect_leaks=0',
];

export function assertNoDoubleClose(file) {
  const lines = readFileSync(file, 'utf8').split('\n');
  assert.ok(
    lines.some((line) => /close\(\d+\) += 0/.test(line)),
    'strace recorded no close()',
  );
  assert.deepEqual(
    lines.filter((line) => line.includes('EBADF')),
    [],
  );
}
