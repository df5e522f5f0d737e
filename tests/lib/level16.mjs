// Writes and checks the features that release 2.0.0 added at store level 16: annotations, agents' messages, ended
// chats, the authors of a group's details, the records of forwards and logins, webhook versions, retention periods, the
// archive mark and reconciliations. As with level10.mjs, one version can write what another continues or checks. The
// data sets store the returned records, so the texts must not change.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { signAgentToken } from '../../web/client/server/token.js';
import { tempDir } from './cluster.mjs';
import { attempt, command } from './cold.mjs';
import { caller } from './level10.mjs';
import { readMessages, untilEqual } from './level14.mjs';
import { receiveFirst } from './level15.mjs';
import { decode } from './protobuf.mjs';
import { readRows } from './rows.mjs';

/**
 * @typedef {import('./level12.mjs').Site} Site
 * @typedef {import('./level14.mjs').Rows} Rows
 * @typedef {{chat: string, seq: number}} Position
 * @typedef {object} Features
 * @property {string} [key] The API key of level11.mjs. Without it, no message is annotated.
 * @property {string} tag Makes the names of the users unique.
 * @property {string} desk A group of Ann and Bob, with the annotated messages and those of Bob's agent.
 * @property {number} question The seq of a message that continueFeatures() annotates again.
 * @property {number} typo The seq of a message whose translation an edit in continueFeatures() removes.
 * @property {string} direct Has Ann's forward of Cat's message to Bob.
 * @property {string} doomed A room that continueFeatures() deletes with `forget`.
 * @property {Position} left Bob's departure from a room that he clears in continueFeatures().
 * @property {boolean} isContinued
 * @property {boolean} isFinished
 * @typedef {Position & {tag: string, sentMs: number}} Versions A message in the tenant of the Journal.
 */

const TRANSLATIONS = 'parley.translations';
const AGENT = 'Calendar';
const CENTURY_S = 36500 * 86400;

/** @param {string} name @param {{tag: string}} features */
const idOf = (name, { tag }) => `${name}-${tag}`;

/** @param {Site} site @param {{key?: string, tag: string}} features */
function callers(site, features) {
  const user = (name) => caller(site, site.token(idOf(name, features)));
  const secret = readFileSync(join(site.data, 'token.key'), 'utf8').trimEnd();
  const { token } = signAgentToken(secret, idOf('bob', features), { agent: AGENT, send: true });
  async function annotate(chat, seq, metadata_patch) {
    const fields = { chat, seq, metadata_only: true, metadata_patch, if_text_seq: seq };
    if (features.key) await caller(site, features.key)('message.edit', fields);
  }
  // Only a key can edit a message after edge.edit_s.
  const [editor, as] = features.key ? [caller(site, features.key), idOf('ann', features)] : [user('ann')];
  const edit = (fields) => editor('message.edit', { as, ...fields });
  return { annotate, edit, agent: caller(site, token), ann: user('ann'), bob: user('bob'), cat: user('cat') };
}

/**
 * Logs in with the token of Bob's phone, and returns the name of the error or the type of the response. The store keeps
 * the record of a login only until its token expires.
 * @param {Site} site @param {{tag: string}} features @param {string} device
 */
async function logInAsBob(site, features, device) {
  const token = site.token(idOf('bob', features), { jti: idOf('login', features), seconds: CENTURY_S });
  const isFinal = ({ type, name }) => type === 'live' || name === 'unauthorized';
  const frame = await receiveFirst(site, { token, device }, `the response to ${device}`, isFinal);
  return frame.type === 'error' ? frame.name : frame.type;
}

/**
 * Ann writes two messages, which the backend annotates, and Bob's agent responds. Two of Bob's four rooms end. Ann
 * forwards a message of Cat, and Bob's phone logs in.
 * @param {Site} site @param {string | undefined} key @param {string} tag
 * @returns {Promise<Features>}
 */
