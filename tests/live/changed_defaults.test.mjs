// Tests that `parley config check` names each changed default that affects a config, and no other.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { settingsInTable } from '../lib/changed_defaults.mjs';
import { parley, tempDir } from '../lib/cluster.mjs';

const data = tempDir('changed');
execFileSync(parley, ['init', '--data', data]);
const generated = readFileSync(join(data, 'cluster.conf'), 'utf8');
writeFileSync(join(data, 'hook.key'), 'ab'.repeat(32), { mode: 0o600 });
writeFileSync(join(data, 's3.key'), 'id\nsecret\n', { mode: 0o600 });
writeFileSync(join(data, 'jwks.json'), '{"keys":[]}');
writeFileSync(join(data, 'styles.json'), '{}');

const PROVIDER = { edge: ['token_jwks_file = jwks.json'] };
const BUCKET = { media: ['s3_url = "http://127.0.0.1:1/files"', 's3_key_file = s3.key'] };
const MODERATION = {
  hook: ['check', '    url = "http://127.0.0.1:1/"', '    secret_file = hook.key', '    before_default = allow'],
};
const SWITCHES = ['before_chats', 'before_profiles', 'before_custom_events'];
// The lines that release 1.5.0 wrote into a new config.
const WRITTEN = {
  cluster: ['list_subscribers = off', 'recreate_chats = on'],
  edge: [
    ...['token_previous_key_file = token.previous.key', 'token_audience = parley'],
    ...['token_require_app_claim = on', 'auto_admin_port = off'],
  ],
  store: [
    ...['max_open_files = 0', 'follow_addressees = on', 'cache_chats = 0', 'cache_users = 0'],
    ...['guests_inherit_last = on', 'blocks_everywhere = on'],
  ],
  media: ['trash_days = 35', 'moderation_urls = on'],
};

function addLines(text, [section, lines]) {
  const heading = `\n${section}\n`;
  const whole = text.includes(heading) ? text : text + heading;
  return whole.replace(heading, heading + lines.map((line) => `    ${line}\n`).join(''));
}

/** Checks the generated config with further lines, by section, and variables. `noted` has the settings with a note. */
function check(lines = {}, variables = {}) {
  const file = join(data, 'cluster.conf');
  writeFileSync(file, Object.entries(lines).reduce(addLines, generated));
  const env = { ...process.env };
  for (const [name, value] of Object.entries(variables)) env[`PARLEY_${name}`] = value;
  const result = spawnSync(parley, ['config', 'check', file], { env, encoding: 'utf8' });
  const noted = result.stdout.match(/(?<=^note: {3})[^:]+/gm)?.flatMap((names) => names.split(', ')) ?? [];
  return { ...result, noted };
}

/** Returns the settings that have a note only because of these lines and variables, which must be valid. */
function added(lines, variables) {
  const { status, stderr, noted } = check(lines, variables);
  assert.deepEqual([status, stderr], [0, '']);
  const always = check().noted;
  return noted.filter((name) => !always.includes(name));
}

test('notes say that they concern an upgrade, and do not fail the check', () => {
  const { status, stdout, stderr } = check();
  assert.deepEqual([status, stderr], [0, '']);
  assert.match(stdout, /^note: these changes matter only for an upgrade from 1\.5\.0 .*\n(note: {3}.*\n)+.* is valid/);
});

test('a setting that the config or a variable states has no note', () => {
  assert.deepEqual(check(WRITTEN).noted, ['edge.strict_fields', 'edge.stream_messages', 'edge.reactions']);
  const stated = { EDGE_STRICT_FIELDS: 'on', EDGE_STREAM_MESSAGES: 'backend', EDGE_REACTIONS: 'any' };
  assert.doesNotMatch(check(WRITTEN, stated).stdout, /note/);
  const ofOneTenant = { tenant: ['default', '    blocks_everywhere = on'] };
  assert.ok(check(ofOneTenant).noted.includes('store.blocks_everywhere'));
});

