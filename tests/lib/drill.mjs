// Reads the commands of the recovery pages and runs them as written, so that the pages cannot go out of date.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { parley, run } from './cluster.mjs';

// Returns the lines of the code blocks between this heading and the next one of any level.
export function commandsOf(heading, name = 'recovery') {
  const page = readFileSync(`docs/operations/${name}.md`, 'utf8').split('\n');
  const start = page.findIndex((line) => line.replace(/^#+ /, '') === heading && line.startsWith('#'));
  assert.notEqual(start, -1, `the page has no heading "${heading}"`);
  const commands = [];
  let inBlock = false;
  for (let i = start + 1; i < page.length && !page[i].startsWith('#'); i++) {
    inBlock = page[i].startsWith('    ') && (inBlock || page[i - 1] === '');
    if (inBlock) commands.push(page[i].trim());
  }
  assert.notEqual(commands.length, 0, `the section "${heading}" has no commands`);
  return commands;
}

// Runs one line in a shell, with the tested binary as `parley`. Resolves with { code, text }, where `text` has both
// output streams.
export async function runAsWritten(line, cwd) {
  const env = { ...process.env, PATH: `${dirname(parley)}:${process.env.PATH}` };
  const child = run('sh', ['-c', line], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (text += chunk));
  const code = await new Promise((done) => child.once('close', done));
  return { code, text };
}
