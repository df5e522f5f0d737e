// Builds the encryption library as plain Cargo does on any system, with SQLite included, and tests its key file.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../../lib/cluster.mjs';

test("the library works without the system's SQLite", () => {
  // In a copy of the usual build, Cargo compiles only SQLite and what depends on it.
  const target = join(tempDir('bundled'), 'cargo');
  execFileSync('scripts/crypto.sh', ['build']);
  execFileSync('cp', ['-a', `${process.env.CARGO_TARGET_DIR || 'build/cargo'}/.`, target]);
  const rust = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'parley/rust/bin');
  const library = join(target, 'release/libparley_crypto.so');
  const env = { ...process.env, PATH: `${rust}:${process.env.PATH}`, CARGO_TARGET_DIR: target, PARLEY_CRYPTO: library };
  execFileSync('cargo', ['build', '--release', '--locked', '--quiet'], { cwd: 'sdk/crypto', env });

  assert.doesNotMatch(execFileSync('readelf', ['--dynamic', '--dyn-syms', '-W', library]).toString(), /sqlite/);
  execFileSync(process.execPath, ['tests/sdk/crypto/key_file.test.mjs'], { env, encoding: 'utf8' });
});
