// Runs the proxy configurations of docs/operations/tls-and-proxies.md with local addresses and ports. Checks that a
// client can chat through each proxy, that the proxy skips an edge that is down, and that a shard that is down or a
// request that fails affects only its own users.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import { Cluster, freePort, LONG_MS, run, sleep, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { frame, handshake, OP } from '../lib/ws.mjs';

const dir = mkdtempSync(join(tmpdir(), 'parley-proxies-'));
const page = readFileSync('docs/operations/tls-and-proxies.md', 'utf8');
const cert = join(dir, 'cert.pem');
const MIB = 1 << 20;
const bigFile = join(dir, 'picture');
let server, closedPort;

before(async () => {
  closedPort = await freePort(0);
  server = await startServer({ settings: { MEDIA_DIR: join(dir, 'media') } });
  writeFileSync(bigFile, randomBytes(30 * MIB));
  const key = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=chat.example', '-days', '2'];
  execFileSync('openssl', [...key, '-keyout', join(dir, 'key.pem'), '-out', cert], { stdio: 'ignore' });
  writeFileSync(join(dir, 'both.pem'), readFileSync(cert, 'utf8') + readFileSync(join(dir, 'key.pem'), 'utf8'));
});

after(async () => {
  await server?.stop();
  rmSync(dir, { recursive: true, force: true });
});

// Returns the proxy config from the docs page, with the addresses of its two edges replaced by the local ports in
// `edges`.
function shown(language, edges, changes) {
  let text = page.split(`\`\`\`${language}\n`)[1].split('```')[0];
  for (const [from, to] of [
    ['10.0.0.1:8080', `127.0.0.1:${edges[0]}`],
    ['10.0.0.2:8080', `127.0.0.1:${edges[1]}`],
    ...changes,
  ]) {
    assert.ok(text.includes(from), `docs/operations/tls-and-proxies.md: no ${from} for ${language}`);
    text = text.replaceAll(from, to);
  }
  return text;
}

// Sends `bytes` over TLS and returns the response, once it contains `wanted` or the connection ends. The optional
// argument `then` is more data, sent when the response begins to arrive.
function talk(to, bytes, wanted, then) {
  return new Promise((done) => {
    let got = '';
    const socket = connect({ host: '127.0.0.1', port: to, rejectUnauthorized: false }, () => socket.write(bytes));
    const end = () => {
      socket.destroy();
      done(got);
    };
    socket.setTimeout(LONG_MS, end);
    if (then) socket.once('data', () => socket.write(then));
    socket
      .on('data', (data) => {
        got += data.toString('latin1');
        if (got.includes(wanted)) end();
      })
      .on('end', end)
      .on('error', end);
  });
}

async function chatsBehind(proxy, to) {
  const host = `chat.example:${to}`;
  const healthy = () => talk(to, `GET /healthz HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`, '\r\n\r\nok');
  await until(`${proxy} responds`, async () => (await healthy()).startsWith('HTTP/1.1 200'));
  const token = server.token('ann');
  const hello = frame(OP.text, JSON.stringify({ type: 'hello', id: 1, device: proxy, token }));
  const from = (origin) => handshake(host, { Origin: origin });
  for (let i = 0; i < 4; i++)
    assert.match(await talk(to, from(`https://${host}`), '"welcome"', hello), /"type":"welcome"/);
  assert.match(await talk(to, from('https://evil.example'), 'edge.origins'), /^HTTP\/1.1 403 /);
  await pollsBehind(to, host, token);
  await filesBehind(to, host, token);
  const metrics = await talk(to, `GET /metrics HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`, 'not found');
  assert.match(metrics, /^HTTP\/1.1 404 /);
}

// Checks the HTTP API through the proxy: a long message, and a long poll that waits for it.
async function pollsBehind(to, host, token) {
  const post = (type, fields, wanted) => {
    const body = JSON.stringify(fields);
    return talk(
      to,
      `POST /v1/${type} HTTP/1.1\r\nHost: ${host}\r\nAuthorization: Bearer ${token}\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n${body}`,
      wanted,
    );
  };
  const hello = { type: 'hello', device: `polls-${to}` };
  const first = await post('poll', hello, '"answer":1'); // read until "answer", the last field of the response
  const era = /"era":"(\d+)","inbox_seq":(\d+)|"era":"(\d+)"/.exec(first);
  const cursor = { era: era[1] ?? era[3], inbox_seq: Number(era[2] ?? 0) };
  const [, last] = /"polled",("session":"\w+","answer":1)/.exec(first);
  const waits = post('poll', { ...hello, cursor, last: JSON.parse(`{${last}}`) }, '"polled"');
  await sleep(500);
  assert.match(
    await post('send', { to: 'ann', client_msg_id: `p-${to}`, body: 'x'.repeat(90000) }, '"ack"'),
    /^HTTP\/1.1 200 /,
  );
  assert.match(await waits, new RegExp(`"client_msg_id":"p-${to}"`));
}

