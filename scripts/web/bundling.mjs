// What the bundles of the web app (page-app.mjs) and of the elements (page-elements.mjs) have in common.
import { join } from 'node:path';

/** These libraries are large, so both bundles load them from the same files. */
export const SHARED = [
  'lib/emoji.js',
  'lib/highlight.js',
  'lib/markdown.js',
  'lib/math.js',
  'client/encryption/libraries.js',
];

/** Options of esbuild. */
export const BUNDLE_OPTIONS = {
  bundle: true,
  splitting: true,
  format: 'esm',
  minify: true,
  charset: 'utf8',
  ignoreAnnotations: true, // `sideEffects` in the repository's package.json describes only the SDK
};

/** The stand-ins that load parts of the SDK on demand, by the path under which the SDK imports each part. */
export const LAZY_SDK = {
  './storage/own.js': 'app/elements/lazy_sdk.js',
  './streams/writer.js': 'app/elements/lazy_sdk.js',
};

/**
 * Returns an esbuild plugin that replaces the imports of some modules with stand-ins.
 * @param {string} root The directory of the built web app.
 * @param {Record<string, string>} standIns
 */
export const replacing = (root, standIns) => ({
  name: 'stand-ins',
  setup: (build) =>
    build.onResolve({ filter: /^\.\// }, ({ path }) =>
      path in standIns ? { path: join(root, standIns[path]) } : undefined,
    ),
});

/**
 * Returns the modules that load with an entry point, as opposed to those that wait for an import().
 * @param {{inputs: Record<string, {imports: {path: string, kind: string, external?: boolean}[]}>}} metafile
 * @param {string} entry
 */
export function eagerModules(metafile, entry) {
  const eager = new Set([entry]);
  for (const file of eager)
    for (const { path, kind, external } of metafile.inputs[file].imports)
      if (kind === 'import-statement' && !external) eager.add(path);
  return eager;
}

/**
 * Removes what esbuild would keep: the indentation inside templates, the line breaks between their attributes, and the
 * code that only the other bundle runs.
 * @param {string} source
 * @param {boolean} isEmbedded True for the elements, and false for the web app.
 */
export const compact = (source, isEmbedded) =>
  source
    .replace(/\n +(?=[@.?]?[\w-]+=[$"])/g, ' ')
    .replace(/^ +/gm, '')
    .replace(/(?<![\w#.])(?:model|this)\.isEmbedded\b/g, String(isEmbedded));
