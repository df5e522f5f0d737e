// Tests the Android bundle as a whole.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { bundle, HERMESC } from './lib/bundle.mjs';

test('Hermes compiles the bundle', { skip: process.arch !== 'x64' && 'hermesc exists only for x86-64' }, () => {
  // The optimizer takes most of the time, and rejects nothing.
  const args = ['-emit-binary', '-O0', '-w', '-out', join(tempDir('hermes'), 'index.hbc')];
  const { status, stderr } = spawnSync(HERMESC, [...args, join(bundle('android'), 'index.js')], { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
});
