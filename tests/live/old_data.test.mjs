// Starts the current server on data directories that earlier versions wrote, and on backups of them.
// tests/data/formats/README.md describes the data sets and explains why these tests do not depend on the date.
// Run them after a change to store/apply, store/kv or proto/store.proto.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Backend } from '../../web/client/server/index.js';
import { tempDir } from '../lib/cluster.mjs';
import { Api, attempt, command } from '../lib/cold.mjs';
import { readClaim } from '../lib/level11.mjs';
import * as v12 from '../lib/level12.mjs';
import * as v13 from '../lib/level13.mjs';
import * as v14 from '../lib/level14.mjs';
import * as v16 from '../lib/level16.mjs';
import { assertHealthy, doctorSays } from '../lib/media_site.mjs';
import {
  ACCOUNT,
  assertLevel,
  assertUpgradeLogged,
  checkFinalize,
  clockOf,
  filterFormat,
  LEVELS,
  post,
  readRecords,
  readUser,
  Session,
  setOf,
  unpack,
  unpackFiles,
  USERS,
} from '../lib/old_data.mjs';
import { readRows, storeMetric } from '../lib/rows.mjs';
import { startServer } from '../lib/server.mjs';
import { numbers } from '../lib/versions.mjs';

const WITHOUT_CLAIMS = 'format-3-ffee437c'; // has cold segments, but no owner objects
const WITHOUT_CHECKSUMS = 'format-3-42396cbe'; // has an attachment
const WITH_INDEX = 'format-3-5a4a4759';
const WITH_PACKS = 'format-3-3441083f';
const WITH_TABLE_FORMAT_2 = 'format-3-5ab93400';
const WITH_LEVEL_16 = 'format-3-b4ca7592';
// old_archive.test.mjs restores the backups of later releases.
const BACKUPS = ['0f31460', 'd5a4e597', '35c4deb3', 'ffee437c', '42396cbe'];

// An absent field equals its default, and versions differ in which defaults they send. 'none' and 'group' are the defaults
// of `role` and `kind`.
const DEFAULTS = ['0', '""', 'false', '[]', '"none"', '"group"'];

// Copies a JSON value without default values, and without the fields for which keep('parent.field') returns false.
function filterFields(value, keep, parent = '') {
  if (Array.isArray(value)) return value.map((item) => filterFields(item, keep, parent));
  if (typeof value !== 'object') return value;
  const fields = Object.entries(value)
    .filter(([key, field]) => !DEFAULTS.includes(JSON.stringify(field)) && keep(`${parent}.${key}`))
    .map(([key, field]) => [key, filterFields(field, keep, key)]);
  return Object.fromEntries(fields);
}

// Asserts that `actual` equals `recorded`, a response of the old version. Ignores fields that appear nowhere in
// `recorded`, because later versions add fields.
function assertRecorded(actual, recorded) {
  const known = new Set();
  const expected = filterFields(recorded, (field) => known.add(field));
  assert.deepEqual(
    filterFields(actual, (field) => known.has(field)),
    expected,
  );
}

// Asserts that each user reads what the old version has recorded.
async function assertUsers(server, { extended, users }) {
  // The old servers counted unread messages in chats that the user had left. The correct count is 0.
  for (const chat of Object.values(users).flatMap((user) => user.chats)) {
    if ((chat.role ?? 'none') === 'none') chat.unread = 0;
  }
  const actual = {};
  for (const user of USERS) actual[user] = await readUser(server, user, extended);
  assertRecorded(actual, users);
}

