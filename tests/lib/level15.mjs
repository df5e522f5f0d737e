// Writes and checks the features that release 1.5.0 added at store level 15: the clean-up after a ban, votes in
// channels, an admin's removal of a reaction, blocks in groups, and the findings and repairs of the row check. As with
// level10.mjs, one version can write what another continues or checks. The data sets store the returned records, so
// the texts must not change.
import assert from 'node:assert/strict';
import { until, within } from './cluster.mjs';
import { attempt, command } from './cold.mjs';
import { Connection } from './connection.mjs';
import { caller } from './level10.mjs';
import { pagesOf, readMessages, untilEqual } from './level14.mjs';
import { decode, repeated } from './protobuf.mjs';
import { readRows, storeMetric, writeRow } from './rows.mjs';

/**
 * @typedef {import('./level12.mjs').Site} Site
 * @typedef {import('./level14.mjs').Rows} Rows
 * @typedef {{chat: string, seq: number}} Position
 * @typedef {object} Features
 * @property {string} key The API key of level14.mjs.
 * @property {string} tag Makes the name of the tenant unique.
 * @property {Position} greeting Ann's first message to Eve, with Eve's reaction. It is never offloaded.
 * @property {Position} welcome Ann's message in a group, with Bob's reaction.
 * @property {string} market A listed room that Eve owns.
 * @property {string} channel
 * @property {number[]} polls The seqs of the channel's two polls.
 * @property {boolean} isContinued
 * @typedef {Position & {tag: string}} BadMessage
 */

const VOTE = '1️⃣';
const UNDECODABLE = Buffer.from('0a7f', 'hex'); // a field that is longer than the row
const FINDINGS_KEY = '\0B';
const REACTED_MS = 2340; // a field of OwnNoteRow in proto/store.proto

/** @param {{tag: string}} features */
const tenantOf = ({ tag }) => `org-${tag}-moderated`;

/** @param {{tag: string}} features */
const spamOf = ({ tag }) => `Spam of ${tag}`;

/** @param {Site} site @param {{key: string, tag: string}} features */
function callers(site, features) {
  const tenant = tenantOf(features);
  const user = (name) => caller(site, site.token(name, { tenant }));
  const backend = (type, fields) => caller(site, features.key)(type, { tenant, ...fields });
  return { backend, ann: user('ann'), bob: user('bob'), cat: user('cat'), eve: user('eve') };
}

/**
 * Connects a device without a cursor, and returns its first frame that matches. Retries while an edge restarts.
 * @param {Site} site @param {object} fields Those of `hello`.
 * @param {string} what @param {(frame: any) => boolean} matches
 */
export function receiveFirst(site, fields, what, matches) {
  const hello = JSON.stringify({ type: 'hello', id: 1, ...fields });
  return until(`a device receives ${what}`, async () => {
    let connection;
    const received = new Promise((done) => {
      function onText(text) {
        for (const frame of text.match(/.+/g).map((line) => JSON.parse(line))) if (matches(frame)) done(frame);
      }
      const handler = { open: () => connection.send(hello), text: onText, close: () => done(null) };
      connection = new Connection(site.address(), handler);
    });
    return within(received, 10000).finally(() => connection.close());
  });
}

/** @param {Site} site @param {{tag: string}} features @param {string} type */
function receiveAsBob(site, features, type) {
  const token = site.token('bob', { tenant: tenantOf(features) });
  const hello = { token, device: 'reader', features: ['state', 'channels'] };
  return receiveFirst(site, hello, type, (frame) => frame.type === type);
}

/**
 * Eve writes in three chats and reacts. Bob reacts, and votes in a channel. Ann invites Cat, who has blocked her.
 * @param {Site} site @param {string} key @param {string} tag
 * @returns {Promise<Features>}
 */
