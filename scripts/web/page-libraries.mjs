// Adds the libraries, icons and styles to the built web app. page.sh runs it.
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

mkdirSync(join(out, 'lib'), { recursive: true });
await addLibraries();
await addEncryption();