for (const [commit, level] of Object.entries(LEVELS)) {
  const set = setOf(commit);
  test(`the server opens the data set ${set}`, async (t) => {
    const data = tempDir('old-data');
    const { extended, settings, chats, sent, offline, users, ...features } = unpack(set, data);
    const server = await startServer({ data, settings, ready: ({ output }) => output.includes('parley is up') });
    t.after(() => server.stop());

    const resume = () => Session.open(server, offline.user, offline.device, { cursor: offline.cursor });
    const assertUsersRecorded = () => assertUsers(server, { extended, users });

    await t.test('chat lists, histories, members and state are as recorded', assertUsersRecorded);

    await t.test('the first start raises data below the minimum level, and logs that', async () => {
      await assertLevel(server, numbers().level_min);
      await assertUpgradeLogged(server, level);
    });

    await t.test('a restart changes no response, and logs no upgrade', async () => {
      await server.restart();
      await assertUsersRecorded();
      assert.doesNotMatch(server.log, /data_upgraded/);
    });

    await t.test('an offline device resumes from its cursor without a resync', async () => {
      const phone = await resume();
      phone.close();
      assert.deepEqual(phone.ofType('resync'), []);
      assertRecorded(phone.ofType('message'), offline.entries);
    });

    await t.test('a retry of an old send is recognised as a duplicate', async () => {
      const ann = await Session.open(server, 'ann', 'laptop');
      const ack = await ann.request('send', sent.request);
      ann.close();
      assertRecorded(ack, { ...sent.ack, dup: true });
    });

    await t.test('new messages continue the sequences of the chats and the inbox', async () => {
      const [ann, phone] = [await Session.open(server, 'ann', 'laptop'), await resume()];
      let { inbox_seq: head } = offline.entries.at(-1);
      for (const chat of Object.values(chats)) {
        const { last_seq, messages } = users.ann.history[chat];
        const ack = await ann.request('send', { chat, client_msg_id: 'new', body: 'After the upgrade' });
        assert.equal(ack.seq, last_seq + 1);
        assert.ok(BigInt(ack.message_id) > BigInt(messages.at(-1).message_id));
        const entry = await phone.frame('the new entry', ({ message_id }) => message_id === ack.message_id);
        assert.deepEqual([entry.era, entry.inbox_seq, entry.body], [offline.cursor.era, ++head, 'After the upgrade']);
      }
      ann.close();
      phone.close();
    });

    if (extended) {
      await t.test('an account accepts only its password', async () => {
        assert.equal((await post(server, 'account.login', ACCOUNT)).type, 'account');
        const wrong = await post(server, 'account.login', { ...ACCOUNT, password: 'another password' });
        assert.equal(wrong.name, 'unauthorized');
      });

      // The test's tokens have no `iat`, so they count as older than any revocation.
      await t.test('a revoked device stays revoked', async () => {
        const lost = await Session.open(server, ACCOUNT.user, 'lost');
        const other = await Session.open(server, ACCOUNT.user, 'other');
        lost.close();
        other.close();
        assert.equal(lost.ofType('error')[0]?.name, 'unauthorized');
        assert.equal(other.ofType('live').length, 1);
      });
    }

    const bob = new Api(server, server.token('bob'));
    const readHistories = () => Promise.all(Object.values(chats).map((chat) => bob.history(chat)));
    const histories = await readHistories();
    await t.test('the table files are rewritten in format 2 without finalize', async () => {
      const oldBytes = async () =>
        storeMetric(await command(server, 'status', '--metrics'), 'store1', 'table_old_format_bytes');
      await server.until('no old file is left', async () => (await oldBytes()) === 0);
      assert.ok(existsSync(join(data, 'store1/FORMAT')));
    });
    await checkFinalize(t, server, features);
    await t.test('finalize changes no history', async () => assert.deepEqual(await readHistories(), histories));

    assert.deepEqual(await server.stop(), { code: 0, signal: null }, server.log);
  });
}

for (const commit of BACKUPS) {
  test(`the backup of ${commit} is restored`, async (t) => {
    const folder = tempDir('old-backup');
    const [backup, data] = [join(folder, 'backup'), join(folder, 'data')];
    unpackFiles(`backup-${commit}`, folder);
    const { settings, ...set } = readRecords(setOf(commit));
    assert.match(await command({ data }, 'restore', backup), /^restore done/m);
    const server = await startServer({ data, settings, ready: ({ output }) => output.includes('parley is up') });
    t.after(() => server.stop());
    for (const { state } of Object.values(set.users)) delete state?.era; // a restore starts a new one
    await assertUsers(server, set);
    await assertUpgradeLogged(server, LEVELS[commit]);
    await checkFinalize(t, server, set, { restored: true });
  });
}

