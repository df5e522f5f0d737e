// Runs a parley server for an example. The server and its temporary data directory last as long as this process.
// The environment variable PARLEY selects the binary.
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/**
 * Returns before the server listens. The server SDK retries until it does.
 * @param {object} options
 * @param {URL} options.config A cluster.conf. It can use token.key, hook.key, and the placeholders below.
 * @param {string} options.rights The permissions of the backend's API key.
 * @param {string[]} options.ports The ports of the example and of parley.
 */
export function startParley({ config, rights, ports: [port = '3000', chatPort = '3001'] }) {
  const [url, chatUrl] = [port, chatPort].map((number) => `http://127.0.0.1:${number}`);
  const parley = resolve(process.env.PARLEY ?? join(ROOT, 'build/release/parley'));
  if (!existsSync(parley)) {
    console.error(`${parley} does not exist; run make in the repository root, or set PARLEY`);
    process.exit(1);
  }

  const data = mkdtempSync(join(tmpdir(), 'parley-example-'));
  process.on('exit', () => rmSync(data, { recursive: true, force: true }));
  const tokenSecret = randomBytes(32).toString('hex');
  const hookSecret = randomBytes(32).toString('base64');
  const settings = readFileSync(config, 'utf8')
    .replaceAll('@URL@', url)
    .replace('@WEB_DIR@', join(ROOT, 'build/web'))
    .replace('@HASH_KEY@', randomBytes(16).toString('hex'));
  const files = { 'token.key': tokenSecret, 'hook.key': hookSecret, 'cluster.conf': settings };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(data, name), text, { mode: 0o600 });
  const key = String(execFileSync(parley, ['key', 'make', 'example', '--rights', rights, '--data', data])).trim();

  const server = spawn(parley, ['serve', '--data', data, '--port', chatPort], {
    cwd: ROOT, // a binary without a web app of its own serves build/web
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  // Audit events are logged at every log level, and would bury the example's own output.
  createInterface(server.stderr).on('line', (line) => line.includes(' event=audit ') || console.error(line));
  server.on('close', (code) => process.exit(code ?? 1));
  process.prependListener('exit', () => server.kill('SIGKILL'));
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => server.kill());
  return { port: Number(port), url, chatUrl, key, tokenSecret, hookSecret };
}
