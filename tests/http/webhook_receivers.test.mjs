// The sample receivers skip repeated events, but not the events of another tenant or era with the same chat ID and seq.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { Tickets } from '../../examples/support/tickets.mjs';
import { freePort, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { caller } from '../lib/level10.mjs';
import { addFamily } from '../lib/level13.mjs';
import { startServer } from '../lib/server.mjs';

const SECRET = randomBytes(32).toString('base64');

/** Runs the receiver of the webhooks guide. `printed` returns its lines. */
async function startReceiver(t) {
  const [dir, port] = [tempDir('receiver'), await freePort(1)];
  const [, code] = /## Receive events.*?```js\n(.*?)```/s.exec(readFileSync('docs/guides/webhooks.md', 'utf8'));
  symlinkSync(resolve('tests/http/node_modules'), join(dir, 'node_modules'));
  writeFileSync(join(dir, 'hook.key'), SECRET);
  writeFileSync(join(dir, 'receiver.mjs'), code.replace('listen(8000)', `listen(${port}, '127.0.0.1')`));
  const child = run(process.execPath, ['receiver.mjs'], { cwd: dir, stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.kill());
  let printed = '';
  child.stdout.setEncoding('utf8').on('data', (text) => (printed += text));
  const url = `http://127.0.0.1:${port}`;
  await until('the receiver listens', () => fetch(url).catch(() => false));
  return { url, printed: () => printed.split('\n').slice(0, -1) };
}

/** Forwards each request twice. `accepted` has the text of each event that the receiver has accepted both times. */
async function startRepeater(t, url) {
  const accepted = new Set();
  const repeater = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    const headers = Object.entries(request.headers).filter(([name]) => name.startsWith('webhook-'));
    for (let i = 0; i < 2; i++) assert.equal((await fetch(url, { method: 'POST', headers, body })).status, 204);
    response.writeHead(204).end();
    for (const event of JSON.parse(body).events) accepted.add(event.body);
  }).listen(0, '127.0.0.1');
  await once(repeater, 'listening');
  t.after(() => repeater.close().closeAllConnections());
  return { url: `http://127.0.0.1:${repeater.address().port}`, accepted };
}

test('the receiver in the webhooks guide processes the messages of two tenants and two eras once', async (t) => {
  const receiver = await startReceiver(t);
  const { url, accepted } = await startRepeater(t, receiver.url);
  const server = await startServer({ settings: { PUSH_ALLOW: '127.0.0.0/8' } });
  t.after(() => server.stop());
  const backend = caller(server, addFamily(server.data));
  writeFileSync(join(server.data, 'hook.key'), SECRET, { mode: 0o600 });
  const hook = [`url = "${url}"`, 'secret_file = hook.key', 'events = message'];
  appendFileSync(join(server.data, 'cluster.conf'), `hook\n    search\n        ${hook.join('\n        ')}\n`);
  await server.restart();
  const chat = 'general';
  for (const tenant of ['org-1', 'org-2']) await backend('chat.create', { tenant, chat, name: 'A', members: ['ann'] });
  const [store, copy] = [join(server.data, 'store1'), tempDir('copy')];
  await server.kill('SIGTERM');
  cpSync(store, copy, { recursive: true });
  await server.start();

  async function deliver(tenant, body) {
    const { seq } = await backend('send', { tenant, chat, as: 'ann', body });
    await server.until(`the receiver has accepted "${body}"`, () => accepted.has(body));
    return seq;
  }
  assert.deepEqual([await deliver('org-1', 'first'), await deliver('org-2', 'second')], [2, 2]);

  await server.kill('SIGTERM');
  rmSync(store, { recursive: true });
  cpSync(copy, store, { recursive: true });
  execFileSync(parley, ['store', 'new-era', store], { stdio: 'pipe' });
  await server.start();
  assert.equal(await deliver('org-1', 'restored'), 2);

  await deliver('org-1', 'last');
  await until('the output is complete', () => receiver.printed().at(-1)?.endsWith('last'));
  assert.deepEqual(receiver.printed(), [
    'org-1 general text ann first',
    'org-2 general text ann second',
    'org-1 general text ann restored',
    'org-1 general text ann last',
  ]);
});

test('the support desk shows a question that reuses a seq in a new era', async () => {
  const tickets = new Tickets({ call: async () => {} });
  const chat = await tickets.create('vic');
  async function previewAfter(era, seq, body) {
    await tickets.receive({ chat, era, events: [{ type: 'message', kind: 'text', sender: 'vic', seq, body }] });
    return tickets.queue.get(chat).preview;
  }
  assert.equal(await previewAfter('1', 5, 'lost'), 'lost');
  assert.equal(await previewAfter('1', 4, 'repeated'), 'lost');
  assert.equal(await previewAfter('2', 4, 'restored'), 'restored');
});
