// Tests a restore whose saved access keys have been revoked.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Site } from '../lib/archive_site.mjs';
import { tempDir } from '../lib/cluster.mjs';
import { attempt, command } from '../lib/cold.mjs';
import { refuse, standIn } from '../lib/storage.mjs';

const NEW = { accessKeyId: 'new-id', secretAccessKey: 'new-secret' };
const OTHER = { accessKeyId: 'other-id', secretAccessKey: 'other-secret' };

/** @param {typeof NEW} key */
const textOf = (key) => `${key.accessKeyId}\n${key.secretAccessKey}\n`;

/** Returns the key file of a section of the site's config. @param {Site} site @param {string} section */
function keyFileOf(site, section) {
  const conf = readFileSync(join(site.data, 'cluster.conf'), 'utf8');
  const found = new RegExp(`^${section}\\n(?: .*\\n)*? +s3_key_file = "?([^"\\n]+)`, 'm').exec(conf);
  assert.ok(found, conf);
  return join(site.data, found[1]);
}

test('a restore checks the access keys of its buckets', async (t) => {
  const buckets = { backup: await standIn(), cold: await standIn(), media: await standIn() };
  const { backup, cold, media } = buckets;
  for (const bucket of Object.values(buckets)) t.after(() => setTimeout(bucket.stop).unref()); // after the servers
  const OLD = backup.key;
  const site = await Site.make(t);
  const given = join(tempDir('s3'), 'new.key');
  const saved = join(tempDir('backup'), 'backup');
  const location = ['--archive', backup.url, '--s3-region', backup.region, '--s3-key-file'];
  writeFileSync(given, textOf(NEW));

  await site.start();
  await site.stop();
  writeFileSync(join(site.data, 's3.key'), textOf(OLD), { mode: 0o600 });
  const conf = join(site.data, 'cluster.conf');
  writeFileSync(conf, readFileSync(conf, 'utf8').replace(/^(cold|media)\n( .*\n)*/gm, ''));
  for (const [section, { url, region }] of Object.entries({ cold, media })) {
    const lines = [section, `s3_url = ${url}`, `s3_region = ${region}`, 's3_key_file = s3.key'];
    appendFileSync(conf, `${lines.join('\n    ')}\n`);
  }
  appendFileSync(conf, 'backup\n    interval_s = 1\n');
  Object.assign(site, { where: [...location, join(site.data, 's3.key')], key: join(site.data, 'backup.key') });
  await site.start();
  await command(site, 'archive', 'init', ...site.where);
  await site.archived();
  await command(site, 'backup', '--to', saved);
  await site.stop();
  site.where = [...location, given];
  backup.key = NEW;

  /** @param {import('node:test').TestContext} t */
  async function restore(t) {
    const { copy, code, text } = await site.restore(t);
    assert.equal(code, 0, text);
    return { copy, text, keys: Object.keys(buckets).map((section) => readFileSync(keyFileOf(copy, section), 'utf8')) };
  }

  await t.test('a key that still works stays, also if it shares its file or may not list', async (t) => {
    media.intercept = (_, response) => refuse(response, 403, 'AccessDenied');
    const { keys, text } = await restore(t);
    media.intercept = undefined;
    assert.deepEqual(keys, [NEW, OLD, OLD].map(textOf));
    assert.doesNotMatch(text, /warning.*access key/);
  });

  await t.test('a warning names the setting and the file if no key works', async (t) => {
    cold.key = OTHER;
    const { copy, text } = await restore(t);
    assert.ok(
      text.includes(`cold.s3_key_file: ${cold.url} rejects the access key in ${keyFileOf(copy, 'cold')}`),
      text,
    );
  });

  await t.test('the restore of a backup warns too', async (t) => {
    const { code, text } = await attempt(await Site.make(t), 'restore', saved);
    assert.equal(code, 0, text);
    assert.match(text, /warning: backup\.s3_key_file: .* rejects the access key in .*s3\.key/);
  });

  await t.test('the given key replaces every rejected one, and archiving continues', async (t) => {
    cold.key = NEW;
    media.key = NEW;
    const { copy, keys, text } = await restore(t);
    assert.deepEqual(keys, [NEW, NEW, NEW].map(textOf));
    assert.doesNotMatch(text, /warning.*access key/);
    assert.equal(statSync(keyFileOf(copy, 'backup')).mode & 0o777, 0o600);
    await copy.start();
    await copy.archived();
  });
});