export async function beginFeatures(site, key, tag) {
  const { annotate, agent, ann, bob, cat } = callers(site, { key, tag });
  const create = async (name) => (await ann('chat.create', { name, members: [idOf('bob', { tag })] })).chat;
  const leave = async (chat) => ({ chat, seq: (await bob('chat.leave', { chat })).seq });
  assert.equal(await logInAsBob(site, { tag }, 'phone'), 'live');

  const desk = await create('Desk');
  const { seq: question } = await ann('send', { chat: desk, body: 'Lunch?', metadata: { own: 1 } });
  const { seq: typo } = await ann('send', { chat: desk, body: 'At onne?' });
  await annotate(desk, question, { state: 'open' });
  await annotate(desk, typo, { [TRANSLATIONS]: { de: 'Um eins?' }, checked: true });
  await agent('send', { chat: desk, body: 'Bob is free' });

  await ann('chat.delete', { chat: await create('Forgotten'), forget: true });
  await bob('chat.clear', await leave(await create('Cleared')));
  const doomed = await create('Doomed');
  const left = await leave(await create('Left'));

  const { chat, seq } = await cat('send', { to: idOf('ann', { tag }), body: 'Gossip' });
  const { chat: direct } = await ann('send', { to: idOf('bob', { tag }), forward: { chat, seq } });
  return { key, tag, desk, question, typo, direct, doomed, left, isContinued: false, isFinished: false };
}

/**
 * Writes to each feature concurrently, so that a store can be killed before it has written any of the rows.
 * @param {Site} site @param {Features} features
 */
export async function continueFeatures(site, features) {
  const { desk, question, typo, doomed, left } = features;
  const { annotate, edit, agent, ann, bob } = callers(site, features);
  const texts = laterTexts(features);
  await Promise.all([
    annotate(desk, question, { state: texts.state }),
    edit({ chat: desk, seq: typo, body: texts.edit }),
    agent('send', { chat: desk, body: texts.agent }),
    ann('chat.delete', { chat: doomed, forget: true, client_msg_id: texts.deletion }),
    bob('chat.clear', left),
  ]);
  features.isContinued = true;
  return features;
}

/** Returns texts from the log entries of continueFeatures(). @param {{tag: string}} features */
export const laterTexts = ({ tag }) => ({
  state: `Answered by ${tag}`,
  edit: `At one, ${tag}?`,
  agent: `Booked for ${tag}`,
  deletion: `forget-${tag}`,
});

/** @param {Site} site @param {string | undefined} key @param {string} tag */
export const writeFeatures = async (site, key, tag) => continueFeatures(site, await beginFeatures(site, key, tag));

/**
 * Erases Cat and revokes Bob's phone. These need the records of the forward and the login, which no request reads.
 * @param {Site} site @param {Features} features
 */
export async function finishFeatures(site, features) {
  await command(site, 'user', 'erase', '--user', idOf('cat', features));
  await command(site, 'revoke', '--user', idOf('bob', features), '--device', 'phone');
  features.isFinished = true;
  return features;
}

/**
 * Returns three records: a continued one, and two for checkFinalize() of old_data.mjs to continue.
 * @param {Site} site @param {string} key
 */
export async function writeForDataSet(site, key) {
  const all = [await writeFeatures(site, key, 'old')];
  for (const tag of ['before', 'after']) all.push(await beginFeatures(site, key, tag));
  for (const features of all) await assertFeatures(site, features);
  return all;
}

/** Returns the messages of the desk as [body, metadata, patched_keys, via]. @param {Features} features */
function expectedDesk(features) {
  const { key, isContinued } = features;
  const texts = laterTexts(features);
  const annotated = (body, own, patch) =>
    key ? [body, { ...own, ...patch }, Object.keys(patch).sort(), undefined] : [body, own, undefined, undefined];
  const ofAgent = (body) => [body, undefined, undefined, AGENT];
  return [
    annotated('Lunch?', { own: 1 }, { state: isContinued ? texts.state : 'open' }),
    isContinued
      ? annotated(texts.edit, undefined, { checked: true })
      : annotated('At onne?', undefined, { [TRANSLATIONS]: { de: 'Um eins?' }, checked: true }),
    ofAgent('Bob is free'),
    ...(isContinued ? [ofAgent(texts.agent)] : []),
  ];
}

