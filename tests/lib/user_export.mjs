// Exports a user's data with `parley user export` and with `user.export`, in one form so that tests can compare them.
// Also creates users who are related to their chats in every way that an export must follow.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { callApi } from './api.mjs';
import { until } from './cluster.mjs';
import { command } from './cold.mjs';

const OLD_MS = Date.UTC(2019, 0, 1);

/**
 * @typedef {object} Export
 * @property {object[]} state
 * @property {object} [profile]
 * @property {object} [ban]
 * @property {object[]} threads
 * @property {any} [account]
 * @property {any[]} records
 * @property {any[]} messages
 */

/** @param {any[]} pages Frames of the type `user.export`. */
const recordsOf = (pages) => ({
  account: pages.find(({ account }) => account)?.account,
  records: pages.flatMap(({ records }) => records?.chats ?? []),
});

/**
 * Reads a file that `parley user export` wrote.
 *
 * @param {string} file
 * @returns {Export}
 */
export function readExport(file) {
  const frames = readFileSync(file, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  const all = (wanted) => frames.filter(({ type }) => type === wanted).map(({ type: _, ...fields }) => fields);
  const groups = ['state', 'card', 'user.bans', 'threads', 'user.export', 'message'].map(all);
  const [state, cards, bans, lists, pages, messages] = groups;
  assert.ok(cards.length <= 1 && bans.length <= 1, 'the profile or the ban is repeated');
  assert.equal(groups.flat().length, frames.length);
  const threads = lists[0]?.threads ?? [];
  return { state, profile: cards[0], ban: bans[0]?.bans[0], threads, ...recordsOf(pages), messages };
}

// Returns the fields of `user.export` that name the user.
export const exportOf = (user) => ({ user, ...(user === 'app' && { app_user: true }) });

// The backend of one tenant. Its API key has every permission and acts as the user `app`.
export class Backend {
  /** @param {import('./cluster.mjs').Cluster} cluster */
  static async create(cluster, tenant = 'default') {
    const rights = 'read,send,manage,import,as,users,export,erase,admin';
    const output = await command(cluster, 'key', 'make', tenant, '--rights', rights, '--tenant', tenant);
    const backend = Object.assign(new Backend(), { cluster, tenant, key: output.split('\n')[0] });
    await until('the edge has the key', async () => (await callApi(cluster, backend.key, 'ping')).status === 200);
    return backend;
  }

  // Sends a request that must succeed.
  async call(type, fields) {
    const { status, frame } = await callApi(this.cluster, this.key, type, { client_msg_id: randomUUID(), ...fields });
    assert.equal(status, 200, `${type}: ${JSON.stringify(frame)}`);
    return frame;
  }

  /** @returns {Promise<Export>} */
  async exportByHttp(user) {
    const pages = [];
    do pages.push(await this.call('user.export', { ...exportOf(user), after: pages.at(-1)?.next }));
    while (pages.at(-1).next);
    const { profile, ban, threads } = pages.findLast(({ state }) => state);
    const all = (field) => pages.flatMap((page) => page[field] ?? []);
    const own = { state: all('state'), profile, ban, threads: threads?.threads ?? [] };
    return { ...own, ...recordsOf(pages), messages: all('messages') };
  }

  // Returns a new file name, and the arguments of the command that exports to it.
  exportCommand(user) {
    const file = join(this.cluster.data, `${randomUUID()}.jsonl`);
    const app = user === 'app' ? ['--app'] : [];
    return { file, args: ['user', 'export', '--user', user, ...app, '--tenant', this.tenant, '--to', file] };
  }

  /** @returns {Promise<Export>} */
  async exportByCommand(user) {
    const { file, args } = this.exportCommand(user);
    const output = await command(this.cluster, ...args);
    const data = readExport(file);
    assert.match(output, new RegExp(`^exported ${data.messages.length} entries from \\d+ chats$`, 'm'));
    return data;
  }

  // Checks that both exports are equal and contain exactly these texts. The user's shard learns of a chat
  // asynchronously, so this first waits until the export stops changing.
  async assertExports(user, texts) {
    const textsOf = ({ messages }) => messages.flatMap(({ body }) => body ?? []).sort();
    let expected, actual;
    const agree = async () => {
      if ((await callApi(this.cluster, this.key, 'user.export', exportOf(user))).frame.name === 'no_such_user')
        return false;
      expected = await this.exportByHttp(user);
      actual = await this.exportByCommand(user);
      return textsOf(expected).length >= texts.length && isDeepStrictEqual(expected, await this.exportByHttp(user));
    };
    await until(`the export of ${user} is stable`, agree, undefined, () => JSON.stringify(expected));
    assert.deepEqual(textsOf(expected), [...texts].sort(), user);
    assert.deepEqual(actual, expected, user);
    return actual;
  }
}

const create = async (backend, fields) =>
  (await backend.call('chat.create', { as: 'owner', name: 'g', ...fields })).chat;

// Creates a chat in which the user writes `count` messages. Resolves with the chat and the texts.
async function write(backend, user, { count = 2, channel = false } = {}) {
  const chat = await create(backend, { members: [user], channel });
  if (channel) await backend.call('chat.rules', { as: 'owner', chat, post: 'member' });
  const texts = Array.from({ length: count }, (_, i) => `${user} ${i}`);
  await Promise.all(texts.map((body) => backend.call('send', { as: user, chat, body })));
  await backend.call('send', { as: 'owner', chat, body: 'not exported', mentions: [user] });
  return { chat, texts };
}

const member = (options) => async (backend, user) => (await write(backend, user, options)).texts;

const formerMember = (options) => async (backend, user) => {
  const { chat, texts } = await write(backend, user, options);
  await backend.call('chat.leave', { as: user, chat });
  return texts;
};

const importedAuthor = (channel) => async (backend, user) => {
  const chat = await create(backend, { channel });
  const messages = [1, 2, 3].map((n) => ({ as: user, client_msg_id: `${n}`, body: `old ${n}`, ts_ms: OLD_MS + n }));
  await backend.call('chat.import', { chat, messages });
  return messages.map(({ body }) => body);
};

/**
 * Each function creates the data of the user who is named by its key, and resolves with the texts to be exported.
 *
 * @type {Record<string, (backend: Backend, user: string) => Promise<string[]>>}
 */
export const exportedUsers = {
  async 'only-registered'(backend, user) {
    await backend.call('user.set', { user, name: 'Reg' });
    return [];
  },
  'member-of-a-long-group': member({ count: 250 }),
  subscriber: member({ channel: true }),
  'former-member': formerMember(),
  'former-subscriber': formerMember({ channel: true }),
  'imported-into-a-group': importedAuthor(false),
  'imported-into-a-channel': importedAuthor(true),
  async 'member-of-a-deleted-group'(backend, user) {
    const { chat } = await write(backend, user);
    await backend.call('chat.delete', { as: 'owner', chat });
    return [];
  },
  async 'banned/with@profile'(backend, user) {
    await backend.call('user.set', { user, name: 'Ann', metadata: { plan: 'pro' } });
    await backend.call('send', { as: user, to: 'owner', body: 'direct' });
    await backend.call('user.ban', { user, reason: 'spam' });
    return ['direct'];
  },
};
