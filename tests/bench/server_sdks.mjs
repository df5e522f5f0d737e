// Measures the CPU time that a backend spends on one call of the server SDKs.
// usage: PARLEY=BINARY SDK_PYTHON=PYTHON node tests/bench/server_sdks.mjs [ROUNDS [TREE]]
//
// Each client sends direct messages to 2,000 users of one `parley serve`, with 32 calls in flight: the JavaScript SDK
// with `fetch` and with `httpTransport`, and Python's `AsyncBackend` and `Backend`, the latter from threads. They take
// turns in 3 rounds. Each measurement has a new process, which warms up first, and counts the CPU time of all its
// threads. TREE selects the SDKs of another source tree.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { put } from './results.mjs';

const ROUNDS = Number(process.argv[2] ?? 3);
const TREE = resolve(process.argv[3] ?? '.');
const PYTHON = process.env.SDK_PYTHON ?? 'python3';
const USERS = 2000;
const IN_FLIGHT = 32;

/** Returns a program that prints its milliseconds per call. @param {string} transport An expression. */
const javascript = (transport) => `
import { Backend } from '${TREE}/web/client/server/index.js';
const backend = new Backend({ url: process.env.PARLEY_URL, key: process.env.PARLEY_KEY, transport: ${transport} });
async function notify(passes) {
  let next = 0;
  const work = async () => {
    while (next < passes * ${USERS}) await backend.call('send', { to: 'user' + (next++ % ${USERS}), body: 'Shipped.' });
  };
  await Promise.all(Array.from({ length: ${IN_FLIGHT} }, work));
}
await notify(3); // until the code is optimized
const start = process.cpuUsage();
await notify(2);
const { user, system } = process.cpuUsage(start);
console.log((user + system) / 1000 / (2 * ${USERS}));`;

const PYTHON_ASYNC = `
import asyncio, os, time
from parley_server import AsyncBackend

async def notify(backend, count):
    users = iter(range(count))
    async def work():
        for user in users:
            await backend.send(to=f"user{user}", body="Shipped.")
    await asyncio.gather(*(work() for _ in range(${IN_FLIGHT})))

async def main():
    async with AsyncBackend(os.environ["PARLEY_URL"], os.environ["PARLEY_KEY"]) as backend:
        await notify(backend, 100)
        start = time.process_time()
        await notify(backend, ${USERS})
        print((time.process_time() - start) * 1000 / ${USERS})

asyncio.run(main())`;

const PYTHON_THREADS = `
import os, time
from concurrent.futures import ThreadPoolExecutor
from parley_server import Backend

with Backend(os.environ["PARLEY_URL"], os.environ["PARLEY_KEY"]) as backend, ThreadPoolExecutor(${IN_FLIGHT}) as pool:
    def notify(count):
        list(pool.map(lambda user: backend.send(to=f"user{user}", body="Shipped."), range(count)))
    notify(100)
    start = time.process_time()
    notify(${USERS})
    print((time.process_time() - start) * 1000 / ${USERS})`;

const node = [process.execPath, '--input-type=module', '-e'];
const http = `${TREE}/web/client/server/http.js`;
/** @type {Record<string, string[]>} */
const commands = {
  node_fetch: [...node, javascript('undefined')],
  ...(existsSync(http) && { node_http: [...node, javascript(`(await import('${http}')).httpTransport()`)] }),
  python_async: [PYTHON, '-B', '-c', PYTHON_ASYNC],
  python_threads: [PYTHON, '-B', '-c', PYTHON_THREADS],
};

const server = await startServer({ settings: { EDGE_RATE: 1000000, EDGE_BURST: 1000000 } });
try {
  const key = server.command('key', 'make', 'bench', '--rights', 'send');
  await until('the key is loaded', async () => (await server.call(key, 'ping')).status === 200);
  const env = { PARLEY_URL: server.url, PARLEY_KEY: key, PYTHONPATH: `${TREE}/sdk/python/src` };
  for (let round = 0; round < ROUNDS; round++)
    for (const [name, [program, ...args]] of Object.entries(commands)) {
      const { stdout } = await promisify(execFile)(program, args, { env: { PATH: process.env.PATH, ...env } });
      put(`server_sdk_${name}_cpu`, Number(stdout), 'ms/call');
    }
} finally {
  await server.stop();
}
