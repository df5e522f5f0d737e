// Adds the libraries, icons and styles to the built web app, and writes its preload list. page.sh runs it.
// usage: node page-libraries.mjs PACKAGES_DIRECTORY OUTPUT_DIRECTORY
import { appendFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { libraries } from './modules.mjs';

const [packages, out] = process.argv.slice(2).map((path) => resolve(path));
const esbuild = createRequire(`${packages}/`)('esbuild');
const read = (...path) => readFileSync(join(...path), 'utf8');

/** Writes the licences of the packages that contain these files. */
function writeLicences(files) {
  const folders = new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []));
  const texts = [...folders].sort().map((relative) => {
    const folder = resolve(packages, relative);
    const about = JSON.parse(read(folder, 'package.json'));
    const file = readdirSync(folder).find((entry) => /^(licen[sc]e|copying)/i.test(entry));
    return `${about.name} ${about.version}\n\n${file ? read(folder, file) : `Licence: ${about.license}\n`}`;
  });
  for (const text of texts) appendFileSync(join(out, 'lib/LICENSES.txt'), `${text}\n\n`);
}

/** Bundles a module with the packages that it imports from `resolveDir`. Returns the files that went into the bundle. */
async function writeBundle(contents, resolveDir, outfile) {
  const { metafile } = await esbuild.build({
    stdin: { contents, resolveDir },
    absWorkingDir: packages,
    outfile,
    bundle: true,
    format: 'esm',
    minify: true,
    charset: 'utf8',
    legalComments: 'none', // see writeLicences()
    metafile: true,
  });
  return Object.keys(metafile.inputs);
}

async function addLibraries() {
  const minifyCss = (css) => esbuild.transformSync(css, { loader: 'css', minify: true }).code;
  for (const [name, source] of Object.entries(libraries(minifyCss)))
    writeLicences(await writeBundle(source, packages, join(out, 'lib', `${name}.js`)));
}

/**
 * Replaces the SDK's imports of its encryption libraries, which are pinned in web/package.json, with a bundle. The
 * WebAssembly module has 8 MB, so it is compressed here and not at every start of an edge (edge/http/http_static.h).
 */
async function addEncryption() {
  const folder = join(out, 'client/encryption');
  const imports = join(folder, 'libraries.js');
  writeLicences(await writeBundle(read(imports), resolve('web'), imports));
  const wasm = 'pkg/matrix_sdk_crypto_wasm_bg.wasm';
  const bytes = readFileSync(join('web/node_modules/@matrix-org/matrix-sdk-crypto-wasm', wasm));
  mkdirSync(join(folder, 'pkg'));
  writeFileSync(join(folder, `${wasm}+gzip`), gzipSync(bytes));
}

/**
 * Adds preload links for the modules that main.js imports statically, so that the browser fetches them in parallel.
 * Modules that are loaded with import() are not preloaded.
 */
async function addPreloads() {
  const { metafile } = await esbuild.build({
    entryPoints: ['app/main.js'],
    absWorkingDir: out,
    bundle: true,
    format: 'esm',
    write: false,
    metafile: true,
    logLevel: 'error',
  });
  const eager = new Set(['app/main.js']);
  for (const file of eager)
    for (const { path, kind } of metafile.inputs[file].imports) if (kind === 'import-statement') eager.add(path);
  const links = [...eager].sort().map((file) => `  <link rel="modulepreload" href="${file}">\n`);
  const page = read(out, 'index.html').replace(/^ *<script type="module"/m, (script) => links.join('') + script);
  writeFileSync(join(out, 'index.html'), page);
}

const COMMENTS = /^ *\/\*\*.*?\*\/|\/\*\* @[^\n]*?\*\/ ?|(?:^ *|(?<=[;,{(]) )\/\/ [^\n]*/gms;
const compile = async (code) => (await esbuild.transform(code, { minifyWhitespace: true })).code;

/** Blanks a module's comments. The line numbers in stack traces still match the source. */
async function removeComments(file) {
  const source = read(out, file);
  const code = source.replace(COMMENTS, (comment) => comment.replace(/.+/g, ''));
  if ((await compile(code)) !== (await compile(source)))
    throw new Error(`${file}: a string contains text that looks like a comment; escape one of its slashes`);
  writeFileSync(join(out, file), code);
}

const files = readdirSync(out, { recursive: true, encoding: 'utf8' });
await Promise.all(files.filter((file) => /^(app|client)\/.*\.js$/.test(file)).map(removeComments));
mkdirSync(join(out, 'lib'), { recursive: true });
await addLibraries();
await addEncryption();
await addPreloads();
