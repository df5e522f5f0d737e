// Measures a search of cold history in a distant bucket. tests/bench/cold.mjs describes the method.
// usage: PARLEY=BINARY node tests/bench/cold_search.mjs
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { now, sleep, tempDir } from '../lib/cluster.mjs';
import { Api, ircLines, offload, UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';
import { SlowLink } from '../lib/slow_link.mjs';
import { standIn } from '../lib/storage.mjs';
import { put } from './results.mjs';

const MESSAGES = 100000;
const IMPORT_MESSAGES = 200; // per request
const MATCHES = 40;
const RARE_WORD = 'quokkafarm';
const ROUND_TRIP_MS = 50;
const ROUNDS = 3;

const bucket = await standIn();
const link = await SlowLink.open(bucket.port, ROUND_TRIP_MS);
const keyFile = join(tempDir('cold'), 'cold.key');
writeFileSync(keyFile, `${bucket.key.accessKeyId}\n${bucket.key.secretAccessKey}\n`);
const server = await startServer({
  settings: {
    COLD_DIR: '',
    COLD_S3_URL: `http://127.0.0.1:${link.port}/files`,
    COLD_S3_REGION: bucket.region,
    COLD_S3_KEY_FILE: keyFile,
  },
});

async function importHistory() {
  const key = server.command('key', 'make', 'bench', '--rights', 'send,manage,import');
  await server.restart(UNLIMITED);
  const api = new Api(server, key);
  const { chat } = await api.call('chat.create', { client_msg_id: 'group', name: 'group', members: ['ann'] });
  const lines = ircLines();
  const message = (/** @type {number} */ i) => ({
    client_msg_id: `m${i}`,
    ts_ms: 1.5e12 + i,
    body: i % (MESSAGES / MATCHES) === 200 ? RARE_WORD : lines[i % lines.length].body,
  });
  for (let first = 0; first < MESSAGES; first += IMPORT_MESSAGES)
    await api.call('chat.import', {
      chat,
      messages: Array.from({ length: IMPORT_MESSAGES }, (_, i) => message(first + i)),
    });
  while (!/^parley_store_search_index_backlog\S* 0$/m.test(server.command('status', '--metrics'))) await sleep(500);
}

await importHistory();
await offload(server);
for (let round = 0; round < ROUNDS; round++) {
  await server.restart();
  let fetches = 0;
  bucket.intercept = (_request, _response, name) => {
    fetches += /^\d+\//.test(name) ? 1 : 0;
  };
  const began = now();
  assert.equal((await new Api(server, server.token('ann')).search(RARE_WORD)).length, MATCHES);
  put('cold_search_time', now() - began, 'ms');
  put('cold_search_fetches', fetches, 'fetches');
}
await server.stop();
await link.close();
await bucket.stop();