// Runs curl against the proxy over TLS. Returns { status, body }.
async function curl(to, host, path, ...words) {
  const all = [
    '-s',
    '-S',
    '-k',
    '--max-time',
    '60',
    '--resolve',
    `chat.example:${to}:127.0.0.1`,
    '-w',
    '%{stderr}%{http_code}',
    ...words,
    `https://${host}${path}`,
  ];
  const { stdout, stderr } = await promisify(execFile)('curl', all, { maxBuffer: 64 * MIB, encoding: 'buffer' });
  return { status: Number(stderr.toString()), body: stdout };
}

// Uploads a 30 MiB file after an aborted first attempt, and downloads it whole and by range. An oversized upload must
// get an error message.
async function filesBehind(to, host, token) {
  const ask = async (type, fields) => {
    const { body } = await curl(
      to,
      host,
      `/v1/${type}`,
      '-H',
      `Authorization: Bearer ${token}`,
      '-d',
      JSON.stringify(fields),
    );
    return JSON.parse(body.toString());
  };
  const type = 'video/mp4';
  const size = 30 * MIB;
  const tooBig = await ask('upload', { to: 'ann', content_type: type, size: 101 * MIB });
  assert.match(`${tooBig.name} ${tooBig.message}`, /^invalid size: is \d+; the limit is \d+$/);

  const up = await ask('upload', { to: 'ann', content_type: type, size });
  assert.equal(up.type, 'link', JSON.stringify(up));
  const bytes = readFileSync(bigFile);
  await cut(
    to,
    `PUT ${up.url} HTTP/1.1\r\nHost: ${host}\r\nContent-Type: ${type}\r\nContent-Length: ${size}\r\n\r\n`,
    bytes.subarray(0, 5 * MIB),
  );
  const put = (url, file) => curl(to, host, url, '-H', `Content-Type: ${type}`, '-T', file);
  const whole = await put(up.url, bigFile);
  assert.deepEqual([whole.status, JSON.parse(whole.body.toString()).type], [200, 'done']);
  const sent = await ask('send', {
    to: 'ann',
    client_msg_id: `f-${to}`,
    attachments: [{ ref: up.ref, content_type: type, size }],
  });
  const { url } = await ask('download', { chat: sent.chat, seq: sent.seq, ref: up.ref });
  const hash = (data) => createHash('sha256').update(data).digest('hex');
  assert.equal(hash((await curl(to, host, url)).body), hash(bytes));
  const part = await curl(to, host, url, '-r', '20000000-20999999');
  assert.deepEqual([part.status, hash(part.body)], [206, hash(bytes.subarray(20000000, 21000000))]);
  // The 403 for a tampered URL must reach the client despite the large body.
  // Caddy can truncate the response body when it aborts the upload, which curl reports with exit status 18.
  const rejected = await put(up.url.replace('size=3', 'size=4'), bigFile).catch((error) => {
    assert.equal(error.code, 18, error.message);
    return { status: Number(error.stderr.toString().slice(-3)) };
  });
  assert.equal(rejected.status, 403);
}

// Sends the start of a request and then aborts the connection.
function cut(to, head, bytes) {
  return new Promise((done) => {
    const socket = connect({ host: '127.0.0.1', port: to, rejectUnauthorized: false }, () =>
      socket.write(head, () => socket.write(bytes, () => socket.destroy())),
    );
    socket.on('close', done).on('error', () => {});
  });
}

async function withProxy(command, args, check, env = process.env) {
  const child = run(command, args, { stdio: 'ignore', env });
  try {
    await check();
  } finally {
    child.kill('SIGTERM');
    await child.ended;
  }
}

