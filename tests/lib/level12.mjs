// Writes and checks the features that release 1.2.0 added at store level 12: threads, the search index and resumable
// uploads. As with level10.mjs, one version can write what another continues or checks. The data sets store the
// returned records, so the texts must not change.
import assert from 'node:assert/strict';
import { until } from './cluster.mjs';
import { attempt } from './cold.mjs';
import { caller } from './level10.mjs';

/**
 * @typedef {import('./server.mjs').Server | import('./cluster.mjs').Cluster} Site
 * @typedef {object} Features
 * @property {string} key The API key of level11.mjs.
 * @property {string} tag Makes the names of the users unique.
 * @property {string} chat The chat with the threads and the upload.
 * @property {Record<'answered' | 'read' | 'left', {thread: number, last: number}>} threads
 * @property {Record<'indexed' | 'filled', string>} search Two chats. continueFeatures() fills the second's block.
 * @property {{ref: string, pieces: number, seq?: number}} upload `seq` is the message with the complete file.
 */

export const BLOCK = 128; // entries per search filter
const PAST_MS = Date.UTC(2019, 0, 1);
const PIECES = ['one ', 'two ', 'three ', 'four'];
const FILE = { content_type: 'application/octet-stream', size: PIECES.join('').length };
const TUS = { 'Tus-Resumable': '1.0.0' };

/** @param {Site} site @param {{key: string, tag: string}} features */
const callers = (site, { key, tag }) => ({
  backend: caller(site, key),
  author: caller(site, site.token(`author-${tag}`)),
  follower: caller(site, site.token(`follower-${tag}`)),
});

/** Sends a request for a file, and retries while an edge restarts. @param {Site} site @param {string} path */
const transfer = (site, path, options = {}) =>
  until(`the transfer of ${path} succeeds`, async () => {
    const response = await fetch(`http://127.0.0.1:${site.port}${path}`, options).catch(() => {});
    return response?.ok && response;
  });

/** @param {Site} site @param {string} url */
const storedBytes = async (site, url) =>
  Number((await transfer(site, url, { method: 'HEAD', headers: TUS })).headers.get('Upload-Offset'));

/**
 * Asserts that the server still has the unfinished upload, and returns its URL.
 * @param {Site} site @param {Features} features
 */
async function resumeUpload(site, features) {
  const { chat, upload } = features;
  const link = await callers(site, features).author('upload', { chat, ...FILE, resumable: true, ref: upload.ref });
  assert.deepEqual([link.ref, link.resumable], [upload.ref, true]);
  assert.equal(await storedBytes(site, link.url), PIECES.slice(0, upload.pieces).join('').length);
  return link.url;
}

/**
 * Uploads the next of the four pieces. After the last one, sends the file.
 * @param {Site} site @param {Features} features
 */
export async function continueUpload(site, features) {
  const { chat, upload } = features;
  const url = await resumeUpload(site, features);
  const [offset, body] = [PIECES.slice(0, upload.pieces).join('').length, PIECES[upload.pieces++]];
  const headers = { ...TUS, 'Upload-Offset': `${offset}`, 'Content-Type': 'application/offset+octet-stream' };
  await until('the piece is stored', async () => {
    await fetch(`http://127.0.0.1:${site.port}${url}`, { method: 'PATCH', headers, body }).catch(() => {});
    return (await storedBytes(site, url)) === offset + body.length;
  });
  if (upload.pieces < PIECES.length) return;
  const attachments = [{ ref: upload.ref, ...FILE }];
  upload.seq = (await callers(site, features).author('send', { chat, attachments })).seq;
}

/** @param {Site} site @param {Features} features */
export async function finishUpload(site, features) {
  while (!features.upload.seq) await continueUpload(site, features);
}

/** @param {Function} backend @param {string} chat @param {string[]} bodies */
export async function importTexts(backend, chat, bodies) {
  const messages = bodies.map((body) => ({ as: 'former', client_msg_id: body, ts_ms: PAST_MS, body }));
  for (let at = 0; at < messages.length; at += 100)
    await backend('chat.import', { chat, messages: messages.slice(at, at + 100) });
}

/**
 * Creates a chat whose first block has the word "needle" and lacks one entry.
 * @param {Function} backend @param {string} tag
 */
async function createHaystack(backend, tag) {
  const { chat } = await backend('chat.create', { name: tag, members: [`author-${tag}`] });
  await importTexts(backend, chat, ['needle', ...Array.from({ length: BLOCK - 3 }, (_, i) => `hay-${i}`)]);
  return chat;
}

/** Completes that block, and adds the word "outside" after it. @param {Function} backend @param {string} chat */
const fillBlock = (backend, chat) => importTexts(backend, chat, ['hay', 'outside']);

/**
 * Creates three threads with an unread reply each, two chats for the search index, and an upload with its first piece.
 * @param {Site} site @param {string} key @param {string} tag
 * @returns {Promise<Features>}
 */
