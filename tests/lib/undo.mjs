// Runs the tools of scripts/undo against test servers.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { run } from './cluster.mjs';

const tool = fileURLToPath(new URL('../../scripts/undo', import.meta.url));
const RIGHTS = 'read,send,manage,import,as,users,export,erase,admin';
let requests = 0;

/**
 * Creates a key with the permissions that the tools need, and a function that sends a request which must succeed.
 *
 * @param {import('./server.mjs').Server} server
 * @param {string} name
 * @param {string} [tenant] A tenant or a family.
 */
export async function operate(server, name, tenant = 'default') {
  const key = server.command('key', 'make', name, '--rights', RIGHTS, '--tenant', tenant);
  server.child.kill('SIGHUP');
  await server.until('the key works', async () => (await server.call(key, 'chat.list', {})).status !== 401);
  const call = async (type, fields) => {
    const { status, frame, text } = await server.call(key, type, { client_msg_id: `r${++requests}`, ...fields });
    assert.equal(status, 200, `${type}: ${text}`);
    return frame;
  };
  return { server, url: server.url, key, call };
}

/**
 * Starts a tool. `ended` resolves with its exit status and output.
 *
 * @param {string[]} args
 * @param {{ url: string, key: string }} to
 * @param {{ url: string, key: string }} [from]
 */
export function startUndo(args, to, from) {
  const env = { ...process.env, PARLEY_KEY: to.key, PARLEY_TRIAL_KEY: from?.key ?? '' };
  const urls = ['--to', to.url, ...(from ? ['--from', from.url] : [])];
  const child = run('python3', ['-B', tool, ...args, ...urls], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) child[name].setEncoding('utf8').on('data', (text) => (output[name] += text));
  return { child, ended: new Promise((resolve) => child.on('close', (status) => resolve({ status, ...output }))) };
}

/** @type {(...args: Parameters<typeof startUndo>) => Promise<{ status: number, stdout: string, stderr: string }>} */
export const undo = (...args) => startUndo(...args).ended;
