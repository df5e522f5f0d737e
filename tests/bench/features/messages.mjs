// Requests on the messages of one chat.
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { tempDir } from '../../lib/cluster.mjs';
import { BODY, fill, promptly, range, userOf } from './site.mjs';

/** @typedef {import('./site.mjs').Site} Site */

/** The last seq that the webhook of the running part has received. */
let hookSeq = 0;

/** Restarts the server with a webhook for `versions`. @param {Site} site */
async function startHook(site) {
  hookSeq = 0;
  const backend = createServer(async (request, response) => {
    const { events } = /** @type {{ events: { seq?: number }[] }} */ (await json(request));
    hookSeq = Math.max(hookSeq, ...events.map(({ seq }) => seq ?? 0));
    response.writeHead(204).end();
  });
  await once(backend.listen(0, '127.0.0.1'), 'listening');
  site.defer(() => backend.close());
  const secret = join(tempDir('hook'), 'hook.key');
  writeFileSync(secret, randomBytes(32).toString('base64'), { mode: 0o600 });
  await site.server.restart({
    PUSH_ALLOW: '127.0.0.0/8',
    HOOK_JOURNAL_URL: `http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (backend.address()).port}/`,
    HOOK_JOURNAL_SECRET_FILE: secret,
    HOOK_JOURNAL_EVENTS: 'versions',
  });
}

/** @param {Site} site @param {string} chat @param {number} seq @param {number} i */
const annotate = (site, chat, seq, i) =>
  site.backend('message.edit', {
    chat,
    seq,
    metadata_only: true,
    metadata_patch: { 'parley.translations': { de: `Fassung ${i}` } },
  });

/** @type {import('./site.mjs').Part[]} */
export default [
  {
    name: 'reference',
    sizes: [2, 900],
    unit: 'members',
    async run(site, size) {
      const chat = await site.group(range(size - 1, userOf));
      await site.measure('`chat.get`', 200, () => site.user('ann', 'chat.get', { chat }));
      await site.measure('`send`', 50, () => site.user('ann', 'send', { chat, body: BODY }));
    },
  },
  {
    name: 'reactions',
    sizes: [50, 500],
    unit: 'online',
    async run(site, size) {
      /** @type {import('../../lib/client.mjs').Client[]} */
      const clients = [];
      await fill(size, async (i) => clients.push(await site.connect(userOf(i))));
      const chat = await site.group(range(size, userOf));
      const delivered = async (/** @type {Promise<{ seq: number }>} */ request) => {
        const { seq } = await request;
        await promptly('all members have the entry', () => clients.every(({ entries }) => entries.at(-1)?.seq >= seq));
        return seq;
      };
      let seq = 0;
      await site.measure(
        '`send`',
        10,
        async () => (seq = await delivered(site.user('ann', 'send', { chat, body: BODY }))),
      );
      await site.measure('`message.react`', 10, (i) =>
        delivered(site.user(userOf(i), 'message.react', { chat, seq, reaction: '👍' })),
      );
    },
  },
  {
    name: 'annotations',
    sizes: [2, 900],
    unit: 'members',
    level: 16,
    async run(site, size) {
      const chat = await site.group(range(size - 1, userOf));
      const { seq } = await site.user('ann', 'send', { chat, body: BODY });
      await site.measure('A patch', 50, (i) => annotate(site, chat, seq, i));
    },
  },
  {
    name: 'keep-unread',
    sizes: [20, 2000],
    unit: 'unread',
    level: 16,
    async run(site, size) {
      const chat = await site.group(['bob']);
      const keep = () => site.backend('send', { as: 'bob', chat, body: BODY, keep_unread: true });
      await fill(size, (i) => (i % 2 ? keep() : site.user('ann', 'send', { chat, body: BODY, mentions: ['bob'] })));
      await site.measure('`send` with `keep_unread`', 50, keep);
      await site.measure('`chats`', 50, () => site.user('bob', 'chats'));
      await site.measure('`read`, one message', 15, (i) => site.user('bob', 'read', { chat, seq: 2 + i }));
    },
  },
  {
    name: 'agents',
    sizes: [1, 50],
    unit: 'chats in the token',
    level: 16,
    async run(site, size) {
      const chats = await Promise.all(range(size, () => site.group(['bob'], { chat: randomUUID() })));
      const token = site.server.command('token', 'ann', '--agent', 'Calendar', '--send', '--chats', chats.join());
      await site.measure('`send`', 50, () => site.call(token, 'send', { chat: chats.at(-1), body: BODY }));
      await site.measure('`history`, 1 message', 50, () =>
        site.call(token, 'history', { chat: chats.at(-1), limit: 1 }),
      );
      await site.measure('`heads`, all', 50, () => site.call(token, 'heads', { chats }));
    },
  },
  {
    name: 'versions',
    sizes: [500, 10000],
    unit: 'messages',
    level: 16,
    async run(site, size) {
      const chat = await site.group(['bob']);
      await site.importInto(chat, size);
      await startHook(site);
      const delivered = async (/** @type {string} */ type, /** @type {object} */ fields) => {
        const { seq } = await site.user('ann', type, { chat, ...fields });
        await promptly('the webhook has the entry', () => hookSeq >= seq);
        return seq;
      };
      const seq = await delivered('send', { body: BODY });
      await site.measure('`send`', 10, () => delivered('send', { body: BODY }));
      await site.measure('`message.edit`', 10, (i) => delivered('message.edit', { seq, body: `Version ${i}` }));
      await site.measure('`chat.delete`', 1, () => delivered('chat.delete', {}));
    },
  },
];
