// Writes and checks the features that release 1.3.0 added at store level 13: families of tenants, cold messages with
// timed IDs, filter packs and active threads. As with level10.mjs, one version can write what another continues or
// checks. The data sets store the returned records, so the texts must not change.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parley, until } from './cluster.mjs';
import { Api, figure } from './cold.mjs';
import { caller } from './level10.mjs';
import { BLOCK, importTexts, searchMetric } from './level12.mjs';
import { decode } from './protobuf.mjs';
import { readRows } from './rows.mjs';
import { assertUlid, newUlid } from './ulid.mjs';

/**
 * @typedef {import('./level12.mjs').Site} Site
 * @typedef {object} History A chat with two full blocks, in a tenant of its own.
 * @property {string} tag
 * @property {string} tenant
 * @property {string} chat
 * @property {{seq: number, client_msg_id: string, body: string}} timed A message of the second block with a ULID.
 * @property {{seq: number, body: string}} editable The next message of that block.
 * @typedef {object} Features
 * @property {string} key The family's API key.
 * @property {string} tag
 * @property {Array<{tenant: string, chat: string, root: number}>} chats These share their ID and their users' IDs.
 */

const BLOCKS = 2;
const PACK_BASE = 2 ** 62;
const COLD_BLOCK_ROW = { firstSeq: 1, lastSeq: 2, timedFromMs: 11, timedSpanMs: 12 }; // proto/store.proto

/** Adds the family `org-*` to a config, and returns its API key. Start the nodes afterwards. @param {string} data */
export function addFamily(data, binary = parley) {
  const config = join(data, 'cluster.conf');
  writeFileSync(config, readFileSync(config, 'utf8').replace(/tenants = .*/, 'tenants = "default org-*"'));
  const args = ['key', 'make', 'level13', '--tenant', 'org-*', '--rights', 'read,send,manage,import,as'];
  return execFileSync(binary, [...args, '--data', data], { encoding: 'utf8', stdio: 'pipe' }).trim();
}

/** @param {Site} site @param {string} tenant */
const annOf = (site, tenant) => caller(site, site.token('ann', { tenant }));

/** @param {Site} site @param {string} key @param {string} tenant */
const backendOf = (site, key, tenant) => (type, fields) => caller(site, key)(type, { tenant, ...fields });

/** @param {Function} backend @returns {Promise<string>} */
const createGeneral = async (backend) =>
  (await backend('chat.create', { chat: 'general', name: 'General', members: ['ann', 'bob'] })).chat;

// ---- cold history ----

/**
 * Writes a chat for the caller to offload. Waits for its search filters, so that the offload puts them in a pack.
 * @param {Site} site @param {string} key @param {string} tag
 * @returns {Promise<History>}
 */
export async function writeHistory(site, key, tag) {
  const tenant = `org-${tag}-history`;
  const [backend, ann] = [backendOf(site, key, tenant), annOf(site, tenant)];
  const chat = await createGeneral(backend);
  await importTexts(backend, chat, ['needle', ...Array.from({ length: BLOCKS * BLOCK - 4 }, (_, i) => `hay-${i}`)]);
  async function send(body) {
    const request = { client_msg_id: newUlid(), body };
    return { ...request, seq: (await ann('send', { chat, ...request })).seq };
  }
  const history = { tag, tenant, chat, timed: await send('punctual'), editable: await send('editable') };
  assert.equal((await send('outside')).seq, BLOCKS * BLOCK + 1);
  await assertHistory(site, history);
  return history;
}

/** Edits a cold message, which recalls the pack and the block. @param {Site} site @param {History} history */
export async function editHistory(site, { tag, tenant, chat, editable }) {
  editable.body = `Unpacked by ${tag}`;
  await annOf(site, tenant)('message.edit', { chat, seq: editable.seq, body: editable.body });
}

/**
 * Waits until a search skips both blocks, and asserts that their filters admit their words. Recalls nothing.
 * @param {Site} site @param {History} history
 */