/** @param {Site} site @param {Features} features */
export async function assertFeatures(site, features) {
  const { desk, direct, doomed, left, isContinued, isFinished } = features;
  const { bob } = callers(site, features);
  const messages = (await readMessages(bob, desk)).filter(({ kind = 'text' }) => kind === 'text');
  assert.deepEqual(
    messages.map(({ body, metadata, patched_keys, via }) => [body, metadata, patched_keys?.toSorted(), via]),
    expectedDesk(features),
  );

  async function readList() {
    const { chats = [] } = await bob('chats');
    const { unread, authors } = chats.find(({ chat }) => chat === desk) ?? {};
    return { chats: chats.map(({ chat }) => chat).sort(), unread, namedBy: authors?.name_by };
  }
  await untilEqual(`the chat list of ${idOf('bob', features)}`, readList, {
    chats: [desk, direct, ...(isContinued ? [] : [doomed, left.chat])].sort(),
    unread: messages.length, // the agent marks nothing as read, and its messages count too
    namedBy: idOf('ann', features),
  });

  const readForwards = async () => (await readMessages(bob, direct)).map(({ body }) => body);
  await untilEqual('the list of forwards', readForwards, isFinished ? [] : ['Gossip']);
  const logInAgain = () => logInAsBob(site, features, 'tablet');
  await untilEqual("the response to the phone's token", logInAgain, isFinished ? 'unauthorized' : 'live');
}

// ---- webhook versions ----

const JOURNAL_TENANT = 'org-journal'; // in the family of level13.mjs

