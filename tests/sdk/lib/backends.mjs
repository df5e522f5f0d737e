// Tests a server SDK against a server, each of this or the previous release. Both languages have the same backend.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { startServer } from '../../lib/server.mjs';

const HOOK_KEY = `${'k'.repeat(43)}=`;

/** Returns the command that runs Python with the SDK of the tree at `root`. @param {string} root */
export const python = (root) => [
  ...['env', `PYTHONPATH=${resolve(root, 'sdk/python/src')}`, 'no_proxy=127.0.0.1'],
  ...['bash', '-c', '. scripts/toolchains.sh && exec "$SDK_PYTHON" "$@"', 'python'],
];

/** For each server SDK, a function that returns the backend's command. `root` is the tree that has the SDK. */
export const BACKENDS = {
  node: (root = '.') => [
    process.execPath,
    'tests/sdk/lib/backend_program.mjs',
    resolve(root, 'web/client/server/index.js'),
  ],
  python: (root = '.') => [...python(root), 'sdk/python/tests/backend_program.py'],
};

/** Starts a server, and returns it with an API key and one webhook request that it has sent. */
async function startWithWebhook(t, binary) {
  let webhook;
  const receiver = createServer(async (request, response) => {
    const body = await text(request);
    webhook ??= { body, headers: request.headers };
    response.end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  t.after(() => receiver.close());
  const server = await startServer({ binary, settings: { MEDIA_FREE_MIN_MIB: 1, PUSH_ALLOW: '127.0.0.0/8' } });
  t.after(() => server.stop());
  const key = server.command('key', 'make', 'backend', '--rights', 'read,send,manage,import,as');
  writeFileSync(join(server.data, 'hook.key'), HOOK_KEY, { mode: 0o600 });
  const hook = [`url = "http://127.0.0.1:${receiver.address().port}/"`, 'secret_file = hook.key', 'events = message'];
  appendFileSync(join(server.data, 'cluster.conf'), `\nhook\n    all\n        ${hook.join('\n        ')}\n`);
  await server.restart();
  await server.call(server.token('bob'), 'send', { to: 'cat', client_msg_id: '1', body: 'hello' });
  return { server, key, webhook: await server.until('the webhook is called', () => webhook) };
}

/**
 * Checks requests, pagination, errors, streams, files, tokens and webhook signatures.
 * @param {import('node:test').TestContext} t
 * @param {string[]} command A result of `BACKENDS`.
 * @param {string} [binary]
 */
export async function assertBackendCompatible(t, [program, ...args], binary) {
  const { server, key, webhook } = await startWithWebhook(t, binary);
  const tokenKey = readFileSync(join(server.data, 'token.key'), 'utf8');
  const given = { url: server.url, key, tokenKey, hookKey: HOOK_KEY, ...webhook };
  const { stdout } = await promisify(execFile)(program, [...args, JSON.stringify(given)]);
  const { chat, token, ...result } = JSON.parse(stdout);
  const bodies = ['file', 'one two', 'silent', 'old'];
  assert.deepEqual(result, { bodies, file: 'cat', event: 'hello', error: 'not_found' });
  const { frame } = await server.call(token, 'chat.get', { chat });
  assert.deepEqual([frame.metadata, frame.unread], [{ kept: 1, added: 2 }, 2]);
}
