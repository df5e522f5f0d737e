// The samples of docs/clients/phone-screens.md.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './bundle.mjs';

export const GUIDE = readFileSync(join(ROOT, 'docs/clients/phone-screens.md'), 'utf8');

/** Returns the code blocks in a language. */
export const samplesOf = (language) =>
  [...GUIDE.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'gms'))].map(([, code]) => code);

/** Writes `config` to the folder's tsconfig.json, and fails if TypeScript finds an error there. */
export function checkTypes(folder, config) {
  execFileSync('scripts/npm-install.sh', ['scripts/lint'], { cwd: ROOT });
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config));
  const tsc = join(ROOT, 'scripts/lint/node_modules/.bin/tsc');
  const { status, stdout, stderr } = spawnSync(tsc, ['-p', folder], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
}