test('the search filters of level 12, which lack times, are rebuilt only on the first start', async (t) => {
  const data = tempDir('old-data');
  const { settings, level12 } = unpack(WITH_INDEX, data);
  const [features] = level12.features;
  const chats = Object.values(features.search);
  for (const chat of chats) assert.ok(filterFormat(join(data, 'store1'), chat), 'the set has no search filters');
  const server = await startServer({ data, settings });
  t.after(() => server.stop());
  const rebuilt = () => v12.searchMetric(server, 'blocks_indexed_total');
  async function assertRebuilt(expected) {
    await server.until(`${expected} filters are rebuilt`, async () => (await rebuilt()) >= expected);
    for (const chat of chats) await v12.assertIndexed(server, features, chat);
    await server.until('the index is current', async () => (await v12.searchMetric(server, 'index_backlog')) === 0);
    assert.equal(await rebuilt(), expected);
  }
  await assertRebuilt(chats.length);
  await server.restart();
  await assertRebuilt(0);
});

test('searches use the stored filters and packs, which are replaced only for another format', async (t) => {
  const data = tempDir('old-data');
  const { settings, level12, level13 } = unpack(WITH_PACKS, data);
  const store = join(data, 'store1');
  const [features] = level12.features;
  const localFormat = () => filterFormat(store, features.search.indexed); // includes the host's Unicode version
  const stored = localFormat();
  v13.assertOffloaded(store, level13.histories);
  const server = await startServer({ data, settings });
  t.after(() => server.stop());
  for (const history of level13.histories) await v13.assertHistory(server, history);
  for (const chat of Object.values(features.search)) await v12.assertIndexed(server, features, chat);
  await server.until('the index is current', async () => (await v12.searchMetric(server, 'index_backlog')) === 0);
  const rebuilt = await v12.searchMetric(server, 'blocks_indexed_total');
  await server.stop();
  assert.equal(rebuilt === 0, localFormat() === stored);
  if (rebuilt === 0) v13.assertOffloaded(store, level13.histories);
});

test('the server reads the rows of level 14 from table files of format 2, and keeps that format', async (t) => {
  const data = tempDir('old-data');
  const { settings, level14 } = unpack(WITH_TABLE_FORMAT_2, data);
  const store = join(data, 'store1');
  for (const features of level14.features) v14.assertInTables(store, features);
  assert.ok(v14.hasSearchJournal(readRows(store)), 'the set has no search journal');
  const server = await startServer({ data, settings });
  t.after(() => server.stop());
  for (const features of level14.features) await v14.assertFeatures(server, features);
  await server.stop();
  v14.assertTableFormat(store);
});

for (const [commit] of Object.entries(LEVELS).filter(([, level]) => level < 16)) {
  test(`the first start on ${setOf(commit)} brings the retention periods into effect, without a wait`, async (t) => {
    const data = tempDir('old-data');
    const { settings } = unpack(setOf(commit), data);
    const media = { MEDIA_DIR: join(data, 'media') }; // the oldest set has no file store
    const server = await startServer({ data, settings: { ...settings, ...media, ...v16.LONG_PERIODS } });
    t.after(() => server.stop());
    await v16.assertPeriodsInEffect(join(data, 'store1'));
  });
}

test('shorter retention periods stay pending, and keep the end of their wait', async (t) => {
  const data = tempDir('old-data');
  const { settings } = unpack(WITH_LEVEL_16, data);
  const readPeriods = () => v16.readPeriods(readRows(join(data, 'store1')));
  const [stored, claim] = [readPeriods(), readClaim(data, 'media')];
  assert.equal(stored.filter(({ pendingDays }) => pendingDays).length, 2);
  const server = await startServer({ data, settings });
  t.after(() => server.stop());
  await server.until("the edge's check has proposed its period", () => readClaim(data, 'media') !== claim);
  await v16.assertPeriodsPending(server);
  await server.stop();
  assert.deepEqual(readPeriods(), stored);
});

test('pending webhook versions are delivered within their seven days', async (t) => {
  const [data, journal] = [tempDir('old-data'), await v16.Journal.start()];
  const { settings, level16 } = unpack(WITH_LEVEL_16, data);
  const wrap = clockOf(level16.versions);
  const server = await startServer({ data, wrap, settings: { ...settings, ...journal.settings } });
  t.after(() => server.stop());
  await v16.assertDelivered(journal, level16.versions[0]);
});

