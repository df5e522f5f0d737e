// Runs the example backend for link previews against a server and a local web site.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { freePort, run, until } from '../lib/cluster.mjs';
import { caller } from '../lib/level10.mjs';
import { startServer } from '../lib/server.mjs';

execFileSync('scripts/npm-install.sh', ['examples/link_previews']);
const { fetchPreview, firstLink } = await import('../../examples/link_previews/preview.mjs');

const LEGACY_PAGE = `<META CHARSET=windows-1252><!-- <title>Draft</title> --><title>Caf\xe9 &mdash; 5 \x80</title>
  <meta data-note="a > b" NAME=Description content=Cr&egrave;me>`;
const PAGE = `<title>Bakery</title><meta content="Rye &amp; wheat" property="og:title">
  <meta name='description' content='It&#x27;s warm'>`;

async function startSite(t, address = '127.0.0.1', beforeResponse = async () => {}) {
  const requests = [];
  const site = createServer(async ({ url }, response) => {
    requests.push(url);
    await beforeResponse();
    const location = url === '/loop' ? url : url.split('?to=')[1];
    if (location) return response.writeHead(302, { location }).end();
    response.writeHead(200, { 'content-type': url === '/file' ? 'application/pdf' : 'text/html' });
    if (url === '/endless') response.write(PAGE.padEnd(400000));
    else response.end(url === '/legacy' ? LEGACY_PAGE : PAGE, 'latin1');
  }).listen(0, address);
  await once(site, 'listening');
  t.after(() => {
    site.close();
    site.closeAllConnections();
  });
  return { url: `http://${address}:${site.address().port}`, requests };
}

test('the first link excludes punctuation and code', () => {
  assert.equal(firstLink('(see https://a.example/b).'), 'https://a.example/b');
  assert.equal(firstLink('https://a.example/C_(language)!'), 'https://a.example/C_(language)');
  assert.equal(firstLink('`https://a.example` **www.b.example**'), 'https://www.b.example');
  assert.equal(firstLink('README.md'), undefined);
});

test('a fetch is bounded, and reaches a private address only if it is allowed', async (t) => {
  const [site, internal] = [await startSite(t), await startSite(t, '127.0.0.2')];
  const preview = (path) => fetchPreview(site.url + path, ['127.0.0.1']);
  await assert.rejects(fetchPreview(internal.url), /not a public address/);
  await assert.rejects(fetchPreview(internal.url.replace('127.0.0.2', '[::ffff:127.0.0.2]')), /not a public address/);
  await assert.rejects(preview(`/?to=${internal.url}`), /not a public address/);
  assert.deepEqual(internal.requests, []);
  assert.equal((await preview('/?to=/endless')).title, 'Rye & wheat');
  assert.equal(await preview('/loop'), undefined);
  assert.equal(await preview('/file'), undefined);
});

test('a page is read with its own charset, entities and unquoted attributes', async (t) => {
  const url = `${(await startSite(t)).url}/legacy`;
  assert.deepEqual(await fetchPreview(url, ['127.0.0.1']), { url, title: 'Café — 5 €', description: 'Crème' });
});

/** Starts a server with a webhook for all tenants, and the backend with a key for the tenant `default`. */
async function startBackend(t) {
  const server = await startServer({ settings: { PUSH_ALLOW: '127.0.0.0/8', CLUSTER_TENANTS: 'default other' } });
  t.after(() => server.stop());
  const port = await freePort(0);
  writeFileSync(`${server.data}/hook.key`, randomBytes(32).toString('base64'), { mode: 0o600 });
  const key = server.command('key', 'make', 'previews', '--rights', 'send,as', '--tenant', 'default');
  writeFileSync(`${server.data}/previews.key`, key);
  const hook = [`url = "http://127.0.0.1:${port}"`, 'secret_file = hook.key', 'events = "message changed"'];
  appendFileSync(`${server.data}/cluster.conf`, `hook\n    previews\n        ${hook.join('\n        ')}\n`);
  const args = ['examples/link_previews/backend.mjs', server.url, server.data, port, '127.0.0.1'];
  const backend = run(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  let errors = '';
  backend.stderr.setEncoding('utf8').on('data', (text) => (errors += text));
  t.after(() => backend.kill());
  await Promise.all([once(backend.stdout, 'data'), server.restart()]);
  return { server, errors: () => errors };
}

test("another tenant's edit adds no preview to the message with the same chat ID and seq", async (t) => {
  const site = await startSite(t);
  const { server, errors } = await startBackend(t);
  const annIn = (tenant) => caller(server, server.token('ann', { tenant }));
  const chat = 'general';
  for (const tenant of ['default', 'other']) {
    const key = server.command('key', 'make', tenant, '--rights', 'manage', '--tenant', tenant);
    await caller(server, key)('chat.create', { chat, name: 'General', members: ['ann'] });
    await annIn(tenant)('send', { chat, body: 'No link' });
  }
  await annIn('other')('message.edit', { chat, seq: 2, body: site.url });
  const lastSeq = async () => (await annIn('default')('history', { chat })).last_seq;
  await until('the backend has handled the edit', async () => errors() || (await lastSeq()) > 2);
  assert.equal(await lastSeq(), 2);
  assert.match(errors(), /not for the tenant other/);
});

test('the backend adds, replaces and removes a preview, and keeps other metadata', async (t) => {
  let isPaid = false;
  const site = await startSite(t, '127.0.0.1', () => until('the order is paid', () => isPaid));
  const { server } = await startBackend(t);
  const call = async (type, fields) => (await server.call(server.token('ann'), type, fields)).frame;
  const write = (type, fields) => call(type, { ...fields, client_msg_id: randomUUID() });
  const { chat, seq } = await write('send', { to: 'bob', body: `See ${site.url}/a.`, metadata: { order: 'pending' } });
  const metadata = async () => (await call('history', { chat })).messages.find((one) => one.seq === seq).metadata;
  const previews = (url) => until(`the preview is ${url}`, async () => (await metadata()).link_preview?.url === url);

  await until('the page is loading', () => site.requests.length === 1);
  await write('message.edit', { chat, seq, metadata: { order: 'paid' } });
  await until('the edit has caused a second fetch', () => site.requests.length === 2);
  isPaid = true;
  const edits = async () => (await call('history', { chat })).messages.filter((one) => one.kind === 'edited');
  await until('both fetches have ended', async () => (await edits()).length === 3);
  await previews(`${site.url}/a`);
  assert.deepEqual((await metadata()).link_preview, {
    url: `${site.url}/a`,
    title: 'Rye & wheat',
    description: "It's warm",
  });
  // A late event would show the next edit's text, and cause a second fetch. A chat's events arrive in order.
  await write('send', { chat, body: `${site.url}/file` });
  await until('the backend has the events of its own edits', () => site.requests.includes('/file'));
  await write('message.edit', { chat, seq, body: `${site.url}/b` });
  await previews(`${site.url}/b`);
  await write('message.edit', { chat, seq, body: 'Never mind' });
  await previews(undefined);
  assert.deepEqual(await metadata(), { order: 'paid' });
  assert.deepEqual(site.requests, ['/a', '/a', '/file', '/b']);
});
