// Reads a server's data through the client protocol. With this code, tests/data/formats/create.mjs records the
// responses of an old version, and tests/live/old_data.test.mjs compares them with the current version's responses.
// Also unpacks and inspects the data sets.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { until } from './cluster.mjs';
import { Api, attempt, command, figure, offload } from './cold.mjs';
import { Connection } from './connection.mjs';
import { fakeTime } from './fake_time.mjs';
import { assertFeatures, assertHistory, laterTexts, writeFeatures, writeHistory } from './level10.mjs';
import * as v11 from './level11.mjs';
import * as v12 from './level12.mjs';
import * as v13 from './level13.mjs';
import * as v14 from './level14.mjs';
import * as v15 from './level15.mjs';
import * as v16 from './level16.mjs';
import { decode, repeated } from './protobuf.mjs';
import { appliedIndex, readRows, storeMetric } from './rows.mjs';
import { numbers } from './versions.mjs';

// The level of the data that each commit wrote. The first two commits precede release 0.1.0.
export const LEVELS = {
  '0f31460': 2,
  d5a4e597: 5,
  '35c4deb3': 9,
  ffee437c: 10,
  '42396cbe': 11,
  '5a4a4759': 12,
  '3441083f': 13,
  '5ab93400': 14,
  '0395aaea': 15,
  b4ca7592: 16,
};
const FIRST_SETS = { '0f31460': 'format-2', d5a4e597: 'format-3' }; // the first set of a format has no commit in its name
export const setOf = (commit) => FIRST_SETS[commit] ?? `format-3-${commit}`;
export const USERS = ['ann', 'bob', 'cat', 'dan', 'eve'];
export const ACCOUNT = { user: 'fay', password: 'a throwaway test password' };

// One WebSocket session. Unlike the Client of client.mjs, it keeps every frame and never acks, retries or reconnects.
export class Session {
  frames = [];
  #lastId = 1; // hello has ID 1

  // Resolves when the server has sent `live` or an error. `hello` holds additional fields, such as a cursor.
  static async open(server, user, device, hello = {}) {
    const session = new Session();
    const token = server.token(user, { name: user.toUpperCase() });
    session.server = server;
    session.connection = new Connection(server.address(), {
      open: () => session.connection.send(JSON.stringify({ type: 'hello', id: 1, token, device, ...hello })),
      text: (text) =>
        session.frames.push(
          ...text
            .split('\n')
            .filter(Boolean)
            .map((line) => JSON.parse(line)),
        ),
      close: () => {},
    });
    await session.frame(`${user}/${device} is live`, ({ type }) => type === 'live' || type === 'error');
    return session;
  }

  // Waits for the first frame that matches.
  frame(what, matches) {
    const logs = () => this.server.tails?.() ?? this.server.log; // of a Cluster or a Server
    return until(what, () => this.frames.find(matches), undefined, logs);
  }

  ofType(type) {
    return this.frames.filter((frame) => frame.type === type);
  }

  // Resolves with the response without its ID. Rejects if the response is an error.
  async request(type, fields = {}) {
    const id = ++this.#lastId;
    this.connection.send(JSON.stringify({ type, id, ...fields }));
    const { id: _, ...response } = await this.frame(`the response to ${type}`, (frame) => frame.id === id);
    if (response.type === 'error') throw new Error(`${type}: ${JSON.stringify(response)}`);
    return response;
  }

  close() {
    this.connection.close();
  }
}

export async function post(server, type, body, token) {
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  const response = await fetch(`${server.url}/v1/${type}`, { method: 'POST', headers, body: JSON.stringify(body) });
  return await response.json();
}

// Returns the user's chat list, and the history and members of each chat in it. With `state`, also returns the user's
// state feed and contacts.
export async function readUser(server, user, state) {
  const session = await Session.open(server, user, 'reader', state ? { features: ['state'] } : {});
  const view = { chats: (await session.request('chats')).chats ?? [], history: {}, members: {} };
  for (const { chat, role = 'none' } of view.chats) {
    view.history[chat] = await session.request('history', { chat, from_start: true, limit: 200 });
    if (role !== 'none') view.members[chat] = await session.request('members', { chat });
  }
  if (state) {
    view.state = await session.frame(`the state of ${user}`, ({ type }) => type === 'state');
    view.contacts = await session.request('contacts');
  }
  session.close();
  return view;
}

