// Tests that a restore from an archive survives outages and kills, repeats no work, and reviews the settings.
// SEED=N chooses other kills and failures.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { cli, Site } from '../lib/archive_site.mjs';
import { parley, run, tempDir, until } from '../lib/cluster.mjs';
import { Api, attempt, command } from '../lib/cold.mjs';
import { startProvider } from '../lib/credentials.mjs';
import { readRows } from '../lib/rows.mjs';
import { refuse, standIn } from '../lib/storage.mjs';

const SEED = process.env.SEED ?? '1';
const KILLS = 20;
const DELETED = 'QZXJKVWPYGHMRTLN'; // has no repetition, so that compression does not hide it

/** Returns a generator of numbers from 0 to below 1. @param {string} name */
function seeded(name) {
  let n = 0;
  return () => createHash('sha256').update(`${SEED} ${name} ${n++}`).digest().readUInt32BE() / 2 ** 32;
}

/** Starts a bucket. Its `where` has the options that name it. @param {import('node:test').TestContext} t */
async function startBucket(t) {
  const bucket = await standIn();
  t.after(() => setTimeout(bucket.stop).unref()); // after the servers
  const keyFile = join(tempDir('s3'), 's3.key');
  writeFileSync(keyFile, `${bucket.key.accessKeyId}\n${bucket.key.secretAccessKey}\n`);
  const where = ['--archive', bucket.url, '--s3-region', bucket.region, '--s3-key-file', keyFile];
  return Object.assign(bucket, { where, keyFile });
}

/** Writes about `mib` MiB to the log. @param {Site} site @param {number} mib */
async function fill(site, mib) {
  for (let i = 0; i < mib * 256; i += 16) {
    const send = () => site.ask('send', { to: 'cid', body: randomBytes(2000).toString('hex') });
    await Promise.all(Array.from({ length: 16 }, send));
  }
}

/** @param {string} dir @returns {string[]} */
const filesIn = (dir) =>
  readdirSync(dir, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesIn(join(dir, entry.name)) : [join(dir, entry.name)],
  );
/** @param {string} text */
const digestOf = (text) => /^shard 0 rebuilt: .*digest \w{64}$/m.exec(text)?.[0];

/** Resolves with the entries of all of ann's chats. @param {Site} site */
async function historiesOf(site) {
  const chats = (await site.ask('chats')).chats.map(({ chat }) => chat).sort();
  return Promise.all(chats.map((chat) => new Api(site, site.token('ann')).history(chat)));
}

/** Counts the rows of a stopped site's store, and checks that they reference no missing row. @param {Site} site */
async function rowsOf(site) {
  const store = join(site.data, 'store1');
  const { text } = await cli('store', 'salvage', store, join(tempDir('rows'), 'store1'));
  assert.match(text, /^next steps.*\n(?: .*\n)+salvaged: \d+ rows, 0 missing\n/m);
  // The count in that output depends on timing: salvage runs a leader, whose indexers add rows to the copy.
  return readRows(store).size;
}

