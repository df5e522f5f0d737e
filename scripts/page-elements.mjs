// Bundles the elements and the SDK into ui/index.js of the built web app, with its lazy parts. page.sh runs it.
// usage: node page-elements.mjs PACKAGES_DIRECTORY OUTPUT_DIRECTORY
import { readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';

const ENTRY = 'app/elements/script.js';
const TEXTS = 'app/texts/en.js';
const ICONS = 'lib/icons.js';
/** These libraries are large, so the script shares the web app's files. */
const SHARED = ['lib/emoji.js', 'lib/markdown.js', 'client/encryption/libraries.js'];

const [packages, out] = process.argv.slice(2).map((path) => realpathSync(path));
const esbuild = createRequire(`${packages}/`)('esbuild');
const read = (/** @type {string} */ file) => readFileSync(join(out, file), 'utf8');

/**
 * @param {string[]} external Modules to leave out.
 * @param {object} options Further options of esbuild.
 */
const bundle = (external, options) =>
  esbuild.build({
    entryPoints: { index: ENTRY },
    absWorkingDir: out,
    outdir: 'ui',
    external: external.map((file) => `./${file}`),
    bundle: true,
    splitting: true,
    format: 'esm',
    minify: true,
    charset: 'utf8',
    ignoreAnnotations: true, // `sideEffects` in the repository's package.json describes only the SDK
    ...options,
  });

// A first pass finds the lazy parts, and the names that the code can look up in the tables of texts and icons.
const { outputFiles, metafile } = await bundle([...SHARED, TEXTS, 'app/texts/ar.js', ICONS], {
  write: false,
  metafile: true,
});
const code = outputFiles.map(({ text }) => text).join('\n');
const words = new Set(code.match(/\w+/g));
const eager = new Set([ENTRY]);
for (const file of eager)
  for (const { path, kind, external } of metafile.inputs[file].imports)
    if (kind === 'import-statement' && !external) eager.add(path);

/** Returns the English table without the entries that only the rest of the web app uses. */
const usedTexts = () =>
  read(TEXTS).replace(/^ {2}(\w+):.*\n(?: {2}[ )\]}].*\n)*/gm, (entry, key) => (words.has(key) ? entry : ''));

async function usedIcons() {
  const { default: all } = await import(`data:text/javascript,${encodeURIComponent(read(ICONS))}`);
  const used = Object.entries(all)
    .filter(([name]) => code.includes(`"${name}"`) || code.includes(`icon-${name}`))
    .map(([name, svg]) => [name, svg.replace(/class="[^"]*"/, '').replace(/\s+/g, ' ')]);
  return `export default ${JSON.stringify(Object.fromEntries(used))};`;
}

/** @param {string} file */
function sourceOf(file) {
  if (file === TEXTS) return usedTexts();
  if (file === ICONS) return usedIcons();
  // esbuild writes a chunk for each set of parts that share code. If every lazy part imports the entry point, the first
  // load is a single chunk, which compresses better.
  return eager.has(file) ? read(file) : `import ${JSON.stringify(join(out, ENTRY))};\n${read(file)}`;
}

const setup = (build) => {
  build.onLoad({ filter: /\.js$/ }, async ({ path }) => ({ contents: await sourceOf(relative(out, path)) }));
};
await bundle(SHARED, { plugins: [{ name: 'sources', setup }] });
// The SDK looks for its worker next to its own code.
writeFileSync(join(out, 'ui/worker.js'), "import '../client/encryption/worker.js';\n");

const launcher = readFileSync('web/client/ui/launcher.js', 'utf8').replace("'@parley/client/ui'", "'./index.js'");
writeFileSync(join(out, 'ui/launcher.js'), (await esbuild.transform(launcher, { format: 'esm', minify: true })).code);
