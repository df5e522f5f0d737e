// Writes the service worker of the built web app, with the manifest for its offline cache: a version, and the hash of
// each file. page.sh runs it.
// usage: node page-manifest.mjs OUTPUT_DIRECTORY
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The rest is for other pages and for tests, or is a library that only some users need. */
const CACHED = [
  /^(index\.html|icon\.svg|manifest\.webmanifest)$/,
  /^app\/(boot|main|.*-[A-Z\d]{8})\.js$/,
  /^app\/.*\.(css|png|svg)$/,
  /^lib\/(emoji|markdown)\.js$/,
];

const [out] = process.argv.slice(2);
const hash = (/** @type {string | Buffer} */ content) => createHash('sha256').update(content).digest('base64');
const files = Object.fromEntries(
  readdirSync(out, { recursive: true, encoding: 'utf8' })
    .filter((file) => CACHED.some((pattern) => pattern.test(file)))
    .sort()
    .map((file) => [file.replace('index.html', './'), hash(readFileSync(join(out, file)))]),
);
// The worker caches a language's table only for those who use it.
const tables = Object.fromEntries(
  readdirSync(new URL('../../web/client/view/texts', import.meta.url)).flatMap((name) => {
    const language = name.slice(0, -3);
    return Object.keys(files).flatMap((file) => (file.slice(0, -12) === `app/${language}` ? [[file, language]] : []));
  }),
);
const worker = readFileSync(new URL('../../web/app/worker.js', import.meta.url), 'utf8');
const release = { version: hash(JSON.stringify(files) + worker).slice(0, 16), files, tables };
writeFileSync(join(out, 'worker.js'), `globalThis.release = ${JSON.stringify(release)};\n${worker}`);