const pathOf = (set) => fileURLToPath(new URL(`../data/formats/${set}`, import.meta.url));

// Returns the content of a data set's JSON file. Sign-up is turned off, because the tests write to unregistered users.
export function readRecords(set) {
  const records = JSON.parse(readFileSync(`${pathOf(set)}.json`, 'utf8'));
  if (records.settings?.CLUSTER_ACCOUNTS) records.settings.CLUSTER_ACCOUNTS = 'known';
  return records;
}

export function unpackFiles(set, directory) {
  execFileSync('tar', ['--no-same-owner', '-xmzf', `${pathOf(set)}.tar.gz`, '-C', directory]);
}

// Unpacks a data set into the directory `data`, and returns the content of its JSON file.
export function unpack(set, data) {
  unpackFiles(set, data);
  return readRecords(set);
}

// Like unpack(), but replaces the files of a new cluster, and moves the old config to that cluster's ports.
export function unpackCluster(name, cluster) {
  for (const file of readdirSync(cluster.data))
    if (file !== 'log') rmSync(join(cluster.data, file), { recursive: true });
  const set = unpack(name, cluster.data);
  const path = join(cluster.data, 'cluster.conf');
  const config = readFileSync(path, 'utf8')
    .replace(/(?<=127\.0\.0\.1:| port = )\d+/g, (port) => Number(port) - set.port + cluster.port)
    .replace('token_key_file = "', `$&${cluster.data}/`);
  writeFileSync(path, config);
  return set;
}

// A `site` is a Server or a Cluster.
const storesOf = (site) => site.names?.('store') ?? ['store1'];
const shardsOf = (site) => [...new Set(storesOf(site).map((store) => site.nodes?.[store].shard ?? 0))];

// Waits until each shard's leader reports at least `expected`, and asserts that it reports exactly that level for the
// shard and for the cluster.
export async function assertLevel(site, expected) {
  let levels;
  const hasRisen = async () => {
    const text = await command(site, 'status', '--metrics');
    const leaders = storesOf(site).filter((store) => storeMetric(text, store, 'leader') === 1);
    levels = leaders.flatMap((leader) => ['level', 'cluster_level'].map((name) => storeMetric(text, leader, name)));
    return leaders.length === shardsOf(site).length && levels.every((level) => level >= expected);
  };
  await until(`the store level and the cluster level are ${expected}`, hasRisen, undefined, () => `levels: ${levels}`);
  assert.deepEqual([...new Set(levels)], [expected]);
}

// Asserts that each store has warned once that its data rose from this level to the minimum, or that none has if the
// data was not below the minimum. A Server's log begins at its last start.
export async function assertUpgradeLogged(site, from) {
  const to = numbers().level_min;
  for (const store of storesOf(site)) {
    const expected = from < to ? [`warn shard=${site.nodes?.[store].shard ?? 0} from=${from} to=${to}`] : [];
    const read = () => {
      const lines = (site.nodes ? site.log(store) : site.log).match(/.*event=data_upgraded .*/g) ?? [];
      return lines.map((line) => line.replace(/.*level=(\w+) .*event=\w+ (shard=\S+ from=\S+ to=\S+).*/, '$1 $2'));
    };
    await until(
      `${store} logs the upgrade`,
      () => read().length >= expected.length,
      undefined,
      () => site.tails(),
    );
    assert.deepEqual(read(), expected, store);
  }
}

async function checkLevel11(t, site, { key, features }, when) {
  await t.test(`patches, silent and imported messages, files and claims are intact ${when} finalize`, async () => {
    for (const written of features) await v11.assertFeatures(site, written);
    await v11.assertOwnsStores(site);
  });
  await t.test(`the features of level 11 accept writes ${when} finalize`, async () => {
    await v11.assertFeatures(site, await v11.writeFeatures(site, key, `new${when}`));
  });
}

// The set's uploads lack two pieces, so they are complete after the second call.
async function checkLevel12(t, site, { key, features }, when) {
  await t.test(`threads and the search index are intact, and the upload continues ${when} finalize`, async () => {
    for (const written of features) {
      await v12.continueUpload(site, written);
      assert.equal(Boolean(written.upload.seq), when === 'after');
      await v12.assertFeatures(site, written);
    }
  });
  await t.test(`the features of level 12 accept writes ${when} finalize`, async () => {
    await v12.assertFeatures(site, await v12.writeFeatures(site, key, `new${when}`));
  });
}

