// Tests `parley serve --demo`, and the greeting of `parley serve`.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { startDemo } from '../lib/demo.mjs';

async function start(t, options) {
  const server = await startDemo(options);
  t.after(() => server.stop());
  return server;
}

const caller = (server, user) => async (type, fields) => (await server.call(server.token(user), type, fields)).frame;
const chatsOf = async (server, user) => (await caller(server, user)('chats', {})).chats ?? [];

function demoFindings({ binary, data, env }) {
  const { stdout } = spawnSync(binary, ['doctor', '--json', '--data', data], { encoding: 'utf8', env });
  return JSON.parse(stdout).findings.flatMap(({ check, severity }) => (check === 'demo' ? severity : []));
}

test('a new directory gets the content once, and doctor warns of it', async (t) => {
  const server = await start(t);
  assert.doesNotMatch(server.log, /demo content/);
  const ann = caller(server, 'ann');
  const chats = await chatsOf(server, 'ann');
  assert.deepEqual(
    chats.map((chat) => chat.peer_name ?? chat.name),
    ['Team trip', 'Carla Ruiz', 'Dev Patel'], // the manual's samples create the direct chat with Bob
  );
  assert.equal((await ann('card', { user: 'bob' })).name, 'Bob Okafor');
  assert.deepEqual(
    (await ann('chat.browse', {})).chats.map(({ name }) => name),
    ['Book club'],
  );

  const [{ chat }] = chats;
  const { messages } = await ann('history', { chat });
  const photo = messages.find(({ attachments }) => attachments);
  const counts = ({ reactions }) => reactions.map(({ count }) => count).sort();
  assert.deepEqual([photo.replies, counts(photo), counts(messages.find(({ poll }) => poll))], [3, [1, 2], [1, 2]]);
  const { url } = await ann('download', { chat, seq: photo.seq, ref: photo.attachments[0].ref });
  const bytes = Buffer.from(await (await fetch(server.url + url)).arrayBuffer());
  assert.ok(bytes.equals(readFileSync('command/node/demo_photo.jpg')));

  await ann('chat.delete', { chat, client_msg_id: 'delete' });
  await ann('profile', { name: 'Annie' });
  await server.restart();
  assert.equal((await ann('card', { user: 'ann' })).name, 'Annie');
  assert.deepEqual(demoFindings(server), ['warning']);
});

test('a directory that has a config starts without the content', async (t) => {
  const server = await start(t, { args: [] });
  server.args = ['--demo'];
  await server.restart();
  assert.deepEqual(await chatsOf(server, 'ann'), []);
  assert.deepEqual(demoFindings(server), []);
});

test('if the photo is rejected, the server warns and adds the rest', async (t) => {
  const server = await start(t, { settings: { MEDIA_TYPES: 'application/pdf' } });
  await server.logged(/warning: the demo content is incomplete: upload: status 400: \w/);
  const [{ chat }] = await chatsOf(server, 'bob');
  const { messages } = await caller(server, 'bob')('history', { chat });
  assert.ok(messages.some(({ replies }) => replies === 3) && messages.some(({ poll }) => poll));
});

test('the greeting leads with a login link and names the console, and in the image `docker exec`', async (t) => {
  const server = await start(t, { args: [] });
  assert.match(/http:\S+/.exec(server.output)[0], /\/#code=/);
  assert.match(server.output, /parley console --data /);
  assert.doesNotMatch(server.output, /docker/);
  const [, MOUNT_POINTS] = /PARLEY_MOUNT_POINTS=(\S+)/.exec(readFileSync('packaging/Containerfile', 'utf8'));
  await server.restart({ MOUNT_POINTS });
  assert.match(server.output, /`docker exec -it CONTAINER`:\n.* chat /);
});

test('only the start that creates the data prints login links, unless it is demo data', async (t) => {
  const [real, demo] = [await start(t, { args: [] }), await start(t)];
  assert.match(real.output, /#code=/);
  real.args = ['--demo'];
  demo.args = [];
  for (const server of [real, demo]) {
    await server.restart();
    await server.until('the greeting is complete', () => server.output.includes('cluster status'));
  }
  assert.doesNotMatch(real.output + real.log, /#code=|eyJ/);
  assert.match(demo.output, /#code=/);
});

test("only the README's commands pass --demo, and Git ignores their directory", () => {
  const args = ['-rIlE', '--exclude-dir=node_modules', 'serve .*--demo|--demo .*--data|"--demo"'];
  const files = execFileSync('grep', [...args, 'README.md', 'docs', 'examples', 'packaging', 'scripts']);
  assert.deepEqual(String(files).trim().split('\n').sort(), [
    'README.md',
    'docs/operations/doctor.md', // the warning
    'docs/reference/commands.md', // the usage
    'scripts/deps.sh', // repeats the README's commands
    'scripts/screenshot.mjs',
  ]);
  const [, directory] = /serve --demo --data (\S+) --port/.exec(readFileSync('README.md', 'utf8'));
  assert.ok(readFileSync('.gitignore', 'utf8').includes(`/${directory}/\n`));
});
