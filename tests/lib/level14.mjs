// Writes and checks the features that release 1.4.0 added at store level 14: polls, cleared chats, listed rooms, guest
// marks, the plans and suspensions of tenants, the tenant index, the search journal, and format 2 of the table files.
// As with level10.mjs, one version can write what another continues or checks. The data sets store the returned
// records, so the texts must not change.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { callApi } from './api.mjs';
import { parley, until } from './cluster.mjs';
import { caller } from './level10.mjs';
import { decode, repeated, sized } from './protobuf.mjs';
import { readRows } from './rows.mjs';
import { readTableFilters } from './table_files.mjs';
import { newUlid, ulidTime } from './ulid.mjs';

/**
 * @typedef {import('./level12.mjs').Site} Site
 * @typedef {Map<string, Buffer>} Rows
 * @typedef {object} Features
 * @property {string} key The API key of addPlan().
 * @property {string} tag Makes the names of the tenants unique.
 * @property {number} first The seq of the chat's first message, which precedes the polls.
 * @property {{seq: number, client_msg_id: string}} open A poll without an end. Its ID is a ULID.
 * @property {{seq: number, until_ms: number}} timed A poll that ends after a day.
 * @property {boolean} isContinued
 */

const CHAT = 'general';
const PLAN = 'basic';
const [ONE, TWO] = ['1️⃣', '2️⃣'];
const DAY_MS = 86400000;
// Field numbers of proto/store.proto and proto/mesh.proto.
const FIELD = { body: 10, poll: 2280, clearedSeq: 2260, guestVersion: 2170 };

/**
 * Adds a plan to a config that has the family of level13.mjs, and returns an API key for that family. Start the nodes
 * afterwards.
 * @param {string} data
 */
export function addPlan(data, binary = parley) {
  appendFileSync(join(data, 'cluster.conf'), `plan\n    ${PLAN}\n        create_chats = backend\n`);
  const args = ['key', 'make', 'level14', '--tenant', 'org-*', '--rights', 'read,send,manage,users,admin'];
  return execFileSync(binary, [...args, '--data', data], { encoding: 'utf8', stdio: 'pipe' }).trim();
}

/**
 * `main` has the chats, and `plan` the plan. `early` is suspended until continueFeatures(), and `late` from then on.
 * @param {{tag: string}} features
 */
const tenantsOf = ({ tag }) => ({
  main: `org-${tag}-main`,
  plan: `org-${tag}-plan`,
  early: `org-${tag}-early`,
  late: `org-${tag}-late`,
});

/** @param {Site} site @param {{key: string, tag: string}} features */
function callers(site, features) {
  const { main } = tenantsOf(features);
  const user = (name) => caller(site, site.token(name, { tenant: main }));
  const backend = (type, fields) => caller(site, features.key)(type, { tenant: main, ...fields });
  return { backend, ann: user('ann'), bob: user('bob'), cat: user('cat') };
}

/** @param {string} question */
const pollOf = (question, fields = {}) => ({
  chat: CHAT,
  body: `${question}\n${ONE} Yes\n${TWO} No`,
  poll: { options: 2, ...fields },
});

/** @param {{tag: string}} features */
const laterQuestion = ({ tag }) => `Later poll of ${tag}?`;

/**
 * Creates two polls with a vote each in a chat that Cat has cleared, a listed room, a guest, a plan and a suspension.
 * @param {Site} site @param {string} key @param {string} tag
 * @returns {Promise<Features>}
 */
