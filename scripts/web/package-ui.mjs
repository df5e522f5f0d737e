// Assembles @parley/client/ui in web/client/ui/build, from the modules of web/app that the elements import. npm runs it
// when it packs the SDK or installs it from git. It needs only Node, so that installing the SDK downloads no build tools.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { APP, libraries } from './modules.mjs';

const OUT = join(APP, '../client/ui/build');
const JSDOC = /(?:^ *\/\*\*|\/\*\* @).*?\*\//gms; // removed, because its imports of types must not be followed
const IMPORT = /(?<=(?:from |import |import\()')\.[^']+/g;

/** The modules that are not copied from web/. */
const generated = new Map([
  ...Object.entries(libraries()).map(([name, source]) => /** @type {const} */ ([`lib/${name}.js`, source])),
  ['app/elements/defaults.js', 'export const clientDefaults = () => ({});'],
]);
/** Paths relative to web/. The set grows while the loop below copies its modules. */
const needed = new Set(['app/elements/index.js', 'app/text/extras.js']);

/**
 * Returns what an import is called in the package.
 * @param {string} importer
 * @param {string} specifier
 */
function relocate(importer, specifier) {
  const target = posix.join(posix.dirname(importer), specifier);
  if (target === 'lit/lit-html.js') return 'lit-html';
  if (target.startsWith('lit/')) return target.replace('lit/', 'lit-html/');
  if (target.startsWith('client/')) return specifier.replace('client/', '../../');
  needed.add(target);
  return specifier;
}

rmSync(OUT, { recursive: true, force: true });
for (const file of needed) {
  const source = generated.get(file) ?? readFileSync(join(APP, '..', file), 'utf8').replace(JSDOC, '');
  const code = source.replace(IMPORT, (specifier) => relocate(file, specifier));
  mkdirSync(dirname(join(OUT, file)), { recursive: true });
  writeFileSync(join(OUT, file), code);
}