// Each function runs a proxy on the port `to`, in front of the ports `edges`, until `check` has finished.
const proxies = {
  nginx(to, edges, check) {
    const own = [
      ['listen 443', `listen 127.0.0.1:${to}`],
      ['/etc/ssl/chat.example.pem', cert],
      ['/etc/ssl/chat.example.key', join(dir, 'key.pem')],
    ];
    const conf = join(dir, 'nginx.conf');
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
      .map((name) => `${name}_temp_path ${dir}/${name};`)
      .join('\n');
    const around = `daemon off; master_process off; pid ${dir}/nginx.pid; error_log ${dir}/error.log;\nevents {}\n`;
    writeFileSync(conf, `${around}http {\naccess_log off;\n${temporary}\n${shown('nginx', edges, own)}}\n`);
    return withProxy('/usr/sbin/nginx', ['-p', dir, '-e', join(dir, 'error.log'), '-c', conf], check);
  },

  haproxy(to, edges, check) {
    const conf = join(dir, 'haproxy.cfg');
    const own = [
      ['bind :443', `bind 127.0.0.1:${to}`],
      ['/etc/haproxy/chat.example.pem', join(dir, 'both.pem')],
    ];
    writeFileSync(conf, shown('haproxy', edges, own));
    return withProxy('/usr/sbin/haproxy', ['-f', conf], check);
  },

  'haproxy-tcp'(to, edges, check) {
    const conf = join(dir, 'haproxy-tcp.cfg');
    const own = [
      ['bind :443', `bind 127.0.0.1:${to}`],
      ['send-proxy-v2', 'send-proxy-v2 source 127.0.0.2'],
    ];
    writeFileSync(conf, shown('haproxy-tcp', edges, own));
    return withProxy('/usr/sbin/haproxy', ['-f', conf], check);
  },

  caddy(to, edges, check) {
    const conf = join(dir, 'Caddyfile');
    // With a local certificate, Caddy does not contact a CA.
    const site = `{\n  admin off\n  auto_https off\n}\nhttps://:${to} {\n  bind 127.0.0.1\n  tls ${cert} ${join(dir, 'key.pem')}`;
    writeFileSync(conf, shown('caddy', edges, [['chat.example {', site]]));
    const env = { ...process.env, HOME: dir, XDG_DATA_HOME: dir, XDG_CONFIG_HOME: dir };
    return withProxy('/usr/bin/caddy', ['run', '--config', conf, '--adapter', 'caddyfile'], check, env);
  },
};

test('the documented nginx configuration works', async () => {
  const to = await freePort(0);
  await proxies.nginx(to, [closedPort, server.port], async () => {
    await chatsBehind('nginx', to);
    const { status } = await curl(to, `chat.example:${to}`, '/v1/send', '-T', bigFile);
    assert.equal(status, 413); // only file uploads may be this large
  });
});

for (const name of ['haproxy', 'caddy']) {
  test(`the documented ${name} configuration works`, async () => {
    const to = await freePort(0);
    await proxies[name](to, [closedPort, server.port], () => chatsBehind(name, to));
  });
}

test('behind each proxy, a shard that is down affects only its own users', async (t) => {
  const edge = { EDGE_TLS_CERT: join(dir, 'both.pem'), EDGE_TRUSTED_PROXIES: '127.0.0.2', EDGE_PROXY_PROTOCOL: 'on' };
  const cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, env: { edge } });
  t.after(() => cluster.stop({ quiet: true }));
  await cluster.kill(cluster.names('store')[1]);
  const check = async (name, to) => {
    const host = `chat.example:${to}`;
    const statusOf = async (user) => {
      const head = `GET /v1/chats HTTP/1.1\r\nHost: ${host}\r\nAuthorization: Bearer ${cluster.token(user)}\r\n\r\n`;
      return (await talk(to, head, '\r\n\r\n')).slice(9, 12);
    };
    await until(`${name} responds`, async () =>
      (await talk(to, `GET /healthz HTTP/1.1\r\nHost: ${host}\r\n\r\n`, '\r\n\r\n')).startsWith('HTTP/1.1 200'),
    );
    // The test needs users on both shards, but users are assigned to shards by a randomly keyed hash. With 24 users,
    // only one run in 8 million has all of them on one shard.
    const users = Array.from({ length: 24 }, (_, i) => `user${i}`);
    const statuses = await Promise.all(users.map(statusOf));
    assert.deepEqual([...new Set(statuses)].sort(), ['200', '503'], name);
    const unaffected = users[statuses.indexOf('200')];
    assert.equal(await statusOf(unaffected), '200', name);
    const hello = frame(OP.text, JSON.stringify({ type: 'hello', device: name, token: cluster.token(unaffected) }));
    assert.match(await talk(to, handshake(host), '"welcome"', hello), /"type":"welcome"/, name);
  };
  const results = await Promise.allSettled(
    Object.entries(proxies).map(async ([name, runProxy]) => {
      const to = await freePort(0);
      // List the only edge twice. The proxy treats the two entries as separate edges.
      await runProxy(to, [cluster.port, cluster.port], () => check(name, to));
    }),
  );
  for (const { reason } of results) assert.ifError(reason);
});

