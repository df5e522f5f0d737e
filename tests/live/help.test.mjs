// Tests `parley help` and bash completion, which gets its candidates from the binary.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parley } from '../lib/cluster.mjs';

const said = (...words) => spawnSync(parley, words, { encoding: 'utf8' });
const commands = () =>
  said('help')
    .stdout.match(/^ {2}\w+/gm)
    .map((line) => line.trim());

// Returns the Tab completions for these words. The last word is the prefix to complete.
function offered(...words) {
  const script = `source packaging/parley.bash; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _parley; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const out = execFileSync('bash', ['-c', script, 'bash', parley, ...words], { encoding: 'utf8' });
  return out.split('\n').filter(Boolean);
}

test('help COMMAND prints the same as COMMAND --help, for every command', () => {
  assert.ok(commands().length > 15);
  for (const name of commands().filter((one) => !['help', 'version'].includes(one))) {
    const { stdout, status } = said('help', name);
    assert.match(stdout, new RegExp(`^usage: parley ${name}\\b`));
    assert.deepEqual([stdout, status], [said(name, '--help').stdout, 0]);
  }
  assert.equal(said('help', 'store', 'salvage').stdout, said('store', 'salvage', '--help').stdout);
  assert.equal(said('help', 'help').stdout, said('help').stdout);
  assert.deepEqual(
    [said('help', 'nonsense').status, said('help', 'nonsense').stderr],
    [2, "parley: unknown command 'nonsense' (parley help lists them)\n"],
  );
});

test('Tab completes commands, subcommands, options and node names', () => {
  const dir = mkdtempSync(join(tmpdir(), 'parley-help-'));
  execFileSync(parley, ['init', '--data', join(dir, 'data'), '--edges', '1', '--routers', '2']);
  assert.deepEqual(offered(''), commands());
  assert.deepEqual(offered('re'), ['revoke', 'restore', 'reports', 'replay']);
  assert.deepEqual(offered('help', 'ser'), ['serve']);
  assert.deepEqual(offered('config', ''), ['check', 'show', 'nodes', 'get', 'defaults']);
  assert.deepEqual(offered('push', ''), ['keys', 'check', 'why', 'test']);
  assert.deepEqual(offered('user', ''), ['export', 'erase']);
  assert.deepEqual(offered('cluster', 'remove'), ['remove-store']);
  assert.deepEqual(offered('chat', '--st'), ['--state']);
  assert.deepEqual(offered('push', 'why', '--c'), ['--chat']);
  assert.deepEqual(offered('cluster', 'drain', '--data', join(dir, 'data'), 'router'), ['router1', 'router2']);
  assert.deepEqual(offered('store', '--data', join(dir, 'data'), '--node', 'st'), ['store1']);
  assert.deepEqual(offered('chat', '--user', 'a'), []); // user IDs cannot be completed
  rmSync(dir, { recursive: true });
});
