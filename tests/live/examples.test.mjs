// The examples of docs/quick-start.md, run as a reader would, and the page itself: it shows the files as they are. The one for
// browsers runs in one: tests/web/web.test.mjs.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePort, parley, run, until } from '../lib/cluster.mjs';

const data = mkdtempSync(join(tmpdir(), 'parley-examples-'));
const key = join(data, 'token.key');
const runners = { mjs: 'node', py: 'python3', sh: 'sh' };
const fences = { mjs: 'js', py: 'python', sh: 'sh' };
let server, url;
let lunch; // the chat of docs/protocol.md: a group, frame by frame

const kind = (file) => file.split('.').at(-1);

// One example to its end: what it printed, or an error with that.
function example(file, ...args) {
  return new Promise((done, fail) => {
    const env = { ...process.env, PYTHONDONTWRITEBYTECODE: '1' };
    execFile(runners[kind(file)], [`examples/${file}`, ...args], { env, timeout: 30000 }, (error, out, complaint) => {
      if (error) fail(Object.assign(error, { complaint }));
      else done(out);
    });
  });
}

before(async () => {
  const port = await freePort(0);
  url = `ws://127.0.0.1:${port}/v1/ws`;
  server = run(parley, ['serve', '--data', data, '--port', port], { stdio: 'ignore' });
  await until('parley serve answers', () =>
    fetch(`http://127.0.0.1:${port}/healthz`).then(
      (r) => r.ok,
      () => false,
    ),
  );
});

after(async () => {
  server.kill('SIGTERM');
  await server.ended;
  rmSync(data, { recursive: true, force: true });
});