test('a restore from a bucket', async (t) => {
  const bucket = await startBucket(t);
  const site = await Site.make(t);
  Object.assign(site, { where: bucket.where, key: join(site.data, 'backup.key') });
  const file = randomBytes(2 * 1024 * 1024 + 5);
  await site.start();
  const deleted = await site.ask('send', { to: 'dan', body: DELETED });
  await fill(site, 3);
  appendFileSync(join(site.data, 'cluster.conf'), 'backup\n    interval_s = 1\n');
  await command(site, 'archive', 'init', ...site.where);
  await site.archived();
  await site.ask('message.delete', { chat: deleted.chat, seq: deleted.seq });
  await site.sendFile(file);
  for (let i = 0; i < 4; i++) {
    await fill(site, 0.25);
    await site.archived();
  }
  const named = (pattern) => [...bucket.objects.keys()].filter((name) => pattern.test(name)).sort();
  await site.until('the file is archived', () => named(/^media-/).length >= 4);
  const at = await site.say('kept');
  const [kept, histories] = [await site.messages(), await historiesOf(site)];
  await site.ask('message.delete', { chat: kept.at(-1).chat, seq: kept.at(-1).seq });
  await site.archived();
  await site.kill('SIGTERM');

  const words = (...more) => ['restore', ...bucket.where, '--key', site.key, '--at', `${at}`, ...more];
  const control = await site.restore(t, '--at', `${at}`);
  const rows = await rowsOf(control.copy);
  const undone = readFileSync(join(control.copy.data, 'undone.jsonl'), 'utf8');
  assert.match(undone, /^.*"message.delete".*\n$/);

  /** Starts a restore. @param {Site} copy */
  function start(copy, args = words()) {
    const child = run(parley, [...args, '--data', copy.data], { stdio: ['ignore', 'pipe', 'pipe'] });
    const restore = { child, text: '', closed: new Promise((done) => child.once('close', done)) };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (restore.text += chunk));
    t.after(() => child.kill('SIGKILL'));
    return restore;
  }

  /** @param {Site} copy @param {string} text the output of all attempts */
  async function assertComplete(copy, text) {
    assert.deepEqual([...new Set(text.split('\n').flatMap((line) => digestOf(line) ?? []))], [digestOf(control.text)]);
    assert.equal(readFileSync(join(copy.data, 'undone.jsonl'), 'utf8'), undone);
    assert.doesNotMatch(readdirSync(copy.data).join(), /restore\./);
    assert.equal(await rowsOf(copy), rows);
    assert.equal(readFileSync(join(copy.data, 'undone.tenants'), 'utf8'), 'default\n');
    await copy.start();
    await command(copy, 'tenant', 'resume', 'default');
    await command(copy, 'wait', '--port', `${copy.port}`);
    assert.deepEqual(await historiesOf(copy), histories);
    const [{ chat, seq, attachments }] = kept;
    const { url } = await copy.ask('download', { chat, seq, ref: attachments[0].ref });
    assert.deepEqual(Buffer.from(await (await fetch(new URL(url, copy.url))).arrayBuffer()), file);
    await copy.kill('SIGTERM');
  }

  const subtest = (name, body) => t.test(name, () => body().finally(() => (bucket.intercept = undefined)));

  await subtest('ends with the remaining steps', async () => {
    const steps = ['parley serve', 'undone', 'passwords', 'resume', 'resume', 'archive adopt', 'cold adopt', 'doctor'];
    const lines = steps.map((step) => `.*${step}.*\n`).join('');
    assert.match(control.text, new RegExp(`^next steps.*\n${lines}restore done`, 'm'));
  });

  await subtest(`is killed at ${KILLS} random points while a tenth of the requests fail`, async () => {
    const [failures, points] = [seeded('failures'), seeded('points')];
    let copy = await Site.make(t);
    let text = '';
    for (let kills = 0, isFinished = false; kills < KILLS || !isFinished;) {
      // A point is the nth request of a phase, and a delay. Only the stores are written after the last shelf.
      const [phase, count] = [
        [/./, 8],
        [/^base-/, 3],
        [/^log-/, 6],
        [/^media-/, 4],
        [/prefix=cold-0f/, 1],
      ][kills % 5];
      let left = kills < KILLS ? Math.floor(points() * count) : Number.POSITIVE_INFINITY;
      const delay = points() * 150;
      const restore = start(copy);
      bucket.intercept = (request, response, name) => {
        if (phase.test(name || request.url) && left-- === 0) setTimeout(() => restore.child.kill('SIGKILL'), delay);
        return failures() < 0.1 && refuse(response, 503, 'ServiceUnavailable');
      };
      const code = await restore.closed;
      text += restore.text;
      assert.ok(code === null || code === 0, text);
      kills += code === null ? 1 : 0;
      isFinished = !existsSync(join(copy.data, 'restore.incomplete'));
      if (isFinished) {
        await assertComplete(copy, text);
        [copy, text] = [await Site.make(t), ''];
      }
    }
  });

  await subtest('keeps stores from starting, and continues where it was', async () => {
    const copy = await Site.make(t);
    const [parts, logs] = [named(/^base-/), named(/^log-/)];
    assert.ok(parts.length > 1);
    const requested = [];
    let text = '';
    async function interrupt(hanging, done, check) {
      bucket.intercept = (_request, _response, name) => requested.push(name) && name === hanging;
      const restore = start(copy);
      await until(`${done} objects are applied`, () => restore.text.includes(`shards: ${done} of`));
      await check?.();
      restore.child.kill('SIGKILL');
      await restore.closed;
      text += restore.text;
    }
    await interrupt(parts.at(-1), parts.length - 1, async () => {
      assert.match((await attempt(copy, ...words())).text, /another restore into .* is running/);
    });
    const refused = await attempt(copy, 'serve', '--port', `${copy.port}`);
    assert.ok(refused.code === 2 && /has not finished.*run the same/.test(refused.text), refused.text);
    assert.ok(!existsSync(join(copy.data, 'cluster.conf')));

    requested.length = 0;
    await interrupt(logs[1], parts.length + 1);
    assert.deepEqual(requested.filter((name) => name.startsWith('base-')).sort(), parts.slice(-1));
    assert.ok(requested.includes(logs[3]), 'it does not wait for one object before it requests the next');

    bucket.intercept = (_request, _response, name) => void requested.push(name);
    requested.length = 0;
    writeFileSync(join(copy.data, 'media'), 'in the way');
    assert.equal((await attempt(copy, ...words())).code, 1);
    assert.ok(!requested.some((name) => name.startsWith('base-')));
    assert.equal((await attempt(copy, 'store', '--node', 'store1')).code, 2);
    const upload = filesIn(join(copy.data, 'restore.tmp/media')).find((path) => statSync(path).size === file.length);
    const { ino } = statSync(upload);

    requested.length = 0;
    rmSync(join(copy.data, 'media'));
    text += await command(copy, ...words());
    assert.ok(!requested.some((name) => /^(base|media)-/.test(name) || name === logs[0]), requested.join());
    assert.equal(statSync(upload.replace('restore.tmp/', '')).ino, ino, 'the file is written once');
    await assertComplete(copy, text);
  });

  await subtest('leaves the text of a deleted message to the purge', async () => {
    const { copy } = control;
    const hasText = () =>
      filesIn(join(copy.data, 'store1')).some((path) => {
        try {
          return readFileSync(path).includes(DELETED);
        } catch (error) {
          if (error.code !== 'ENOENT') throw error;
          return true; // a compaction may have moved the text to a file that is not in the list
        }
      });
    assert.ok(hasText());
    await copy.start({ STORE_FORGET_S: 6 });
    await copy.until('no file has the text', () => !hasText());
    await copy.kill('SIGTERM');
    assert.ok(!hasText());
  });

  await subtest('waits for the bucket and its credentials, but not after a denial', async () => {
    const { key } = bucket;
    const provider = await startProvider(tempDir('identity'), bucket);
    t.after(provider.stop);
    const copy = await Site.make(t);
    provider.intercept = (response) => refuse(response, 503, 'ServiceUnavailable');
    const where = [...bucket.where.slice(0, 4), '--s3-credentials', 'web_identity'];
    const restore = start(copy, ['restore', ...where, '--key', site.key]);
    await until('it waits', () => /STS responded with HTTP 503.*; retrying for up to 300 s/.test(restore.text));
    let failures = 12; // more than two requests have attempts
    const [log] = named(/^log-/);
    const authorize = bucket.intercept;
    bucket.intercept = (request, response, name) =>
      name === log && failures-- > 0 ? refuse(response, 503, 'Down') : authorize(request, response);
    provider.intercept = undefined;
    assert.equal(await restore.closed, 0, restore.text);
    bucket.key = key;

    bucket.intercept = (_request, response) => refuse(response, 403, 'AccessDenied');
    const denied = await site.restore(t);
    assert.ok(denied.code === 1 && /HTTP 403/.test(denied.text) && !/retrying/.test(denied.text), denied.text);
  });

  await subtest('lists a run of over 500,000 objects, and continues the listing after an outage', async () => {
    const logs = named(/^log-/);
    const dir = `${dirname(logs[0])}/`;
    let [failures, starts] = [6, 0];
    bucket.intercept = (request, response) => {
      const query = new URL(request.url, 'http://x').searchParams;
      if (query.get('prefix') !== dir) return false;
      const page = Number(/z(\d\d)/.exec(query.get('start-after'))?.[1] ?? -1) + 1;
      if (page === 13 && failures-- > 0) return refuse(response, 503, 'Down');
      starts += page === 0 ? 1 : 0;
      const others = Array.from({ length: 20000 }, (_, i) => `${dir}z${`${page}`.padStart(2, '0')}${i + 10000}`);
      const keys = [...(page === 0 ? logs : []), ...others].map((name) => `<Contents><Key>${name}</Key></Contents>`);
      return response.end(
        `<ListBucketResult><IsTruncated>${page < 25}</IsTruncated>${keys.join('')}</ListBucketResult>`,
      );
    };
    const { text } = await site.restore(t, '--at', `${at}`);
    assert.deepEqual([digestOf(text), starts], [digestOf(control.text), 1], text);
  });

  await subtest('makes the config name the replica bucket that it has read', async () => {
    const replica = await startBucket(t);
    for (const [name, bytes] of bucket.objects) replica.objects.set(`copy/${name}`, bytes);
    replica.key = { accessKeyId: 'REPLICA', secretAccessKey: 'secret' };
    writeFileSync(replica.keyFile, 'REPLICA\nsecret\n');
    bucket.intercept = (_request, response) => refuse(response, 404, 'NoSuchBucket');
    const copy = await Site.make(t);
    Object.assign(copy, { where: [...replica.where, '--s3-prefix', 'copy'], key: site.key });
    await command(copy, 'restore', ...copy.where, '--key', site.key);
    await copy.start();
    await copy.archived();
    await copy.kill('SIGTERM');
  });
});

