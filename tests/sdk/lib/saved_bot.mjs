// Runs the Python SDK's encrypted bot whose folder is in tests/data/sdk.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { recoveryKeyOf } from '../../client/lib/encryption/site.mjs';
import { python } from './backends.mjs';
import { library } from './crypto.mjs';

/** @typedef {import('../../lib/server.mjs').Server} Server */

export const BOT = 'python-keys';

/**
 * Opens the bot, runs calls of encrypted_bot_driver.py, closes it, and returns their results.
 * @param {string} root The tree that has the SDK.
 * @param {Server} server
 * @param {string} folder
 * @param {Array<[name: string, args: object]>} calls
 */
export async function runBot(root, server, folder, ...calls) {
  const options = { url: server.url, user: BOT, tokens: [server.token(BOT)], folder, recovery_key: recoveryKeyOf(BOT) };
  const [program, ...args] = [...python(root), 'sdk/python/tests/encrypted_bot_driver.py', JSON.stringify(options)];
  const env = { ...process.env, PARLEY_CRYPTO: library() };
  const running = promisify(execFile)(program, args, { env, timeout: 120000 });
  running.child.stdin.end(calls.map((call) => `${JSON.stringify(call)}\n`).join(''));
  const lines = (await running).stdout.trim().split('\n');
  const outcomes = lines.map((line) => JSON.parse(line)).filter(({ event }) => !event);
  for (const { error } of outcomes) assert.ifError(error);
  return outcomes.slice(1).map(({ result }) => result);
}

/** Returns the IDs of the devices that the bot has published. @param {Server} server */
export async function botDevices(server) {
  const { frame } = await server.call(server.token(BOT), 'keys.query', {});
  return frame.members[0].devices.map(({ id }) => id);
}