// A webhook's backend that subscribes to the versions of one tenant. The nodes need its `settings`. The configs in the
// data sets have no webhook, because its port differs in each run.
export class Journal {
  isDown = false;
  #accepted = [];
  #rejected = [];
  #server = createServer(async (request, response) => {
    const parts = await request.toArray().catch(() => null);
    if (!parts) return; // the sender was killed in mid-request
    (this.isDown ? this.#rejected : this.#accepted).push(JSON.parse(Buffer.concat(parts)));
    response.writeHead(this.isDown ? 503 : 204).end();
  });

  static async start({ isDown = false } = {}) {
    const journal = new Journal();
    await once(journal.#server.listen(0, '127.0.0.1').unref(), 'listening');
    const secretFile = join(tempDir('journal'), 'hook.key');
    writeFileSync(secretFile, randomBytes(32).toString('base64'), { mode: 0o600 });
    journal.isDown = isDown;
    journal.settings = {
      PUSH_ALLOW: '127.0.0.0/8',
      HOOK_JOURNAL_URL: `http://127.0.0.1:${journal.#server.address().port}/`,
      HOOK_JOURNAL_SECRET_FILE: secretFile,
      HOOK_JOURNAL_EVENTS: 'versions',
      HOOK_JOURNAL_TENANT: JOURNAL_TENANT,
    };
    return journal;
  }

  /** Returns a chat's events in order, without repeats. @param {string} chat */
  events(chat, { rejected = false } = {}) {
    const calls = (rejected ? this.#rejected : this.#accepted).filter((call) => call.chat === chat);
    const unique = new Map(calls.flatMap(({ events }) => events).map((event) => [`${event.type} ${event.seq}`, event]));
    return [...unique.values()].sort((a, b) => a.seq - b.seq);
  }
}

/** @param {Site} site */
const sellerOf = (site) => caller(site, site.token('seller', { tenant: JOURNAL_TENANT }));

/** @param {{tag: string}} versions */
export const lastOfferOf = ({ tag }) => `80 for ${tag}`;

/** Sends a message and edits it. @param {Site} site @param {string} tag @returns {Promise<Versions>} */
export async function beginVersions(site, tag) {
  const { chat, seq, ts_ms } = await sellerOf(site)('send', { to: `buyer-${tag}`, body: '100' });
  await sellerOf(site)('message.edit', { chat, seq, body: '90' });
  return { tag, chat, seq, sentMs: Number(ts_ms) };
}

/** Edits the message again and deletes it, so that only the copies have its texts. @param {Versions} versions */
export async function continueVersions(site, versions) {
  const { chat, seq } = versions;
  await sellerOf(site)('message.edit', { chat, seq, body: lastOfferOf(versions) });
  await sellerOf(site)('message.delete', { chat, seq });
  return versions;
}

/** @param {Site} site @param {string} tag */
export const writeVersions = async (site, tag) => continueVersions(site, await beginVersions(site, tag));

/** Waits until the backend has every version, and no gap. @param {Journal} journal @param {Versions} versions */
export function assertDelivered(journal, versions) {
  const read = async () => journal.events(versions.chat).map(({ type, kind, body }) => [type, kind, body]);
  return untilEqual(`the journal of ${versions.tag}`, read, [
    ['message', 'text', '100'],
    ['message', 'edited', '90'],
    ['message', 'edited', lastOfferOf(versions)],
    ['message', 'deleted', undefined],
  ]);
}

/** Returns the number of pending copies. @param {Rows} rows @param {Versions} versions */
export const countCopies = (rows, { chat }) =>
  [...rows.keys()].filter((key) => key[0] === ';' && key.startsWith(`${JOURNAL_TENANT}/${chat}\0`, 3)).length;

// ---- retention periods ----

/** @param {number} days */
const keeping = (days) => ({ STORE_KEEP_DAYS: days, MEDIA_KEEP_DAYS: days });

// Settings with periods of about a century, under which no message of a data set expires.
export const [LONG_PERIODS, SHORTER_PERIODS] = [36500, 36000].map(keeping);

/** Returns the periods of messages and files, as far as they are stored. @param {Rows} rows */
export const readPeriods = (rows) =>
  [...rows]
    .filter(([key]) => key.startsWith('ek'))
    .map(([, row]) => decode(row))
    .map((row) => ({ days: row[1], pendingDays: row[2], fromMs: row[3] }));

/**
 * Waits until a running store has LONG_PERIODS in effect, and no pending period. No command shows a period that is in
 * effect, so this reads the rows.
 * @param {string} directory @param {{hasFiles?: boolean}} [options] Only shard 0 has the period of the files.
 */
export function assertPeriodsInEffect(directory, { hasFiles = true } = {}) {
  async function read() {
    try {
      return readPeriods(readRows(directory));
    } catch (error) {
      return error.message; // a compaction can delete a file while the directory is copied
    }
  }
  const period = { days: LONG_PERIODS.STORE_KEEP_DAYS, pendingDays: undefined, fromMs: undefined };
  return untilEqual('the list of periods', read, hasFiles ? [period, period] : [period]);
}

/** Waits until the doctor says that SHORTER_PERIODS will replace LONG_PERIODS. @param {Site} site */
export function assertPeriodsPending(site) {
  const warning = /(?<=^warning +retention +shard 0 shortens )\S+ from \w+ to \d+/gm;
  const read = async () => (await attempt(site, 'doctor')).text.match(warning)?.sort();
  const change = `from ${LONG_PERIODS.STORE_KEEP_DAYS} to ${SHORTER_PERIODS.STORE_KEEP_DAYS}`;
  return untilEqual('the list of pending periods', read, [`media.keep_days ${change}`, `store.keep_days ${change}`]);
}

// ---- the archive mark and reconciliations; docs/internals/storage-keys.md lists the keys ----

/** @param {Rows} rows */
export const hasArchiveMark = (rows) => rows.has('ea');

/** Returns the state of the shard's own recovery, and the phases of its reconciliations. @param {Rows} rows */
export function readRecovery(rows) {
  const RECOVERY = 2430; // a field of Generation in proto/mesh.proto, which also has the two enums
  const PHASES = { 1: 'waiting', 10: 'finished' };
  return {
    state: ['none', 'paused', 'done'][decode(rows.get('eg'))[RECOVERY] ?? 0],
    phases: [...rows].filter(([key]) => key.startsWith('ec')).map(([, row]) => PHASES[decode(row)[2]] ?? 'running'),
  };
}