export async function beginFeatures(site, key, tag) {
  const { backend, ann, bob, cat } = callers(site, { key, tag });
  const tenants = tenantsOf({ tag });
  await backend('chat.create', { chat: CHAT, name: 'General', members: ['ann', 'bob', 'cat'] });
  const { seq: first } = await ann('send', { chat: CHAT, body: 'First' });
  const [client_msg_id, until_ms] = [newUlid(), Date.now() + DAY_MS];
  const open = { client_msg_id, seq: (await ann('send', { ...pollOf('Open?'), client_msg_id })).seq };
  const timed = { until_ms, seq: (await ann('send', pollOf('Timed?', { until_ms }))).seq };
  for (const { seq } of [open, timed]) await bob('message.react', { chat: CHAT, seq, reaction: ONE });
  await cat('chat.clear', { chat: CHAT, seq: first });

  await backend('chat.create', { chat: 'lobby', name: 'Lobby', members: ['ann'] });
  await backend('chat.rules', { chat: 'lobby', join: 'anyone', listed: 'on' });
  await backend('user.set', { user: 'cat', guest: true });
  await backend('tenant.plan', { tenant: tenants.plan, plan: PLAN });
  await backend('tenant.suspend', { tenant: tenants.early });
  return { key, tag, first, open, timed, isContinued: false };
}

/**
 * Writes to each feature concurrently, so that a store can be killed before it has written any of the rows.
 * @param {Site} site @param {Features} features
 */
export async function continueFeatures(site, features) {
  const { tag, open } = features;
  const { backend, ann, cat } = callers(site, features);
  const tenants = tenantsOf(features);
  await Promise.all([
    ann('send', pollOf(laterQuestion(features))),
    ann('message.react', { chat: CHAT, seq: open.seq, reaction: TWO, client_msg_id: `vote-${tag}` }),
    cat('chat.clear', { chat: CHAT, seq: open.seq }),
    backend('chat.rules', { chat: CHAT, join: 'anyone', listed: 'on', client_msg_id: `list-${tag}` }),
    backend('tenant.suspend', { tenant: tenants.early, off: true }),
    backend('tenant.suspend', { tenant: tenants.late }),
  ]);
  features.isContinued = true;
  return features;
}

/** @param {Site} site @param {string} key @param {string} tag */
export const writeFeatures = async (site, key, tag) => continueFeatures(site, await beginFeatures(site, key, tag));

/**
 * Returns three records: a complete one, and two for checkFinalize() of old_data.mjs to continue.
 * @param {Site} site @param {string} key
 */
export async function writeForDataSet(site, key) {
  const all = [await writeFeatures(site, key, 'old')];
  for (const tag of ['before', 'after']) all.push(await beginFeatures(site, key, tag));
  for (const features of all) await assertFeatures(site, features);
  return all;
}

/** Returns a text or Buffer from each log entry of continueFeatures(). @param {Features} features */
export function laterContents(features) {
  const { tag, open } = features;
  const { main, early, late } = tenantsOf(features);
  const text = (number, value) => [(number << 3) | 2, ...sized(Buffer.from(value))];
  const chatClear = Buffer.from([...text(1, `${main}/cat`), ...text(2, `${main}/${CHAT}`), 3 << 3, open.seq]);
  const tenantSet = (name, suspended) => Buffer.from([...text(1, name), 4 << 3, suspended ? 1 : 2]);
  return [
    laterQuestion(features),
    `vote-${tag}`,
    `list-${tag}`,
    chatClear,
    tenantSet(early, false),
    tenantSet(late, true),
  ];
}

/** Returns the state after beginFeatures(), or after continueFeatures(). @param {Features} features */
function expectedState(features, isContinued = features.isContinued) {
  const { first, open } = features;
  const { early, late } = tenantsOf(features);
  return {
    polls: ['Open?', 'Timed?', ...(isContinued ? [laterQuestion(features)] : [])],
    votes: isContinued ? 3 : 2,
    clearedSeq: isContinued ? open.seq : first,
    listed: isContinued ? [CHAT, 'lobby'] : ['lobby'],
    guests: ['cat'],
    plan: PLAN,
    suspended: [isContinued ? late : early],
  };
}

/** @param {string | Buffer} body */
const questionOf = (body) => String(body).split('\n')[0];

// ---- through the API ----

/** Waits for a state that follows a write after a delay. @param {string} what @param {() => Promise<any>} read */
export async function untilEqual(what, read, expected) {
  let actual;
  const isEqual = async () => isDeepStrictEqual((actual = await read()), expected);
  await until(`${what} is ${JSON.stringify(expected)}`, isEqual, undefined, () => JSON.stringify(actual));
}

