// The C and Dart examples of the previous release compile unchanged. For JavaScript, see
// tests/client/old_code.test.mjs.
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { compiled, DART_SDK } from './lib/dart.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { extract, needs, PREVIOUS } from './lib/releases.mjs';

const { release, commit } = PREVIOUS;

test(`the C examples of ${release} compile with this header and schema`, needs(commit), () => {
  const folder = join(extract(commit, ['examples/*.c']), 'examples');
  const sources = readdirSync(folder).map((name) => join(folder, name));
  execFileSync('protoc', [`--c_out=${folder}`, '-Iproto', 'client.proto']);
  execFileSync('gcc', ['-std=gnu11', '-Wall', '-Wextra', '-Werror', '-fsyntax-only', '-Ilibparley', ...sources]);
});

if (DRIVERS.dart)
  test(`the Dart example and driver of ${release} compile with this SDK`, needs(commit), () => {
    const root = tempDir('dart');
    const copy = join(root, 'sdk/dart');
    cpSync(DART_SDK, copy, { recursive: true });
    extract(commit, ['sdk/dart/example', 'sdk/dart/test'], root);
    for (const program of ['example/chat.dart', 'test/driver.dart']) compiled(program, copy);
  });
