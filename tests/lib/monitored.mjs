// Helpers for tests that put a known load on a cluster, and compare it with the logs and metrics.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { Client } from './client.mjs';
import { freePort, sleep } from './cluster.mjs';
import { slotOf } from './slots.mjs';

/** @typedef {import('./cluster.mjs').Cluster} Cluster */

export const SLOW_MS = 1200;

/**
 * Configures an admin port for each node and returns the addresses.
 * @param {Cluster} cluster
 */
export async function addAdmins(cluster) {
  const conf = join(cluster.data, 'cluster.conf');
  const targets = [];
  let text = readFileSync(conf, 'utf8');
  for (const name of cluster.names()) {
    const port = await freePort(0);
    targets.push(`127.0.0.1:${port}`);
    text = text.replace(new RegExp(`^( +)${name}\n( +)role = .*\n`, 'm'), `$&$2admin = ${port}\n`);
  }
  writeFileSync(conf, text);
  return targets;
}

/**
 * Configures and serves a moderation webhook. It delays the text "slow-text" by SLOW_MS, and rejects "rude-text".
 * @param {Cluster} cluster
 */
export async function addModeration(cluster) {
  const port = await freePort(0);
  const server = createServer(async (request, response) => {
    const body = await readText(request);
    if (body.includes('slow-text')) await sleep(SLOW_MS);
    response.end(JSON.stringify(body.includes('rude-text') ? { refuse: 'Do not write rude-text.' } : {}));
  });
  await once(server.listen(port, '127.0.0.1').unref(), 'listening');
  writeFileSync(join(cluster.data, 'hook.key'), randomBytes(32).toString('base64'), { mode: 0o600 });
  const keys = [
    `url = "http://127.0.0.1:${port}/"`,
    'secret_file = hook.key',
    'before_default = allow',
    'before_ms = 5000',
  ];
  appendFileSync(join(cluster.data, 'cluster.conf'), `\nhook\n    moderation\n        ${keys.join('\n        ')}\n`);
  cluster.env.all = { ...cluster.env.all, PUSH_ALLOW: '127.0.0.1' };
}

/**
 * Returns a user or chat ID that belongs to one of the cluster's two shards.
 * @param {Cluster} cluster
 * @param {number} shard
 * @param {string} prefix
 */
export function idOnShard(cluster, shard, prefix) {
  const hashKey = readFileSync(join(cluster.data, 'cluster.conf'), 'utf8').match(/hash_key = "(\w+)"/)[1];
  for (let i = 0; ; i++) {
    if (Math.floor(slotOf(hashKey, `default/${prefix}-${i}`) / 2048) === shard) return `${prefix}-${i}`;
  }
}

// A client that does not retry the error named in `expected`.
export class ExpectingClient extends Client {
  expected = '';

  /** @param {{ name?: string }} event */
  answer(event) {
    super.answer(event.name === this.expected ? { ...event, retry: 'no' } : event);
  }
}