test('an identity provider has notes about an absent audience and a dotted rights claim', () => {
  assert.deepEqual(added(PROVIDER), ['edge.token_audience']);
  assert.deepEqual(added({}, { EDGE_TOKEN_JWKS_URL: 'https://127.0.0.1:1/keys' }), ['edge.token_audience']);
  const variables = { EDGE_TOKEN_AUDIENCE: 'shop', EDGE_TOKEN_RIGHTS_CLAIM: 'realm_access.roles' };
  assert.deepEqual(added(PROVIDER, variables), ['edge.token_rights_claim']);
});

test('only sign-up has the note about known users', () => {
  assert.deepEqual(added({}, { CLUSTER_ACCOUNTS: 'on' }), ['cluster.users', 'cluster.accounts']);
  assert.deepEqual(added({}, { CLUSTER_ACCOUNTS: 'on', CLUSTER_USERS: 'known' }), ['cluster.accounts']);
  assert.deepEqual(added({}, { CLUSTER_ACCOUNTS: 'known' }), ['cluster.accounts']);
});

test('a moderation webhook has the note about new calls, unless all are turned off', () => {
  const off = SWITCHES.map((name) => [`HOOK_CHECK_${name.toUpperCase()}`, '0']);
  const others = ['before_default', 'media.moderation_urls'];
  assert.deepEqual(added(MODERATION, Object.fromEntries(off.slice(1))), [...SWITCHES, ...others]);
  assert.deepEqual(added(MODERATION, Object.fromEntries(off)), others);
});

test('a bucket has notes about CORS, and about deletions that begin with the upgrade', () => {
  assert.deepEqual(added(BUCKET), ['media.s3_write_once', 'media.s3_clean']);
  assert.deepEqual(added(BUCKET, { MEDIA_S3_WRITE_ONCE: '0' }), ['media.s3_clean']);
  const notes = (line, variables) => check({ media: [...BUCKET.media, 'keep_days = 30', line] }, variables).stdout;
  const begins = /s3:DeleteObject\n.*media\.keep_days: had no effect/;
  assert.match(notes(''), begins);
  assert.match(notes('s3_clean = 0'), begins);
  assert.match(notes('s3_clean = 1', { MEDIA_S3_CLEAN: '0' }), begins);
  assert.match(notes('s3_clean = 1'), /media\.s3_clean: retired\. Keep it until finalize/);
  assert.doesNotMatch(notes('s3_clean = 1'), /s3:DeleteObject|had no effect/);
});

test('a previous token key with a name of its own is no leftover', (t) => {
  writeFileSync(join(data, 'old.key'), 'cd'.repeat(32), { mode: 0o600 });
  t.after(() => rmSync(join(data, 'old.key')));
  const { status, noted } = check({ edge: ['token_previous_key_file = old.key'] });
  assert.equal(status, 0);
  assert.ok(!noted.includes('edge.token_previous_key_file'));
});

test("the check reports every setting of the changelog's table", (t) => {
  const leftover = join(data, 'token.previous.key');
  assert.ok(!check().noted.includes('edge.token_previous_key_file'));
  writeFileSync(leftover, 'cd'.repeat(32), { mode: 0o600 });
  t.after(() => rmSync(leftover));
  const lines = { ...PROVIDER, ...BUCKET, ...MODERATION };
  const { status, stderr, noted } = check(lines, {
    CLUSTER_ACCOUNTS: 'on',
    CLUSTER_TENANTS: 'default acme',
    EDGE_TOKEN_JWKS_URL: 'https://127.0.0.1:1/keys',
    EDGE_TOKEN_RIGHTS_CLAIM: 'realm_access.roles',
    STORE_KEEP_DAYS: '30',
    MEDIA_KEEP_DAYS: '30',
    PUSH_STYLES_FILE: 'styles.json',
  });
  assert.equal(status, 1, 'the provider has no tenants');
  const errors = stderr.match(/edge\.\w+_tenants(?=: )|(?<=unless )cluster\.tenants/g);
  assert.deepEqual([...new Set([...noted, ...errors])].sort(), settingsInTable().sort());
});
