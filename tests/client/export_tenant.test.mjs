// Runs examples/export_tenant.mjs with the commands of docs/operations/user-data.md.
import assert from 'node:assert/strict';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { commandsOf, runAsWritten } from '../lib/drill.mjs';
import { startServer } from '../lib/server.mjs';
import { operate } from '../lib/undo.mjs';

test("an export has all of one tenant's users, messages and files, and nothing of another", async (t) => {
  const dir = tempDir('export');
  const server = await startServer({ data: `${dir}/data` });
  t.after(() => server.stop());
  const conf = `${server.data}/cluster.conf`;
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(/tenants = .*/, 'tenants = "default org-*"'));
  await server.restart();
  const family = await operate(server, 'family', 'org-*');
  const call = (type, fields) => family.call(type, { tenant: 'org-17', ...fields });

  // Both lists are longer than a page.
  const users = Array.from({ length: 101 }, (_, i) => `user${i}`);
  const bodies = Array.from({ length: 200 }, (_, i) => `text${i}`);
  for (const user of users) await call('user.set', { user, name: `Name of ${user}` });
  const { chat } = await call('chat.create', { as: 'user0', name: 'General', members: ['user1'] });
  const messages = bodies.map((body) => ({ as: 'user1', client_msg_id: body, body, ts_ms: Date.now() - 1000 }));
  await call('chat.import', { chat, messages });
  await call('message.delete', { chat, seq: (await call('send', { as: 'user0', chat, body: 'deleted' })).seq });
  const [direct, file] = [
    { as: 'user0', to: 'user2' },
    { content_type: 'image/png', size: 7 },
  ];
  const { url, ref } = await call('upload', { ...direct, ...file });
  const put = { method: 'PUT', body: 'picture', headers: { 'Content-Type': file.content_type } };
  assert.ok((await fetch(new URL(url, server.url), put)).ok);
  await call('send', { ...direct, body: 'direct', attachments: [{ ref, name: 'a.png', ...file }] });
  await call('send', { ...direct, tenant: 'org-18', body: 'another customer' });

  symlinkSync(resolve('examples/export_tenant.mjs'), `${dir}/export_tenant.mjs`);
  const script = commandsOf('Exporting a tenant', 'user-data')
    .join(' && ')
    .replace('http://127.0.0.1:8080', server.url);
  const { code, text } = await runAsWritten(script, dir);
  assert.equal(code, 0, text);
  const read = (path) => readFileSync(`${dir}/org-17-export/${path}`, 'utf8');
  const values = (list, field) =>
    read(`${list}.jsonl`)
      .trim()
      .split('\n')
      .flatMap((line) => JSON.parse(line)[field] ?? [])
      .sort();
  assert.deepEqual(values('users', 'name'), users.map((user) => `Name of ${user}`).sort());
  assert.deepEqual(values('chats', 'kind'), ['direct', 'group']);
  assert.deepEqual(values('members', 'user'), ['user0', 'user0', 'user1', 'user2']);
  assert.deepEqual(values('messages', 'body'), [...bodies, 'direct'].sort());
  assert.deepEqual(
    values('messages', 'attachments').map(({ name, path }) => [name, read(path)]),
    [['a.png', 'picture']],
  );
  assert.match((await runAsWritten(script, dir)).text, /EEXIST/);
});