export async function beginFeatures(site, key, tag) {
  const { backend, ann, bob, cat, eve } = callers(site, { key, tag });
  const post = async (call, fields) => {
    const { chat, seq } = await call('send', fields);
    return { chat, seq };
  };
  const { chat: general } = await ann('chat.create', { name: 'General', members: ['bob', 'eve'] });
  const { chat: market } = await eve('chat.create', { name: 'Market', members: ['ann'] });
  await backend('chat.rules', { chat: market, join: 'anyone', listed: 'on' });
  const greeting = await post(ann, { to: 'eve', body: 'Hello' });
  const welcome = await post(ann, { chat: general, body: 'Welcome' });
  await eve('message.react', { ...greeting, reaction: '💰' });
  await bob('message.react', { ...welcome, reaction: '👎' });
  for (const chat of [greeting.chat, general, market]) await eve('send', { chat, body: spamOf({ tag }) });

  const { chat: channel } = await ann('chat.create', { name: 'News', channel: true, members: ['bob'] });
  await receiveAsBob(site, { tag }, 'live'); // a user has no state feed before the first device
  const polls = [];
  for (const body of ['Tea?', 'Coffee?'])
    polls.push((await ann('send', { chat: channel, body, poll: { options: 2 } })).seq);
  await bob('message.react', { chat: channel, seq: polls[0], reaction: VOTE });

  await cat('block', { user: 'ann' });
  await ann('chat.create', { name: 'Invitation', members: ['cat'] });
  return { key, tag, greeting, welcome, market, channel, polls, isContinued: false };
}

/**
 * Writes to each feature concurrently, so that a store can be killed before it has written any of the rows. The ban's
 * clean-up runs after this has returned.
 * @param {Site} site @param {Features} features
 */
export async function continueFeatures(site, features) {
  const { tag, welcome, channel, polls } = features;
  const { backend, ann, bob } = callers(site, features);
  const [vote, removal, invitation, reason] = laterTexts({ tag });
  await Promise.all([
    bob('message.react', { chat: channel, seq: polls[1], reaction: VOTE, client_msg_id: vote }),
    ann('message.react', { ...welcome, reaction: '👎', off: true, user: 'bob', client_msg_id: removal }),
    ann('chat.create', { name: invitation, members: ['cat'] }),
    backend('user.ban', { user: 'eve', reason, delete_messages: true }),
  ]);
  features.isContinued = true;
  return features;
}

/** Returns a text from each log entry of continueFeatures(). @param {{tag: string}} features */
export const laterTexts = ({ tag }) => [`ballot-${tag}`, `removal-${tag}`, `Invitation of ${tag}`, `Banned by ${tag}`];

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

/** @param {Site} site @param {Features} features */
async function assertCleanUp(site, features) {
  const { greeting, welcome, market, isContinued } = features;
  const { backend, ann, bob } = callers(site, features);
  const read = async () => {
    const histories = await Promise.all([greeting.chat, welcome.chat, market].map((chat) => readMessages(ann, chat)));
    const reactions = (messages, position) => messages.find(({ seq }) => seq === position.seq).reactions?.length ?? 0;
    return {
      texts: histories.map((messages) => messages.map(({ body }) => body)),
      reactions: [reactions(histories[0], greeting), reactions(histories[1], welcome)],
    };
  };
  const spam = isContinued ? [] : [spamOf(features)];
  await untilEqual(`the content of ${tenantOf(features)}`, read, {
    texts: [['Hello', ...spam], ['Welcome', ...spam], spam],
    reactions: isContinued ? [0, 0] : [1, 1],
  });
  const collect = async (call, type, field) => (await pagesOf(call, type)).flatMap((page) => page[field] ?? []);
  await untilEqual('the number of rooms', async () => (await collect(bob, 'chat.browse', 'chats')).length, spam.length);
  assert.deepEqual(
    (await collect(backend, 'user.bans', 'bans')).map(({ user }) => user),
    isContinued ? ['eve'] : [],
  );
}

/** @param {Site} site @param {Features} features */
export async function assertFeatures(site, features) {
  const { bob, cat } = callers(site, features);
  await assertCleanUp(site, features);

  const voted = features.polls.slice(0, features.isContinued ? 2 : 1);
  const readVotes = async () => {
    const { chats = [] } = await receiveAsBob(site, features, 'state');
    const { votes, voted_seqs } = chats.find(({ chat }) => chat === features.channel) ?? {};
    // A new leader may repeat a notice, which then counts twice (store/apply/user/state/votes.h).
    return { polls: [...new Set(voted_seqs)], unlisted: votes - voted_seqs?.length };
  };
  await untilEqual("the state of Bob's votes", readVotes, { polls: voted, unlisted: 0 });
  assert.deepEqual(
    (await readMessages(bob, features.channel)).flatMap(({ seq, reactions }) => (reactions?.[0].mine ? seq : [])),
    voted,
  );

  const readRequests = async () => (await cat('chats')).chats?.map(({ request }) => request);
  await untilEqual("the list of Cat's requests", readRequests, features.isContinued ? [true, true] : [true]);
}

