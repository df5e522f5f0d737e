// Tests that tokens and login codes stay valid through an upgrade and a downgrade.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { parley } from '../../lib/cluster.mjs';
import { startServer } from '../../lib/server.mjs';
import { version } from '../../lib/versions.mjs';

const previous = version('previous');

test('tokens from the command and the server of each version work with both', { skip: previous.skip }, async (t) => {
  const old = previous.binary;
  const server = await startServer({ binary: old });
  t.after(() => server.stop());

  /** @type {(binary: string, ...options: string[]) => string} */
  const sign = (binary, ...options) =>
    execFileSync(binary, ['token', 'ann', ...options, '--data', server.data], { encoding: 'utf8' }).trim();

  /** @type {(token: string | null, type: string, fields: object) => Promise<any>} */
  const call = async (token, type, fields) => {
    const { status, frame } = await server.call(token, type, fields);
    assert.equal(status, 200, `${server.binary} rejected ${type}: ${frame.message}`);
    return frame;
  };

  const tokens = [old, parley].flatMap((binary) => [sign(binary, '--name', 'Zoë'), sign(binary, '--app', '--guest')]);
  tokens.push(...[old, parley].map((binary) => sign(binary, '--agent', 'Helper')));
  const addAndUseTokens = async () => {
    for (const binary of [old, parley]) {
      const login = await call(null, 'account.code', { code: sign(binary, '--once'), client_msg_id: randomUUID() });
      tokens.push(login.token);
    }
    for (const token of tokens) await call(token, 'chats', {});
  };

  await addAndUseTokens();
  for (const binary of [parley, old]) {
    server.binary = binary;
    await server.restart();
    await addAndUseTokens();
  }
});
