// Tests `parley chat` in scripts: exit status for unsent input, JSON mode (--json) and TLS.
import assert from 'node:assert/strict';
import { openSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, run, until } from '../lib/cluster.mjs';
import { tlsServer } from '../lib/tls.mjs';

const dir = mkdtempSync(join(tmpdir(), 'parley-pipe-'));
let cluster;

before(async () => {
  cluster = await Cluster.up({ edges: 1, routers: 1 });
});

after(async () => {
  await cluster?.stop({ quiet: true });
  rmSync(dir, { recursive: true });
});

function start(words, { env = {}, stdout = 'pipe' } = {}) {
  const chat = run(parley, ['chat', ...words], { stdio: ['pipe', stdout, 'pipe'], env: { ...process.env, ...env } });
  Object.assign(chat, { out: '', err: '' });
  chat.stdout?.setEncoding('utf8').on('data', (text) => (chat.out += text));
  chat.stderr.setEncoding('utf8').on('data', (text) => (chat.err += text));
  chat.stdin.on('error', () => {}); // the client may exit before it has read all input
  return chat;
}

const as = (user) => ['--user', user, '--port', cluster.port, '--data', cluster.data];

const script = (user) => [...as(user), '--commands'];

async function pipe(input, words = script('ann'), options) {
  const chat = start(words, options);
  chat.stdin.end(input);
  const { code } = await chat.ended;
  return { code, out: chat.out, err: chat.err };
}

test('input that cannot be sent causes a nonzero exit status', async () => {
  const lost = {
    'no chat is open': 'hello\n',
    'an unknown chat, whose text must not go to the previous chat': '/open @bob\n/open elsewhere\nsecret\n',
    'a text that is too long': `/open @bob\n${'a'.repeat(100001)}\n`,
    'an overlong line': `/open @bob\n${'a'.repeat(500000)}\nrest\n`,
    'invalid UTF-8': Buffer.from('/open @bob\n\xff\xfe\n', 'latin1'),
    'a NUL': '/open @bob\none\0two\n',
    'an unknown command': '/shrug hello\n',
  };
  for (const [what, input] of Object.entries(lost)) {
    const { code, out, err } = await pipe(input);
    assert.equal(code, 1, `${what}: ${out.slice(-500)} ${err}`);
    assert.match(err, /rejected|exceeds the limit/, what);
  }
  const full = await pipe('/open @bob\nfine\n', script('ann'), { stdout: openSync('/dev/full', 'w') });
  assert.equal(full.code, 1);
  assert.match(full.err, /cannot write the output/);
  const good = await pipe('\ufeff/open @bob\nfine\nlast, without a newline');
  assert.deepEqual([good.code, good.err], [0, '']);
  const bob = new Client(cluster, 'bob');
  await bob.start();
  const { messages } = await bob.request('history', { chat: (await bob.request('chats')).chats[0].chat });
  assert.deepEqual([...new Set(messages.map((m) => m.body))], ['fine', 'last, without a newline']);
  bob.stop();
});

// Returns the texts of the user's only chat.
async function textsOf(user) {
  const client = new Client(cluster, user);
  await client.start();
  const listed = async () => (await client.request('chats')).chats ?? [];
  await until(`${user} has a chat`, async () => (await listed()).length > 0);
  const chats = await listed();
  assert.equal(chats.length, 1);
  const { messages } = await client.request('history', { chat: chats[0].chat });
  client.stop();
  return messages.flatMap(({ body }) => body || []);
}

test('with --chat, every piped line is sent as it is', async () => {
  const lines = ['/open @pat', `/send ${import.meta.filename}`, 'text', '//two', '/quit', '/leave'];
  const first = await pipe(`\ufeff${lines.join('\r\n')}`, [...as('form'), '--chat', '@sue']);
  assert.deepEqual([first.code, first.err], [0, ''], first.out);
  assert.deepEqual(await textsOf('form'), lines);

  const mixed = await pipe('//three\n/quit\nunsent\n', [...script('form'), '--chat', '@sue']);
  assert.equal(mixed.code, 0, mixed.out);
  assert.equal((await pipe('', [...as('form'), '--chat', 'elsewhere'])).code, 1);
  // The last one is the number of a chat in the list.
  for (const chat of ['elsewhere', 'no such name', '1']) {
    const failed = start([...as('form'), '--chat', chat]);
    failed.stdin.write('/open @sue\nlost\n'); // the input stays open
    assert.equal((await failed.ended).code, 1, chat);
    await until('the error is printed', () => failed.err.includes(`--chat: cannot open '${chat}'`));
  }
  // If standard input is closed, none of the client's own files may replace it.
  const words = ['chat', ...as('form'), '--chat', '@sue'];
  assert.equal((await run('sh', ['-c', 'exec "$@" <&-', '-', parley, ...words], { stdio: 'ignore' }).ended).code, 0);
  assert.deepEqual(await textsOf('form'), [...lines, '/three']);
});

