// Starts parley with a temporary data directory, bundles the front end and starts the marketplace's backend.
// usage: node start.mjs [PORT [CHAT_PORT]]    PARLEY selects the server binary.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { startParley } from '../lib/parley.mjs';
import { startMarketplace } from './backend.mjs';

const path = (name) => fileURLToPath(new URL(name, import.meta.url));
const { url, ...settings } = startParley({
  config: new URL('cluster.conf', import.meta.url),
  rights: 'read,send,manage,users,as,admin',
  ports: process.argv.slice(2),
});

const { outputFiles } = await build({
  entryPoints: [path('app.jsx')],
  bundle: true,
  write: false,
  format: 'esm',
  jsx: 'automatic',
  preserveSymlinks: true, // npm links @parley/client, which must use this project's libraries
});
const files = { '/': readFileSync(path('index.html')), '/app.js': outputFiles[0].contents };
await startMarketplace({ ...settings, files });
console.log(`The marketplace is running.\n  buyer   ${url}/?user=ann\n  seller  ${url}/?user=bob`);