/**
 * Asserts that the rows of a stopped store have Eve's messages, and the time of each reaction, but no ban.
 * @param {Rows} rows @param {Features} features
 */
export function assertNotContinued(rows, features) {
  const table = (name) =>
    [...rows].filter(([key]) => key[0] === name && key.startsWith(`${tenantOf(features)}/`, 3)).map(([, row]) => row);
  assert.deepEqual(
    {
      spam: table('m').filter((row) => row.includes(spamOf(features))).length,
      timedReactions: table('r').filter((row) => decode(row)[REACTED_MS]).length,
      bans: table('J').length,
    },
    { spam: 3, timedReactions: 2, bans: 0 },
  );
}

/** Returns true if a step of the clean-up is in the outbox. @param {Rows} rows @param {Features} features */
export const hasUnfinishedCleanUp = (rows, features) =>
  [...rows.keys()].some((key) => key[0] === '8' && key.startsWith(`${tenantOf(features)}/eve\0`, 3));

// ---- the row check; see docs/operations/integrity.md ----

/** @param {{tag: string}} message */
const badTextOf = ({ tag }) => `Spoiled by ${tag}`;

/** @param {Site} site @param {{tag: string}} message */
const authorOf = (site, { tag }) => caller(site, site.token(`author-${tag}`));

/**
 * Writes a chat with a message for spoil(). Offload nothing in between.
 * @param {Site} site @param {string} tag
 * @returns {Promise<BadMessage>}
 */
export async function writeBadMessage(site, tag) {
  const send = (body) => authorOf(site, { tag })('send', { to: `addressee-${tag}`, body });
  await send('Before');
  const { chat, seq } = await send(badTextOf({ tag }));
  await send('After');
  return { tag, chat, seq };
}

/** Makes the message's row undecodable in a stopped store. @param {string} directory @param {BadMessage} message */
export function spoil(directory, message) {
  const [key] = [...readRows(directory)].find(([key, row]) => key[0] === 'm' && row.includes(badTextOf(message)));
  writeRow(directory, key, UNDECODABLE);
}

/** Waits until the doctor names the row on each store. @param {Site} site @param {BadMessage} message */
export async function assertFinding(site, { chat, seq }, stores = ['store1']) {
  const finding = (store) => `${store} cannot decode a row: table entry, chat default/${chat}, seq ${seq}`;
  const read = async () => (await attempt(site, 'doctor')).text.match(/(?<=^problem +rows +)\S.*(?=, key)/gm);
  await untilEqual('the list of findings', read, stores.map(finding));
}

/**
 * Runs the row check, which finds the spoiled row. Also waits until the stores have rewritten the table file that
 * spoil() has left in an old format.
 * @param {Site} site @param {BadMessage} message
 */
export async function findBadMessage(site, message, stores = ['store1']) {
  await attempt(site, 'doctor', '--check-rows');
  await assertFinding(site, message, stores);
  await until('no table file has an old format', async () => {
    const metrics = await command(site, 'status', '--metrics');
    return stores.every((store) => storeMetric(metrics, store, 'table_old_format_bytes') === 0);
  });
}

/** Asserts that a stopped store has recorded the finding. @param {string} directory @param {BadMessage} message */
export function assertFindingStored(directory, { chat }) {
  const keys = repeated(readRows(directory).get(FINDINGS_KEY) ?? Buffer.alloc(0), 1);
  assert.ok(
    keys.some((key) => key.includes(chat)),
    `${directory} has no finding for ${chat}`,
  );
}

/** @param {Site} site @param {BadMessage} message */
export async function replaceBadMessage(site, message) {
  await command(site, 'cluster', 'replace-message', `default/${message.chat}`, message.seq);
  await assertReplaced(site, message);
}

/** @param {Site} site @param {BadMessage} message */
export async function assertReplaced(site, message) {
  const messages = await readMessages(authorOf(site, message), message.chat);
  assert.deepEqual(
    messages.map(({ body }) => body),
    ['Before', 'After'],
  );
}