test('a restore names the settings that have changed since, and can use the earlier ones', async (t) => {
  const site = await Site.archiving(t);
  const at = await site.say('before');
  const configs = () => readdirSync(join(site.dir, 'config')).filter((name) => !name.endsWith('.new')).length;
  await site.archived();
  const [conf, before] = [join(site.data, 'cluster.conf'), configs()];
  const hook =
    'hook\n    app\n        url = "http://127.0.0.1:9/"\n        secret_file = token.key\n        undelivered = 300\n';
  await command(site, 'backup', '--to', `${site.dir}.backup`);
  const text = `${readFileSync(conf, 'utf8')}store\n    keep_days = 1\n`;
  writeFileSync(`${conf}.next`, text.replace(/^edge$/m, '$&\n    rate = 77') + hook);
  renameSync(`${conf}.next`, conf);
  await site.until('the change is archived', () => configs() > before);
  await site.kill('SIGTERM');
  const has = (copy, pattern) => pattern.test(readFileSync(join(copy.data, 'cluster.conf'), 'utf8'));
  const warning = /warning: store.keep_days is 1, but was 0 .* delete all messages from before \d{4}-/;

  const newest = await site.restore(t, '--at', `${at}`);
  assert.match(newest.text, /^edge.rate is "77"; at the restored time it was "\d+"$/m);
  assert.match(newest.text, /^hook.app differs.*\n.*--earlier-settings$/m);
  assert.match(newest.text, warning);
  assert.ok(has(newest.copy, /keep_days = "?1\b/));

  const earlier = await site.restore(t, '--at', `${at}`, '--earlier-settings');
  assert.ok(earlier.code === 0 && !/warning/.test(earlier.text), earlier.text);
  assert.ok(!has(earlier.copy, /keep_days = "?1\b|rate = "?77/) && has(earlier.copy, /secret_file/));

  // The existing config has the mistake too, and so does a backup that is restored into it.
  for (const source of [[`${site.dir}.backup`], [...site.where, '--key', site.key, '--at', `${at}`]]) {
    rmSync(join(site.data, 'store1'), { recursive: true });
    assert.match(await command(site, 'restore', ...source), warning);
  }
  rmSync(join(site.data, 'store1'), { recursive: true });
  await command(site, 'restore', `${site.dir}.backup`, '--earlier-settings');
  assert.ok(!has(site, /keep_days = "?1\b/));
});

test('a later attempt', async (t) => {
  const site = await Site.archiving(t);
  await site.sendFile(Buffer.from('a file'));
  const at = await site.say('first');
  await site.archived();
  await site.kill('SIGTERM');
  const lagging = join(tempDir('lagging'), 'archive');
  cpSync(site.dir, lagging, { recursive: true });
  await site.start();
  await site.say('second');
  writeFileSync(join(site.data, 'api.keys'), '# revoked\n');
  await site.kill('SIGTERM');
  const from = (dir) => ['restore', '--archive', dir, '--key', site.key];

  await t.test('follows its own options, and takes the newest secrets', async () => {
    const copy = await Site.make(t);
    const [conf, obstacle] = ['cluster.conf', 'undone.jsonl'].map((name) => join(copy.data, name));
    mkdirSync(obstacle, { recursive: true });
    assert.equal((await attempt(copy, ...from(lagging), '--at', `${at}`, '--trial')).code, 1);
    assert.match(readFileSync(conf, 'utf8'), /trial = /);
    writeFileSync(join(copy.data, 'api.keys'), '# as in the lagging copy\n');
    rmSync(obstacle, { recursive: true });
    await command(copy, ...from(site.dir), '--at', `${at}`);
    assert.doesNotMatch(readFileSync(conf, 'utf8'), /trial = /);
    assert.equal(readFileSync(join(copy.data, 'api.keys'), 'utf8'), '# revoked\n');
  });

  await t.test('starts a shard over that is past the end of a lagging copy', async () => {
    const copy = await Site.make(t);
    mkdirSync(copy.data);
    writeFileSync(join(copy.data, 'media'), 'in the way');
    assert.equal((await attempt(copy, ...from(site.dir))).code, 1);
    rmSync(join(copy.data, 'media'));
    await command(copy, ...from(lagging));
    await copy.start();
    assert.deepEqual(await copy.texts(), ['a file', 'first']);
    await copy.kill('SIGTERM');
  });

  await t.test('leaves no mark beside stores with data, also if their config is elsewhere', async () => {
    const [conf, elsewhere] = [join(site.data, 'cluster.conf'), join(tempDir('etc'), 'cluster.conf')];
    async function assertRefused() {
      const { code, text } = await attempt(site, ...from(site.dir));
      assert.ok(code === 1 && /already contains data/.test(text), text);
      assert.doesNotMatch(readdirSync(site.data).join(), /restore\./);
    }
    renameSync(conf, elsewhere);
    await assertRefused();
    renameSync(elsewhere, conf);
    writeFileSync(join(site.data, 'restore.incomplete'), '');
    await assertRefused();
  });
});