// A retry recalls its block, so each call uses a history of its own.
async function checkLevel13(t, site, { key, histories, features }, when) {
  await t.test(`the family's tenants, filter packs and timed IDs are intact ${when} finalize`, async () => {
    for (const written of features) await v13.assertFeatures(site, written);
    for (const history of histories) await v13.assertHistory(site, history);
    const unused = histories.find(({ tag }) => tag === when);
    await v13.assertDeduplicated(site, unused);
  });
  await t.test(`the features of level 13 accept writes ${when} finalize`, async () => {
    await v13.assertFeatures(site, await v13.writeFeatures(site, key, `new${when}`));
  });
}

// The set has one unfinished record for each call.
async function checkLevel14(t, site, { key, features }, when) {
  await t.test(`polls, cleared chats, listed rooms, plans and suspensions are intact ${when} finalize`, async () => {
    for (const written of features) await v14.assertFeatures(site, written);
  });
  await t.test(`the features of level 14 accept writes ${when} finalize`, async () => {
    const unfinished = features.find(({ tag }) => tag === when);
    await v14.assertFeatures(site, await v14.continueFeatures(site, unfinished));
    await v14.assertFeatures(site, await v14.writeFeatures(site, key, `new${when}`));
  });
}

// The set has one unfinished record for each call. Its bad row is repaired first, so that no other check meets it.
async function checkLevel15(t, site, { key, features, badMessage }, when) {
  if (when === 'before') {
    await t.test('the finding of the row check is still reported, and its message can be replaced', async () => {
      await v15.assertFinding(site, badMessage, storesOf(site));
      await v15.replaceBadMessage(site, badMessage);
    });
  }
  await t.test(`clean-ups after bans, channel votes and blocks are intact ${when} finalize`, async () => {
    for (const written of features) await v15.assertFeatures(site, written);
  });
  await t.test(`the features of level 15 accept writes ${when} finalize`, async () => {
    const unfinished = features.find(({ tag }) => tag === when);
    await v15.assertFeatures(site, await v15.continueFeatures(site, unfinished));
    await v15.assertFeatures(site, await v15.writeFeatures(site, key, `new${when}`));
  });
}

// The set has one unfinished record for each call.
async function checkLevel16(t, site, { features }, when) {
  await t.test(`annotations, agents' messages and ended chats are intact ${when} finalize`, async () => {
    for (const written of features) await v16.assertFeatures(site, written);
  });
  await t.test(`the stored records of level 16 accept writes, erasures and revocations ${when} finalize`, async () => {
    const unfinished = features.find(({ tag }) => tag === when);
    await v16.assertFeatures(site, await v16.continueFeatures(site, unfinished));
    await v16.assertFeatures(site, await v16.finishFeatures(site, unfinished));
  });
}

// Returns the `wrap` option for a node whose clock is an hour after these webhook versions, so that they are pending.
export function clockOf(versions) {
  const { wrap, setOffset } = fakeTime();
  setOffset(Math.round((versions.at(-1).sentMs - Date.now()) / 1000) + 3600);
  return wrap;
}