test('expired webhook versions are deleted, and reported as a gap', async (t) => {
  // A backend that is up could receive the versions before the leader's scan has found them.
  const [data, journal] = [tempDir('old-data'), await v16.Journal.start({ isDown: true })];
  const { settings, level16 } = unpack(WITH_LEVEL_16, data);
  const [versions] = level16.versions;
  const countCopies = () => v16.countCopies(readRows(join(data, 'store1')), versions);
  assert.equal(countCopies(), 4);
  const server = await startServer({ data, settings: { ...settings, ...journal.settings } });
  t.after(() => server.stop());
  const findGap = () => journal.events(versions.chat, { rejected: true }).find(({ type }) => type === 'gap');
  assert.equal((await server.until('the backend is offered a gap', findGap)).seq, versions.seq);
  await server.stop();
  assert.equal(countCopies(), 0);
});

const ERASURES = {
  command: (server) => server.command('tenant', 'erase', 'default', '--yes'),
  SDK: (_server, sdk) => sdk.eraseTenant('default', { confirm: true }),
};

for (const [method, erase] of Object.entries(ERASURES)) {
  test(`the ${method} erases a tenant before finalize`, async (t) => {
    const data = tempDir('old-data');
    const { settings } = unpack(WITH_LEVEL_16, data);
    const server = await startServer({ data, settings });
    t.after(() => server.stop());
    const key = server.command('key', 'make', 'eraser', '--rights', 'read,manage,erase,admin');
    await server.restart();
    const sdk = new Backend({ url: server.url, key });
    const hasChats = async () => (await sdk.call('chat.list')).chats?.length > 0;
    assert.ok(await hasChats());
    await erase(server, sdk);
    assert.ok(!(await hasChats()));
    await assertLevel(server, numbers().level_min);
  });
}

test('the doctor notices the loss of an attachment that has no checksum', async (t) => {
  const data = tempDir('old-data');
  const { settings } = unpack(WITHOUT_CHECKSUMS, data);
  const server = await startServer({ data, settings });
  t.after(() => server.stop());
  await assertHealthy(server);
  const files = readdirSync(join(data, 'media'), { recursive: true }).filter((name) => /^\w\w\/\w+$/.test(name));
  assert.equal(files.length, 1);
  rmSync(join(data, 'media', files[0]));
  await doctorSays(server, /1 attachment is missing or damaged/);
});

test('an upgraded server claims its cold store only after it has found its segments there', async (t) => {
  const data = tempDir('old-data');
  const { settings } = unpack(WITHOUT_CLAIMS, data);
  const cold = join(data, 'cold');
  renameSync(cold, `${cold}.away`);
  const server = await startServer({ data, settings });
  t.after(() => server.stop());
  const offload = async () => (await attempt(server, 'cold', 'offload', '--older-than', 0)).text;
  assert.match(await offload(), /None of this cluster's objects/);
  assert.deepEqual(readdirSync(cold), []);
  renameSync(`${cold}.away`, cold);
  assert.match(await command(server, 'cold', 'status'), /owner +this cluster/);
});

test('a clone that is upgraded first cannot keep the stores of its original', async (t) => {
  const [data, copy] = [tempDir('old-data'), tempDir('old-data')];
  const { settings } = unpack(WITHOUT_CLAIMS, data);
  unpack(WITHOUT_CLAIMS, copy);
  const shared = { ...settings, COLD_DIR: join(data, 'cold'), MEDIA_DIR: join(data, 'media') };
  const clone = await startServer({ data: copy, settings: shared });
  t.after(() => clone.stop());
  const count = (pattern) =>
    [shared.COLD_DIR, shared.MEDIA_DIR].flatMap((dir) => readdirSync(dir)).filter((name) => pattern.test(name)).length;
  await clone.until('both stores are claimed', () => count(/^parley\.owner(\.\w+\.0)?$/) === 2);

  const original = await startServer({ data, settings: shared });
  t.after(() => original.stop());
  await original.until('both stores are disputed', () => count(/\.dispute$/) === 2);
  assert.match((await attempt(original, 'cold', 'adopt')).text, /another cluster is active/);
  await clone.restart();
  for (const store of ['cold', 'file']) await clone.logged(new RegExp(`deletion_stopped.*${store} store`));
});