test('the page shows every example word for word', () => {
  const page = readFileSync('docs/quick-start.md', 'utf8');
  const files = readdirSync('examples').filter((file) => !/^websocket|\.c$/.test(file)); // bot.c: library.test.mjs
  for (const file of files) {
    const text = `\`\`\`${fences[kind(file)]}\n${readFileSync(`examples/${file}`, 'utf8')}\`\`\``;
    assert.ok(page.includes(text), `docs/quick-start.md does not show examples/${file} as it is`);
  }
  assert.equal(page.match(/^```\w+$/gm).length, files.length);
});

// Does a frame look as the page says? … stands for anything.
const pattern = (shown) =>
  new RegExp(
    `^${shown
      .split('…')
      .map((part) => part.replace(/[^\w]/g, '\\$&'))
      .join('.*')}$`,
  );

// The page's frames: what → says is sent, with the token and the chat's id put in; then as many frames come as ← says, in
// any order. Resolves with the chat's id.
async function play(title, user, name, least = 10) {
  const { WebSocket } = await import('../../examples/websocket.mjs');
  const text = readFileSync('docs/protocol.md', 'utf8')
    .split(`### ${title}\n`)[1]
    .split(/\n##+ /)[0];
  const token = (await example('make_token.mjs', key, user, name)).trim();
  const socket = new WebSocket(url, ['parley.v1.json']);
  const came = [];
  socket.onmessage = ({ data }) => came.push(...data.split('\n').filter(Boolean));
  await new Promise((done) => (socket.onopen = done));
  let chat;
  const exchanges = text.split('    → ').slice(1);
  assert.ok(exchanges.length >= least);
  for (const exchange of exchanges) {
    const [request, ...answers] = exchange.trim().split(/\n    ← /);
    socket.send(request.replace('"token":"…"', `"token":"${token}"`).replaceAll('g:…', chat));
    await until(
      `answers to ${request}`,
      () => came.length >= answers.length,
      60000,
      () => came.join('\n'),
    );
    const frames = came.splice(0);
    for (const answer of answers) {
      const at = frames.findIndex((frame) => pattern(answer).test(frame));
      assert.ok(at >= 0, `the page says\n${answer}\nand the server\n${frames.join('\n')}`);
      chat ??= JSON.parse(frames[at]).chat;
      frames.splice(at, 1);
    }
    assert.deepEqual(frames, []);
  }
  socket.close();
  return chat;
}

test('docs/protocol.md: a group, frame by frame', async () => {
  lunch = await play('A group, frame by frame', 'ann', 'Ann');
});
test('docs/protocol.md: a conversation, frame by frame', () => play('A conversation, frame by frame', 'eve', 'Eve'));

// A section in which each line says whose connection it is.
async function playTogether(heading, ...users) {
  const { WebSocket } = await import('../../examples/websocket.mjs');
  const text = readFileSync('docs/protocol.md', 'utf8').split(`### ${heading}\n`)[1].split('\n##')[0];
  const people = {};
  for (const user of users) {
    const token = (await example('make_token.mjs', key, user, user)).trim();
    const socket = new WebSocket(url, ['parley.v1.json']);
    const came = [];
    people[user] = { socket, came };
    socket.onmessage = ({ data }) => came.push(...data.split('\n').filter(Boolean));
    await new Promise((done) => (socket.onopen = done));
    socket.send(JSON.stringify({ type: 'hello', id: 1, token, device: heading.split(/\W/)[0] }));
    await until(`${user} is live`, () => came.some((frame) => frame.includes('"type":"live"')));
    came.splice(0);
  }
  let direct; // the direct chat that the frames are about
  const lines = [...text.matchAll(/^ {4}(\w+) (→|←) (.+)$/gm)];
  assert.ok(lines.length >= 10);
  for (const [, user, way, frame] of lines) {
    const { socket, came } = people[user];
    if (way === '→') socket.send(frame.replace('g:…', lunch).replace('d:…', direct));
    else {
      const find = () => came.findIndex((one) => pattern(frame).test(one)); // an ack and its entry come in any order
      await until(
        `${user} gets ${frame}`,
        () => find() >= 0,
        60000,
        () => came.join('\n'),
      );
      direct = came.splice(find(), 1)[0].match(/"chat":"(d:[^"]+)"/)?.[1] ?? direct;
    }
  }
  for (const { socket, came } of Object.values(people)) {
    assert.deepEqual(came, []);
    socket.close();
  }
}

test('docs/protocol.md: typing, frame by frame', () => playTogether('Typing, frame by frame', 'ann', 'bob'));
test('docs/protocol.md: strangers, frame by frame', () => playTogether('Strangers, frame by frame', 'kim', 'lou'));
test('docs/protocol.md: who is online, frame by frame', () =>
  playTogether('Who is online, frame by frame', 'ivy', 'joe'));

test('docs/protocol.md: contacts and status, frame by frame', () =>
  play('Contacts and status, frame by frame', 'hal', 'Hal'));

test('docs/protocol.md: notifications, frame by frame', () => play('Notifications, frame by frame', 'ida', 'Ida', 4));

test('docs/protocol.md: state, frame by frame', () => play('State, frame by frame', 'fay', 'Fay'));

test('four lines make a token', async () => {
  const page = readFileSync('docs/quick-start.md', 'utf8');
  const lines = page
    .split('Four lines of Node')[1]
    .match(/(?<=^ {4}).+$/gm)
    .slice(0, 4)
    .join('\n');
  const made = execFileSync('node', ['--input-type=commonjs', '-e', lines.replace('data/token.key', key)], {
    encoding: 'utf8',
  });
  const said = await example('talk.mjs', url, made.trim(), join(data, 'four.json'), 'dan', 'made by hand');
  assert.match(said, /^1\. ann: made by hand$/m);
});

test('two people talk, each in another language, with tokens of all three', async () => {
  const talk = async (file, maker, user, to, text) => {
    const token = (await example(maker, key, user)).trim();
    return example(file, url, token, join(data, `${user}.json`), to, text);
  };
  await talk('talk.mjs', 'make_token.mjs', 'ann', 'bob', 'hello');
  assert.match(await talk('talk.py', 'make_token.py', 'bob', 'ann', 'hi ann'), /^1\. ann: hello$/m);
  const third = await talk('talk.mjs', 'make_token.sh', 'ann', 'bob', 'how are you?');
  const page = readFileSync('docs/quick-start.md', 'utf8');
  const shown = page
    .split('The third command prints\n')[1]
    .match(/(?<=^ {4}).+$/gm)
    .slice(0, 6);
  assert.deepEqual(third.trim().split('\n').sort(), shown.sort()); // the ack and the entry come in any order
  assert.match(await talk('talk.py', 'make_token.py', 'bob', 'ann', 'é\u2028€'), /^new: ann: how are you\?$/m);
});

test('a token of another key is refused, and the example says so', async () => {
  for (const file of ['talk.mjs', 'talk.py']) {
    const refused = (error) => error.code === 1 && error.complaint.includes('unauthorized');
    await assert.rejects(example(file, url, 'e30.e30.e30', join(data, 'eve.json'), 'ann', 'let me in'), refused);
  }
});