export async function assertHistory(site, { tenant, timed, editable }) {
  const bob = new Api(site, site.token('bob', { tenant }));
  async function assertFinds(query) {
    const found = (await bob.search(query)).map(({ body }) => body);
    assert.deepEqual(found, [query]);
  }
  await until(`a search in ${tenant} skips ${BLOCKS} blocks`, async () => {
    const before = await searchMetric(site, 'blocks_skipped_total');
    await assertFinds('outside');
    return (await searchMetric(site, 'blocks_skipped_total')) >= before + BLOCKS;
  });
  for (const query of ['needle', timed.body, editable.body]) await assertFinds(query);
}

/**
 * Asserts that a retry with the timed ID recalls its block and is a duplicate.
 * @param {Site} site @param {History} history
 */
export async function assertDeduplicated(site, { tenant, chat, timed: { seq, ...request } }) {
  const cold = await figure(site, 'entries');
  const ack = await annOf(site, tenant)('send', { chat, ...request });
  assert.deepEqual([ack.seq, ack.dup], [seq, true]);
  assert.ok((await figure(site, 'entries')) < cold, 'the retry recalls a block');
}

/**
 * Asserts that a stopped store has each history's filters only in a pack, and finds its timed ID by a block's times.
 * @param {string} directory @param {History[]} histories
 */
export function assertOffloaded(directory, histories) {
  const rows = [...readRows(directory)];
  const { firstSeq, lastSeq, timedFromMs, timedSpanMs } = COLD_BLOCK_ROW;
  for (const { tenant, timed } of histories) {
    const table = (name) => rows.filter(([key]) => key[0] === name && key.includes(tenant));
    const blocks = table('C').map(([, row]) => decode(row));
    assert.equal(blocks.filter((row) => row[firstSeq] >= PACK_BASE).length, 1, `${tenant} has no filter pack`);
    assert.deepEqual(table('_'), [], `${tenant} has local filters`);
    const block = blocks.find((row) => row[firstSeq] <= timed.seq && timed.seq <= row[lastSeq]);
    assertUlid(timed.client_msg_id, block[timedFromMs], block[timedFromMs] + (block[timedSpanMs] ?? 0));
    assert.ok(!table('d').some(([key]) => key.includes(timed.client_msg_id)), `${tenant} has a local dedupe row`);
  }
}

// ---- tenants and active threads ----

/**
 * Creates the same chat in two tenants of the family, each with one message.
 * @param {Site} site @param {string} key @param {string} tag
 * @returns {Promise<Features>}
 */
export async function beginFeatures(site, key, tag) {
  const chats = [];
  for (const tenant of [`org-${tag}-a`, `org-${tag}-b`]) {
    const backend = backendOf(site, key, tenant);
    const chat = await createGeneral(backend);
    const { seq: root } = await backend('send', { chat, as: 'bob', client_msg_id: 'same', body: tenant });
    chats.push({ tenant, chat, root });
  }
  return { key, tag, chats };
}

/** @param {string} tenant */
const replyIn = (tenant) => `Reply in ${tenant}`;

/** Returns the texts that continueFeatures() stores. @param {Features} features */
export const laterTexts = ({ chats }) => chats.map(({ tenant }) => replyIn(tenant));

/**
 * Replies in both tenants concurrently, so that a store can be killed before it has written any of the rows.
 * @param {Site} site @param {Features} features
 */
export async function continueFeatures(site, features) {
  const writes = features.chats.map(({ tenant, chat, root }) => {
    const reply = { chat, as: 'bob', body: replyIn(tenant), reply_to: root, thread_only: true };
    return backendOf(site, features.key, tenant)('send', reply);
  });
  await Promise.all(writes);
  return features;
}

/** @param {Site} site @param {string} key @param {string} tag */
export const writeFeatures = async (site, key, tag) => continueFeatures(site, await beginFeatures(site, key, tag));

/** @param {Site} site @param {Features} features */
export async function assertFeatures(site, { chats }) {
  for (const { tenant, chat, root } of chats) {
    const ann = annOf(site, tenant);
    const entries = await new Api(site, site.token('ann', { tenant })).history(chat);
    const texts = entries.flatMap(({ body }) => body || []);
    assert.deepEqual(texts, [tenant, replyIn(tenant)]);
    const threads = (await ann('chat.threads', { chat })).threads.map(({ thread, last_seq }) => [thread, last_seq]);
    assert.deepEqual(threads, [[root, root + 1]]);
  }
}