// Sends requests that the edge must end by itself, or whose response could be too long for a proxy. Returns the status
// of each. The stalled ones take 30 s.
async function statusesOfAwkwardRequests(proxy, to) {
  const host = `chat.example:${to}`;
  const ask = async (type, fields) => (await server.call(server.token(proxy), type, fields)).frame;
  const file = { content_type: `image/${'x'.repeat(240)}`, size: 2 };
  const upload = () => ask('upload', { to: 'ann', ...file });
  const statusOf = async (line, headers, body = '') => {
    const head = [`${line} HTTP/1.1`, `Host: ${host}`, 'Connection: close', ...headers].join('\r\n');
    return Number((await talk(to, `${head}\r\n\r\n${body}`, '\r\n\r\n')).slice(9, 12));
  };
  const stall = (line, ...headers) => statusOf(line, [...headers, 'Content-Length: 2'], '{');
  const tus = ['Tus-Resumable: 1.0.0', 'Content-Type: application/offset+octet-stream'];
  await until(`${proxy} responds`, async () => (await statusOf('GET /healthz', [])) === 200);

  const [put, patch, resumed, shared] = [await upload(), await upload(), await upload(), await upload()];
  await fetch(server.url + shared.url, { method: 'PUT', body: 'ab' });
  const attachments = [{ ...file, ref: shared.ref, name: '😀'.repeat(255) }];
  const { chat, seq } = await ask('send', { to: 'ann', client_msg_id: 'long-name', attachments });
  const download = await ask('download', { chat, seq, ref: shared.ref });
  const statuses = {
    stalledPut: stall(`PUT ${put.url}`),
    stalledPatch: stall(`PATCH ${patch.url}`, ...tus, 'Upload-Offset: 0'),
    replacedPatch: stall(`PATCH ${resumed.url}`, ...tus, 'Upload-Offset: 0'),
    stalledBody: proxy === 'nginx' ? 'buffered' : stall('POST /v1/send'),
    longName: statusOf(`GET ${download.url}`, [`Origin: https://${host}`]),
    longOrigin: statusOf('OPTIONS /v1/send', [`Origin: https://${host}/${'x'.repeat(5000)}`]),
  };
  await until('the first byte is stored', async () => {
    const { headers } = await fetch(server.url + resumed.url, {
      method: 'HEAD',
      headers: { 'Tus-Resumable': '1.0.0' },
    });
    return headers.get('upload-offset') === '1';
  });
  statuses.nextPatch = statusOf(`PATCH ${resumed.url}`, [...tus, 'Upload-Offset: 1', 'Content-Length: 1'], '}');
  for (const name in statuses) statuses[name] = await statuses[name];
  return statuses;
}

// With status 502, the proxy would report that the edge has failed, and nginx would exclude it for all users.
test('behind each proxy, interrupted and oversized requests get a response from the edge', async () => {
  const results = await Promise.allSettled(
    ['nginx', 'haproxy', 'caddy'].map(async (proxy) => {
      const to = await freePort(0);
      await proxies[proxy](to, [server.port, server.port], async () => {
        assert.deepEqual(
          { proxy, ...(await statusesOfAwkwardRequests(proxy, to)) },
          {
            proxy,
            stalledPut: 503,
            stalledPatch: 503,
            replacedPatch: 423,
            stalledBody: proxy === 'nginx' ? 'buffered' : 503,
            longName: 200,
            longOrigin: 400,
            nextPatch: 204,
          },
        );
      });
    }),
  );
  assert.deepEqual(
    results.flatMap(({ reason }) => reason?.message ?? []),
    [],
  );
});