/**
 * Returns the name of the error or the type of the response. Retries while an edge restarts or limits the rate.
 * @param {Site} site @param {string} tenant @param {string} type
 */
function outcomeForBob(site, tenant, type, fields = {}) {
  const request = { client_msg_id: randomUUID(), ...fields };
  return until(`an edge responds to ${type}`, async () => {
    const response = await callApi(site, site.token('bob', { tenant }), type, request).catch((error) => {
      if (!(error instanceof TypeError)) throw error;
    });
    if (!response || response.status === 429) return false;
    return response.frame.type === 'error' ? response.frame.name : response.frame.type;
  });
}

/** Returns all pages of a list. @param {Function} call @param {string} type */
export async function pagesOf(call, type) {
  const pages = [await call(type)];
  while (pages.at(-1).next) pages.push(await call(type, { after: pages.at(-1).next }));
  return pages;
}

/** Returns the messages that a user sees. A page of cold history can be short. @param {Function} call */
export async function readMessages(call, chat = CHAT) {
  const all = [];
  for (let page = { has_more: true }; page.has_more; all.unshift(...(page.messages ?? [])))
    page = await call('history', { chat, before: all[0]?.seq });
  return all.filter(({ body }) => body);
}

/** @param {Site} site @param {Features} features */
async function assertChat(site, features) {
  const { open, timed, isContinued } = features;
  const { ann, bob, cat } = callers(site, features);
  const { polls, clearedSeq } = expectedState(features);
  const messages = await readMessages(bob);
  const bobsVote = { reaction: ONE, count: 1, mine: true };
  const rules = { options: 2, choices: 1 };
  assert.deepEqual(
    messages.map(({ body, poll, reactions }) => [questionOf(body), poll, reactions]),
    [
      ['First', undefined, undefined],
      [polls[0], rules, [bobsVote, ...(isContinued ? [{ reaction: TWO, count: 1 }] : [])]],
      [polls[1], { ...rules, until_ms: timed.until_ms }, [bobsVote]],
      ...(isContinued ? [[polls[2], rules, undefined]] : []),
    ],
  );
  const voteAgain = ({ seq }) =>
    outcomeForBob(site, tenantsOf(features).main, 'message.react', { chat: CHAT, seq, reaction: TWO });
  assert.equal(await voteAgain(open), 'invalid');
  assert.equal(await voteAgain(timed), Date.now() < timed.until_ms ? 'invalid' : 'denied');
  // In a table file of format 2, only the time in the filter admits this ID.
  const retry = await ann('send', { ...pollOf(polls[0]), client_msg_id: open.client_msg_id });
  assert.deepEqual([retry.seq, retry.dup], [open.seq, true]);

  const seqs = (list) => list.map(({ seq }) => seq);
  assert.deepEqual(
    seqs(await readMessages(cat)),
    seqs(messages).filter((seq) => seq > clearedSeq),
  );
  await untilEqual('cleared_seq', async () => (await cat('chats')).chats?.[0].cleared_seq, clearedSeq);
}

/** @param {Site} site @param {Features} features */
async function assertLists(site, features) {
  const { backend, bob } = callers(site, features);
  const { listed, guests } = expectedState(features);
  const rooms = (await pagesOf(bob, 'chat.browse')).flatMap(({ chats = [] }) => chats.map(({ chat }) => chat));
  assert.deepEqual(rooms.sort(), listed);
  const readGuests = async () =>
    (await bob('members', { chat: CHAT })).members.flatMap(({ user, guest }) => (guest ? user : []));
  await untilEqual('the list of guests', readGuests, guests);
  const usage = await pagesOf(backend, 'tenant.usage');
  assert.equal(
    usage.reduce((sum, { chats = 0 }) => sum + chats, 0),
    2,
  );
}

