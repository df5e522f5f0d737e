// Writes a copy of the built web app in which main.js contains the preloaded modules. Each login in a browser test
// starts with an empty cache, and requesting these modules one by one would double its CPU time.
//
// usage: bundle.mjs OUTPUT_DIRECTORY
import { createHash } from 'node:crypto';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';

const MAIN = 'app/main.js';
const PRELOAD = /^ *<link rel="modulepreload" href="(.*)">\n/gm;
const esbuild = createRequire(`${resolve('build/page')}/`)('esbuild');
const dir = resolve(process.argv[2]);

const read = (file) => readFileSync(join(dir, file), 'utf8');
const write = (file, text) => writeFileSync(join(dir, file), text);
const specifier = (from, to) => `./${relative(dirname(from), to)}`;
const reexport = ({ exports }, rename, from) => `export { ${exports.map(rename).join(', ')} } from '${from}';\n`;
const build = (options) =>
  esbuild.build({ absWorkingDir: dir, format: 'esm', charset: 'utf8', write: false, metafile: true, ...options });

// The modules that the encryption worker shares with the page stay separate, because a worker cannot run main.js.
async function selectModules() {
  const sources = { absWorkingDir: resolve('web'), packages: 'external' }; // the built worker is compressed
  const { metafile } = await build({ ...sources, entryPoints: ['client/encryption/worker.js'], bundle: true });
  const preloaded = [...read('index.html').matchAll(PRELOAD)].map((match) => match[1]);
  return preloaded.filter((file) => file !== MAIN && !(file in metafile.inputs));
}

async function bundle(files) {
  const modules = Object.values((await build({ entryPoints: files, outdir: 'unused' })).metafile.outputs);
  const all = modules.map((one, i) => reexport(one, (name) => `${name} as ${name}$${i}`, `./${one.entryPoint}`));
  const dynamic = new Set(); // these keep their preload links, so that import() still works offline
  function keepOthers({ kind, path, resolveDir }) {
    const file = relative(dir, join(resolveDir, path));
    if (kind === 'dynamic-import') dynamic.add(file);
    const isBundled = kind !== 'dynamic-import' && (file === MAIN || files.includes(file));
    return isBundled ? null : { path: specifier(MAIN, file), external: true };
  }
  const { outputFiles } = await build({
    stdin: { contents: `import './${MAIN}';\n${all.join('')}`, resolveDir: dir },
    bundle: true,
    ignoreAnnotations: true, // the repository's package.json declares that main.js has no side effects
    plugins: [{ name: 'others', setup: (plugin) => plugin.onResolve({ filter: /./ }, keepOthers) }],
  });
  write(MAIN, outputFiles[0].text);
  // Lazy modules and tests import the original paths, and must get the instances in the bundle.
  for (const [i, one] of modules.entries()) {
    const text = reexport(one, (name) => `${name}$${i} as ${name}`, specifier(one.entryPoint, MAIN));
    write(one.entryPoint, text);
  }
  const page = read('index.html').replace(PRELOAD, (link, file) => (dynamic.has(file) ? link : ''));
  write('index.html', page);
}

// The service worker verifies each file against the manifest in its first line.
function updateManifest() {
  const hash = (text) => createHash('sha256').update(text).digest('base64');
  const entry = (_, file) => `"${file}":"${hash(read(file === './' ? 'index.html' : file))}"`;
  write('worker.js', read('worker.js').replace(/"(\.\/|[^"]+\.js)":"[^"]{44}"/g, entry));
}

rmSync(dir, { recursive: true, force: true });
cpSync('build/web', dir, { recursive: true });
await bundle(await selectModules());
updateManifest();