// Checks that a set is at the minimum level until finalize. Checks its records of level10.mjs to level16.mjs, if it has
// any, before and after finalize. With `restored`, the site was restored from a backup of the set.
export async function checkFinalize(t, site, set, { restored = false } = {}) {
  const { level10, level11, level12, level13, level14, level15, level16 } = set;
  const { level, level_min } = numbers();
  async function checkFeatures(when) {
    if (level15) await checkLevel15(t, site, level15, when);
    if (level16) await checkLevel16(t, site, level16, when);
    if (level14) await checkLevel14(t, site, level14, when);
    if (level13) await checkLevel13(t, site, level13, when);
    if (level12) await checkLevel12(t, site, level12, when);
    if (level11) await checkLevel11(t, site, level11, when);
    await t.test(`cold history, streams, timers and keys are intact ${when} finalize`, async () => {
      assert.ok((await figure(site, 'entries')) > 0);
      await command(site, 'cold', 'check');
      assert.match(await command(site, 'cold', 'status'), /owner +this cluster/);
      for (const history of level10.histories) await assertHistory(site, history);
      for (const features of level10.features) await assertFeatures(site, features, { overdue: true, restored });
    });
    await t.test(`these features accept writes ${when} finalize`, async () => {
      const old = level10.histories.find(({ tag }) => tag === when);
      const cold = await figure(site, 'entries');
      const reaction = { chat: old.chat, seq: 2, reaction: '👍', client_msg_id: 'reaction' };
      await new Api(site, site.token(`reader-${when}`)).call('message.react', reaction);
      assert.ok((await figure(site, 'entries')) < cold, 'the reaction recalls a block');
      const added = await writeHistory(site, `added${when}`);
      assert.ok((await offload(site)) > 0);
      for (const history of [old, added]) await assertHistory(site, history);
      await assertFeatures(site, await writeFeatures(site, `new${when}`));
    });
  }
  if (level10) await checkFeatures('before');
  await t.test('the features of level 16 accept new writes before finalize', async () => {
    await v16.assertFeatures(site, await v16.writeFeatures(site, level11?.key, 'newbefore'));
  });
  await t.test(`the store level and the cluster level are ${level_min} until finalize`, async () => {
    await assertLevel(site, level_min);
    const output = await command(site, 'cluster', 'finalize');
    assert.ok(output.includes('go back to 2.0.0.'), output);
    await assertLevel(site, level);
  });
  if (level10) await checkFeatures('after');
  await t.test('the row check finds no bad row and no difference', async () => {
    assert.match((await attempt(site, 'doctor', '--check-rows')).text, /^ok +rows +all rows were /m);
  });
}

function readLog(directory, rows = new Map()) {
  const files = readdirSync(directory).filter((name) => name.endsWith('.raft'));
  return Buffer.concat([
    ...files.map((name) => readFileSync(join(directory, name))),
    ...[...rows].filter(([key]) => key.startsWith('\0L')).map(([, value]) => value), // format 2 stores the log as rows
  ]);
}

// Asserts that each text or Buffer is in the Raft log of a killed store, but not in its rows. Returns the rows' values.
function assertUnapplied(directory, contents) {
  const rows = readRows(directory);
  const [log, values] = [readLog(directory, rows), Buffer.concat([...rows.values()])];
  for (const content of contents)
    assert.deepEqual([log.includes(content), values.includes(content)], [true, false], `"${content}" is not unapplied`);
  return values;
}

// Returns true if a store's Raft log has a search filter for the chat's first block. Such an entry has the chat as its
// key, followed by the tag of `search_filter`, a length, and a `first_seq` of 1.
export const hasLoggedFilter = (directory, chat) =>
  new RegExp(`${chat}.{0,64}\xe2\x5d..?\x08\x01`, 's').test(readLog(directory).toString('latin1'));

// Returns the format of the search filter that a stopped store has for the chat's first block, or undefined.
export function filterFormat(directory, chat) {
  const [, row] = [...readRows(directory)].find(([key]) => key[0] === '_' && key.includes(`${chat}\0`)) ?? [];
  return row && decode(row)[2];
}

// Asserts that the last writes to each feature of levels 10 to 16 are unapplied, if the set has these features.
export function assertFeaturesUnapplied(data, { level10, level11, level12, level13, level14, level15, level16 }) {
  for (const features of level10?.features ?? []) {
    const recalled = level10.histories.find(({ tag }) => tag === `cold${features.tag}`).messages;
    const texts = [...Object.values(laterTexts(features)), recalled[1].body];
    const values = assertUnapplied(join(data, features.killed), texts);
    assert.ok(!values.includes(recalled[2].body), 'the recall is applied');
  }
  for (const features of level11?.features ?? []) {
    const claim = Buffer.from(features.claim, 'hex').reverse(); // a fixed64 is little-endian
    assertUnapplied(join(data, features.killed), [...Object.values(v11.laterTexts(features)), claim]);
  }
  for (const features of level12?.features ?? []) {
    const [directory, { indexed, filled }] = [join(data, features.killed), features.search];
    assertUnapplied(directory, Object.values(v12.laterTexts(features)));
    assert.ok(filterFormat(directory, indexed), 'the rows have no search filter');
    assert.ok(hasLoggedFilter(directory, filled) && !filterFormat(directory, filled), 'the filter is not unapplied');
  }
  for (const features of level13?.features ?? []) {
    const directory = join(data, features.killed);
    const histories = level13.histories.filter(({ tag }) => ['before', 'after', features.tag].includes(tag));
    assertUnapplied(directory, [...v13.laterTexts(features), histories.at(-1).editable.body]);
    v13.assertOffloaded(directory, histories); // the edit's recalls are unapplied too
  }
  for (const features of level14?.features.filter(({ killed }) => killed) ?? []) {
    const directory = join(data, features.killed);
    assertUnapplied(directory, v14.laterContents(features));
    v14.assertRows(readRows(directory), features, false);
  }
  for (const features of level15?.features.filter(({ killed }) => killed) ?? []) {
    const directory = join(data, features.killed);
    assertUnapplied(directory, v15.laterTexts(features));
    v15.assertNotContinued(readRows(directory), features);
  }
  for (const features of level16?.features.filter(({ killed }) => killed) ?? [])
    assertUnapplied(join(data, features.killed), Object.values(v16.laterTexts(features)));
  for (const versions of level16?.versions ?? []) {
    const directory = join(data, versions.killed);
    assertUnapplied(directory, [v16.lastOfferOf(versions)]);
    assert.equal(v16.countCopies(readRows(directory), versions), 2);
  }
}