/** @param {Site} site @param {Features} features */
async function assertTenants(site, features) {
  const { backend } = callers(site, features);
  const tenants = tenantsOf(features);
  assert.equal((await backend('tenant.get', { tenant: tenants.plan })).plan, PLAN);
  const create = () => outcomeForBob(site, tenants.plan, 'chat.create', { name: 'Forbidden' });
  await untilEqual(`the response to chat.create in ${tenants.plan}`, create, 'denied');
  for (const tenant of [tenants.early, tenants.late]) {
    const isSuspended = expectedState(features).suspended.includes(tenant);
    assert.equal(Boolean((await backend('tenant.get', { tenant })).suspended), isSuspended, tenant);
    const ping = () => outcomeForBob(site, tenant, 'ping');
    await untilEqual(`the response to ping in ${tenant}`, ping, isSuspended ? 'suspended' : 'pong');
  }
}

/** @param {Site} site @param {Features} features */
export async function assertFeatures(site, features) {
  await assertChat(site, features);
  await assertLists(site, features);
  await assertTenants(site, features);
}

// ---- in the files of a stopped store; docs/internals/storage-keys.md lists the keys ----

/** Returns the rows of the tenant table by name. @param {Rows} rows */
function readTenantTable(rows) {
  const buckets = [...rows].filter(([key]) => key.startsWith('ep') && key !== 'ep');
  const tenants = buckets.flatMap(([, bucket]) => repeated(bucket, 2)).map((row) => decode(row));
  return new Map(tenants.map((row) => [String(row[1]), { plan: row[2]?.toString(), suspended: row[3] === 1 }]));
}

/**
 * Asserts that the rows have the features, with or without the writes of continueFeatures().
 * @param {Rows} rows @param {Features} features @param {boolean} [isContinued]
 */
export function assertRows(rows, features, isContinued) {
  const { main, plan, early, late } = tenantsOf(features);
  const table = (name, chat = '') =>
    [...rows]
      .filter(([key]) => key[0] === name && key.startsWith(`${main}/${chat}`, 3))
      .map(([key, value]) => ({ id: key.slice(key.lastIndexOf('/') + 1), value }));
  const members = table('p', CHAT).map(({ id, value }) => ({ id, row: decode(value) }));
  const entries = table('m', CHAT).map(({ value }) => decode(value));
  const tenants = readTenantTable(rows);
  const actual = {
    polls: entries.filter((entry) => entry[FIELD.poll]).map((entry) => questionOf(entry[FIELD.body])),
    votes: table('r', CHAT).length,
    clearedSeq: members.find(({ id }) => id === 'cat')?.row[FIELD.clearedSeq],
    listed: table('7')
      .map(({ id }) => id)
      .sort(),
    guests: members.filter(({ row }) => row[FIELD.guestVersion]).map(({ id }) => id),
    plan: tenants.get(plan)?.plan,
    suspended: [early, late].filter((name) => tenants.get(name)?.suspended),
  };
  assert.deepEqual(actual, expectedState(features, isContinued));
  for (const kind of 'clu') assert.ok(hasKey(rows, `@${main}\0${kind}`), `the tenant index lacks the kind ${kind}`);
}

/** @param {Rows} rows @param {string} prefix */
const hasKey = (rows, prefix) => [...rows.keys()].some((key) => key.startsWith(prefix));

/** @param {Rows} rows */
export const hasSearchCheckpoint = (rows) => rows.has('ei');

/** @param {Rows} rows */
export const hasSearchJournal = (rows) => hasKey(rows, 'ej');

/** Asserts that a stopped store has table files, all in format 2. Returns their filters. @param {string} directory */
export function assertTableFormat(directory) {
  const filters = readTableFilters(directory);
  assert.deepEqual([...new Set(filters.map(({ format }) => format))], [2], `the table formats in ${directory}`);
  return filters;
}

/**
 * Asserts that the table files of a stopped store are in format 2, and that they alone hold the features and a
 * checkpoint of the search indexer.
 * @param {string} directory @param {Features} features
 */
export function assertInTables(directory, features) {
  const filters = assertTableFormat(directory);
  const sentMs = ulidTime(features.open.client_msg_id);
  assert.ok(
    filters.some(({ newestIdMs }) => newestIdMs >= sentMs),
    'no filter has the time of the poll',
  );
  const rows = readRows(directory, { onlyTables: true });
  assertRows(rows, features);
  assert.ok(hasSearchCheckpoint(rows), 'the table files have no checkpoint of the search indexer');
}
