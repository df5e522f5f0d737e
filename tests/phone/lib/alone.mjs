// The bench is an Android phone. Tests of the code for iOS run one module of the example, with its packages replaced.
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { ROOT } from './bundle.mjs';

execFileSync('scripts/npm-install.sh', ['tests/client'], { cwd: ROOT });
const { build } = createRequire(`${ROOT}/tests/client/`)('esbuild');

/** Returns the exports of a file in the example's `src`. `packages` has the substitutes by name. */
export async function runAlone(file, packages) {
  const entryPoints = [`${ROOT}/examples/phone/src/${file}`];
  const { outputFiles } = await build({ entryPoints, bundle: true, packages: 'external', format: 'cjs', write: false });
  const module = {};
  new Function('module', 'require', outputFiles[0].text)(module, (name) => packages[name]);
  return module.exports;
}
