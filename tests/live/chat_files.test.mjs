// Tests /send and /save of `parley chat`, and its warning about unknown users.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parley, run, tempDir } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { refuse, standIn } from '../lib/storage.mjs';

const [data, dir] = [tempDir('chat-files-data'), tempDir('chat-files')];
let server;
before(async () => {
  server = await startServer({ data });
});
after(() => server?.stop());

const pipe = (user, ...lines) => pipeTo(server, data, user, lines);

async function pipeTo(server, data, user, lines) {
  const words = ['chat', '--user', user, '--name', user, '--data', data, '--url', server.url.replace('http', 'ws')];
  const chat = run(parley, [...words, '--commands'], { stdio: ['pipe', 'pipe', 'pipe'] });
  let out = '';
  for (const stream of [chat.stdout, chat.stderr]) stream.setEncoding('utf8').on('data', (text) => (out += text));
  chat.stdin.end(lines.join('\n'));
  return { code: (await chat.ended).code, out };
}

test('a sent file is saved unchanged, under a safe name, and replaces no other file', async () => {
  const [file, saved, content] = [join(dir, '.my\u202eplan.pdf'), join(dir, 'saved'), randomBytes(1500000)];
  writeFileSync(file, content);
  mkdirSync(saved);
  const sent = await pipe('ann', '/open @bob', `/send ${file}`);
  assert.equal(sent.code, 0, sent.out);
  assert.equal((await pipe('ann', '/open @bob', 'a later text')).code, 0);
  const got = await pipe('bob', '/open @ann', `/save ${saved}`, `/save ${saved}`);
  assert.equal(got.code, 0, got.out);
  assert.deepEqual(readdirSync(saved).sort(), ['_my·plan-1.pdf', '_my·plan.pdf']);
  for (const name of readdirSync(saved)) assert.ok(readFileSync(join(saved, name)).equals(content), name);

  const lines = [`/send ${dir}/none`, `/send ${dir}`, `/save ${dir}/none`, '/save #99', 'still running'];
  const { code, out } = await pipe('bob', '/open @ann', ...lines);
  assert.equal(code, 1);
  assert.match(
    out,
    /cannot send .*No such file.*\n.*not a regular file\n.*cannot save .*No such file.*\n.*has no files/,
  );
  assert.match(out, /still running ✓/);
});

test('a transfer is repeated after a temporary error of the bucket or a lost connection', async (t) => {
  const [bucket, data, saved] = [await standIn(), tempDir('chat-bucket-data'), tempDir('chat-saved')];
  const [file, keyFile, content] = [join(dir, 'a.bin'), join(dir, 's3.key'), randomBytes(300000)];
  writeFileSync(file, content);
  writeFileSync(keyFile, Object.values(bucket.key).join('\n'), { mode: 0o600 });
  const settings = { MEDIA_S3_URL: bucket.url, MEDIA_S3_REGION: bucket.region, MEDIA_S3_KEY_FILE: keyFile };
  const own = await startServer({ data, settings });
  t.after(() => own.stop().then(() => bucket.stop()));
  const cut = (response) =>
    response.writeHead(200, { 'Content-Length': content.length }).write('start', () => response.destroy());
  const faults = {
    PUT: [(response) => refuse(response, 400, 'RequestTimeout')],
    GET: [(response) => refuse(response, 500, 'InternalError'), cut],
  };
  bucket.intercept = ({ method, url, headers }, response) => {
    const isOfChat = url.includes('response-content-type') || Number(headers['content-length']) === content.length;
    const fault = isOfChat && faults[method].shift();
    if (fault) fault(response);
    return fault;
  };
  const { code, out } = await pipeTo(own, data, 'ann', ['/open @bob', `/send ${file}`]);
  assert.equal(code, 0, out);
  const got = await pipeTo(own, data, 'bob', ['/open @ann', `/save ${saved}`]);
  assert.equal(got.code, 0, got.out);
  assert.ok(readFileSync(join(saved, 'a.bin')).equals(content));
  assert.deepEqual(faults, { PUT: [], GET: [] });
});

test('only a user without a profile causes a warning', async () => {
  await pipe('dan', '/list');
  const { code, out } = await pipe('cat', '/open @dan', '/open @Dan', '/new team @dan @dna', '/add @eve');
  assert.equal(code, 0, out);
  assert.deepEqual(out.match(/(?<=no profile found for @)\w+/g).sort(), ['Dan', 'dna', 'eve']);
});