// Returns true if one of the keys is that of the entry in this table.
function hasEntryRow(keys, table, { chat, seq }) {
  const end = `${chat}\0${Buffer.from(seq.toString(16).padStart(16, '0'), 'hex').toString('latin1')}`;
  return keys.some((key) => key[0] === table && key.endsWith(end));
}

// Returns a stopped store's applied index, and how many of `messages` have a row or are only in its Raft log.
function position(directory, messages) {
  const rows = readRows(directory);
  const keys = [...rows.keys()];
  const log = readLog(directory, rows);
  const hasRow = (message) => hasEntryRow(keys, 'm', message);
  return {
    index: appliedIndex(rows),
    applied: messages.filter(hasRow).length,
    unapplied: messages.filter((message) => log.includes(message.client_msg_id) && !hasRow(message)).length,
  };
}

// Asserts that the stores in `data` have different applied indexes, and that a majority of them has acknowledged
// messages that exist only in the Raft log. Returns the position of each store.
export function assertCrashed(data, stores, acknowledged) {
  const positions = stores.map((store) => position(join(data, store), acknowledged));
  const count = (field) => positions.filter((store) => store[field] > 0).length;
  const details = JSON.stringify(positions);
  assert.ok(count('applied') > 0, `no store has the row of any message: ${details}`);
  assert.ok(count('unapplied') > stores.length / 2, `too few stores have unapplied messages: ${details}`);
  assert.equal(new Set(positions.map(({ index }) => index)).size, stores.length, `equal indexes: ${details}`);
  return positions;
}

// Asserts that each message is in the outbox of the killed store `from`, and that the store `to` has no copy of it.
export function assertUndelivered(data, messages) {
  for (const { chat, seq, from, to } of messages) {
    const outbox = [...readRows(join(data, from))].filter(([key]) => key[0] === 'o');
    const items = outbox.flatMap(([, row]) => repeated(row, 1)).map((item) => decode(item));
    assert.ok(
      items.some((item) => String(item[1]) === `default/${chat}` && item[2] === seq),
      `the outbox of ${from} lacks ${chat} ${seq}`,
    );
    assert.ok(!hasEntryRow([...readRows(join(data, to)).keys()], 'X', { chat, seq }), `${to} has ${chat} ${seq}`);
  }
}

// Returns the state of the recovery in each of the three stopped stores of a paused set.
export const readRecoveries = (data) =>
  ['store1', 'store2', 'store3'].map((store) => v16.readRecovery(readRows(join(data, store))));

// Asserts that shard 1 is paused, and that all shards except shard 2 have begun to reconcile with it.
export function assertPaused(data) {
  assert.deepEqual(readRecoveries(data), [
    { state: 'none', phases: ['waiting'] },
    { state: 'paused', phases: ['waiting'] },
    { state: 'none', phases: [] },
  ]);
}

// Waits until the doctor says that shard 1 waits for shard 2, which is down.
export async function untilPaused(cluster) {
  let text;
  const isPaused = async () => {
    ({ text } = await attempt(cluster, 'doctor'));
    return text.includes('Shard 1 is paused until shard 2 has reconciled with it');
  };
  await until('the doctor reports the pause', isPaused, undefined, () => text);
}