test('piped lines without --chat or --commands exit with status 2, and are not sent', async () => {
  assert.equal((await pipe('earlier\n', [...as('cron'), '--chat', '@tom'])).code, 0);
  const inputs = ['/open @tom\nhi\n', '\ufeff/open @tom\r\nhi\r\n', '/list', '\r\n\n/list\n', 'hi\n/open @tom\nhi\n'];
  for (const input of inputs) {
    const { code, err } = await pipe(input, as('cron'));
    assert.equal(code, 2, input);
    assert.match(err, /^parley: .*--chat.*--commands.*\n$/);
  }
  const late = start(as('cron'));
  late.stdin.write('\n');
  await until('the client is logged in', () => late.out.includes('logged in'));
  late.stdin.write('/open @tom\nhi\n'); // the input stays open
  assert.equal((await late.ended).code, 2);
  assert.deepEqual(await textsOf('cron'), ['earlier']);

  for (const input of ['', '\ufeff\r\n']) assert.equal((await pipe(input, as('cron'))).code, 0); // it only listens
  for (const words of [
    ['--chat', ''],
    ['--json', '--chat', '@tom'],
    ['--json', '--commands'],
  ]) {
    assert.equal((await pipe('', [...as('cron'), ...words])).code, 2, words.join(' '));
  }
});

test('a pipeline joins a channel, follows its posts and is banned', async () => {
  const [owner, reader, bot] = [start(script('oda')), start(script('rex')), start([...as('jay'), '--json'])];
  const shows = async (chat, pattern) => {
    const output = () => chat.out + chat.err;
    await until(`the output matches ${pattern}`, () => pattern.test(chat.out), 60000, output);
    return pattern.exec(chat.out)[1];
  };
  owner.stdin.write('/channel news\nearly\n/invite 2h 3\n');
  const invite = await shows(owner, /\/join (\S+)\)/);
  reader.stdin.write(`/peek ${invite}\n/join ${invite}\n`);
  await shows(reader, /news is a channel with 1 member\b[^]*oda: early/);
  bot.stdin.write(`${JSON.stringify({ type: 'chat.join', id: 1, invite })}\n`);
  const chat = await shows(bot, /"type":"chat","id":1,"chat":"([^"]+)"/);
  bot.stdin.write(`${JSON.stringify({ type: 'focus', chat })}\n`);
  await shows(bot, /"type":"posts".*"last_seq":2/);
  owner.stdin.write('/rules write member\n/slow 3600\nlive\n/invites\n');
  await shows(owner, /by @oda, used 2 of 3/);
  await shows(bot, /"type":"message".*"body":"live"/);
  await shows(bot, /"type":"message".*"notice":/);
  reader.stdin.write('/notify mentions\nfirst\nsecond\n');
  await shows(reader, /oda: live/);
  await shows(reader, /rate_limited\): second/);
  await shows(owner, /rex: first/);
  owner.stdin.write('/ban @rex 2h\nsecret\n/bans\n/convert group\n');
  await shows(owner, /rex: first[^]*@rex {2}banned, ends in 12\d min[^]*converted to a group/);
  await shows(reader, /you are no longer in news/);
  await shows(bot, /"seq":8,.*"kind":"rules"/);
  // Wait for the post `secret` separately. It is delivered live, while the later conversion entry (seq 8) comes through
  // the inbox and can arrive first.
  await shows(bot, /"body":"secret"/);
  for (const one of [owner, reader, bot]) one.stdin.end();
  assert.deepEqual(
    (await Promise.all([owner.ended, reader.ended, bot.ended])).map(({ code }) => code),
    [0, 1, 0],
  );
  assert.deepEqual(reader.out.match(/(early|live|first|secret)( ✓)?$/gm).sort(), ['early', 'first ✓', 'live']);
  assert.deepEqual(bot.out.match(/(?<=^{"type":"message","chat":"[^"]+","seq":)[1-9]/gm).sort(), [
    '3',
    '4',
    '5',
    '6',
    '7',
    '8',
  ]);
});

