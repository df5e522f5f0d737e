// Runs sdk/kotlin/test/Benchmark.kt, which checks its own limits, and prints its figures.
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { tempDir } from '../../lib/cluster.mjs';
import { program } from '../lib/kotlin.mjs';

test('an event costs the Kotlin SDK at most twice as much with 2,000 chats as with 20', () => {
  const [java, ...args] = program('Benchmark');
  execFileSync(java, args, { cwd: tempDir('benchmark'), stdio: 'inherit' });
});