export async function beginFeatures(site, key, tag) {
  const { backend, author, follower } = callers(site, { key, tag });
  const search = { indexed: await createHaystack(backend, tag), filled: await createHaystack(backend, tag) };
  await fillBlock(backend, search.indexed);

  const { chat } = await author('chat.create', { name: tag, members: [`follower-${tag}`] });
  const threads = {};
  for (const name of ['answered', 'read', 'left']) {
    const { seq: thread } = await author('send', { chat, body: name });
    await follower('thread.follow', { chat, thread });
    const { seq: last } = await author('send', { chat, body: 'First reply', reply_to: thread, thread_only: true });
    threads[name] = { thread, last };
  }

  const { ref } = await author('upload', { chat, ...FILE, resumable: true });
  const features = { key, tag, chat, threads, search, upload: { ref, pieces: 0 } };
  await continueUpload(site, features);
  return features;
}

/** Returns the texts that continueFeatures() stores. @param {Features} features */
export const laterTexts = ({ tag }) => ({ reply: `Thread reply for ${tag}` });

/**
 * Writes to each feature concurrently, so that a store can be killed before it has written any of the rows.
 * @param {Site} site @param {Features} features
 */
export async function continueFeatures(site, features) {
  const { tag, chat, threads, search } = features;
  const { backend, author, follower } = callers(site, features);
  const reply = { body: laterTexts(features).reply, thread_only: true, mentions: [`follower-${tag}`] };
  const [{ seq }] = await Promise.all([
    author('send', { chat, reply_to: threads.answered.thread, ...reply }),
    follower('thread.read', { chat, thread: threads.read.thread, seq: threads.read.last }),
    follower('thread.follow', { chat, thread: threads.left.thread, off: true }),
    fillBlock(backend, search.filled),
    continueUpload(site, features),
  ]);
  threads.answered.last = seq;
  return features;
}

/** @param {Site} site @param {string} key @param {string} tag */
export const writeFeatures = async (site, key, tag) => continueFeatures(site, await beginFeatures(site, key, tag));

/** @param {Function} follower @param {Features} features */
async function assertThreads(follower, features) {
  const { chat, threads } = features;
  const { answered, read } = threads;
  // A follower's state is updated after the response to the request.
  const expected = JSON.stringify([
    [answered.thread, answered.last, 2, 1],
    [read.thread, read.last, 0, 0],
  ]);
  let states;
  const isCurrent = async () => {
    const { threads: listed = [] } = await follower('threads');
    states = JSON.stringify(listed.map((one) => [one.thread, one.last_seq, one.unread ?? 0, one.mentions ?? 0]));
    return states === expected;
  };
  await until(`the followed threads are ${expected}`, isCurrent, undefined, () => states);

  // A page of cold history can be short.
  async function texts(filter) {
    const all = [];
    for (let page = { has_more: true }; page.has_more; all.unshift(...page.messages))
      page = await follower('history', { chat, before: all[0]?.seq, ...filter });
    return all.filter(({ body }) => body);
  }
  assert.deepEqual(
    (await texts({ main: true })).map(({ body, replies }) => `${body} ${replies}`),
    ['answered 2', 'read 1', 'left 1'],
  );
  assert.deepEqual(
    (await texts({ thread: answered.thread })).map(({ body }) => body),
    ['answered', 'First reply', laterTexts(features).reply],
  );
}

/** Sums parley_store_search_NAME over the stores that respond. @param {Site} site @param {string} name */
export async function searchMetric(site, name) {
  const { text } = await attempt(site, 'status', '--metrics');
  const lines = text.matchAll(new RegExp(`^parley_store_search_${name}\\{.*\\} (\\d+)$`, 'gm'));
  return [...lines].reduce((sum, [, value]) => sum + Number(value), 0);
}

/**
 * Waits until a search of the chat skips its block, and asserts that the filter admits a word of the block.
 * @param {Site} site @param {Features} features @param {string} chat
 */
export async function assertIndexed(site, features, chat) {
  const { author } = callers(site, features);
  async function assertFinds(query) {
    const { messages = [] } = await author('search', { chat, query });
    assert.deepEqual(
      messages.map(({ body }) => body),
      [query],
    );
  }
  await until(`a search skips the block of ${chat}`, async () => {
    const before = await searchMetric(site, 'blocks_skipped_total');
    await assertFinds('outside');
    return (await searchMetric(site, 'blocks_skipped_total')) > before;
  });
  await assertFinds('needle');
}

/**
 * Without `hasUpload`, an unfinished upload is not checked, because backups and archives omit it.
 * @param {Site} site @param {Features} features
 */
export async function assertFeatures(site, features, { hasUpload = true } = {}) {
  const { chat, search, upload } = features;
  const { follower } = callers(site, features);
  await assertThreads(follower, features);
  for (const indexed of Object.values(search)) await assertIndexed(site, features, indexed);
  if (upload.seq) {
    const { url } = await follower('download', { chat, seq: upload.seq, ref: upload.ref });
    assert.equal(await (await transfer(site, url)).text(), PIECES.join(''));
  } else if (hasUpload) {
    await resumeUpload(site, features);
  }
}