test('with --json, each input and output line is a frame', async () => {
  const dan = new Client(cluster, 'dan');
  await dan.start();
  const bot = start([...as('bot'), '--json', '--state', join(dir, 'bot.state')]);
  const frames = () =>
    bot.out
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  const gets = async (what, check) => {
    await until(
      what,
      () => frames().some(check),
      60000,
      () => bot.out + bot.err,
    );
    return frames().find(check);
  };
  const say = (frame) => bot.stdin.write(`${JSON.stringify(frame)}\n`);
  await gets('welcome', (f) => f.type === 'welcome' && f.user === 'bot');
  const { chat } = await dan.send({ to: 'bot' }, 'ping');
  const ping = await gets('the message arrives', (f) => f.type === 'message' && f.body === 'ping');
  assert.equal(ping.sender, 'dan');
  say({ type: 'send', id: 5, chat, body: 'pong 👍', reply_to: ping.seq }); // client_msg_id is optional
  const ack = await gets('the ack arrives', (f) => f.type === 'ack' && f.id === 5);
  assert.equal(ack.state, 'sent');
  await until('dan has the reply', () => dan.entries.some((e) => e.body === 'pong 👍'));
  say({ type: 'state', id: 6, state: 'active' });
  say({ type: 'watch', id: 7, users: ['dan'] });
  await gets('the presence of dan arrives', (f) => f.type === 'presence' && f.users?.[0].state === 'online');
  say({ type: 'focus', id: 8, chat });
  await dan.request('focus', { chat });
  dan.connection.send(JSON.stringify({ type: 'typing', chat }));
  await gets('the typing indicator arrives', (f) => f.type === 'typing' && f.users?.[0] === 'dan');
  for (const id of [6, 7, 8]) assert.equal(frames().find((f) => f.id === id).type, 'done');
  bot.stdin.end();
  assert.equal((await bot.ended).code, 0, bot.err);
  const again = await pipe(
    '\ufeff{"type":"send","id":1,"to":"dan"}\n{"type":"ping","id":2}\nhello\n{"type":"watch","id":3,"users":["a b"]}\n',
    [...as('bot'), '--json', '--state', join(dir, 'bot.state')],
  );
  const errors = again.out
    .split('\n')
    .filter((line) => line.includes('"error"'))
    .map((line) => JSON.parse(line));
  assert.deepEqual(errors.map((e) => [e.id ?? 0, e.name]).sort(), [
    [0, 'malformed'],
    [1, 'invalid'],
    [2, 'invalid'],
    [3, 'invalid'],
  ]);
  assert.equal(again.code, 1);
  assert.ok(!again.out.includes('"ping"'), again.out); // the second run resumes from the saved cursor
  dan.stop();
});

test('wss:// uses TLS and verifies the certificate and host name', async () => {
  const server = await tlsServer(dir, cluster.port);
  const { port } = server.address();
  const at = (host) => ['--url', `wss://${host}:${port}`, '--token', cluster.token('ann'), '--chat', '@bob'];
  const trust = { env: { SSL_CERT_FILE: join(dir, 'ca.pem') } };
  const long = 'x'.repeat(90000);
  const good = await pipe(`by TLS\n${long}\n`, at('localhost'), trust);
  assert.deepEqual([good.code, good.err], [0, ''], good.out);
  assert.ok(good.out.includes('ann: by TLS ✓') && good.out.includes(`${long} ✓`));
  const before = server.clients;
  const wrong = [
    [
      at('localhost'),
      { env: { SSL_CERT_FILE: '/dev/null' } },
      /certificate of localhost was rejected: unable to get local issuer certificate/,
    ],
    [at('127.0.0.1'), trust, /certificate of 127\.0\.0\.1 was rejected: IP address mismatch/],
  ];
  for (const [words, options, why] of wrong) {
    const chat = start(words, options);
    chat.stdin.write('unheard\nunread\n');
    await until(
      'the certificate is rejected',
      () => why.test(chat.out),
      60000,
      () => chat.out + chat.err,
    );
    chat.kill('SIGTERM');
    assert.equal((await chat.ended).code, 1); // two lines were not sent
    assert.match(chat.err, /2 lines were not sent/);
  }
  assert.equal(server.clients, before); // no handshake completed
  server.close();
});
