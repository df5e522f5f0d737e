// Requests on all chats of a user, and chats that have ended.
import { BODY, fill, range, userOf } from './site.mjs';

/** @typedef {import('./site.mjs').Site} Site */

const DEFAULT_LIMITS = { EDGE_RATE: 100, EDGE_BURST: 500 };

/** @param {(after: string | undefined) => Promise<{ next?: string }>} page */
async function allPages(page) {
  let next;
  do ({ next } = await page(next));
  while (next);
}

/** @type {import('./site.mjs').Part['run']} */
async function measureSearch(site, size) {
  await fill(size, async (i) => site.importInto(await site.group([userOf(i)]), 2));
  const query = '"station meeting"'; // every chat has both words, and none has the phrase
  await site.measure('`search`, all pages', 1, () => allPages((after) => site.user('ann', 'search', { query, after })));
  await site.measure('`user.export`, all pages', 1, () =>
    allPages((after) => site.backend('user.export', { user: 'ann', after })),
  );
}

/** @type {import('./site.mjs').Part[]} */
export default [
  {
    name: 'forget',
    sizes: [10, 900],
    unit: 'members',
    level: 16,
    async run(site, size) {
      const chats = await Promise.all(range(10, () => site.group(range(size - 1, userOf))));
      await site.measure('`chat.delete`', 5, (i) => site.backend('chat.delete', { chat: chats[i] }));
      await site.measure('`chat.delete` with `forget`', 5, (i) =>
        site.backend('chat.delete', { chat: chats[5 + i], forget: true }),
      );
    },
  },
  {
    name: 'ended-chats',
    sizes: [50, 1000],
    unit: 'ended chats',
    level: 16,
    async run(site, size) {
      await site.group([]);
      await fill(size, async () => site.backend('chat.delete', { chat: await site.group([]), forget: true }));
      await site.measure('`chats`', 50, () => site.user('ann', 'chats'));
      await site.measure('`search`', 20, () =>
        allPages((after) => site.user('ann', 'search', { query: 'day', after })),
      );
      await site.measure('Login of a new device', 5, async (i) => (await site.connect('ann', `new${i}`)).stop());
    },
  },
  { name: 'search', sizes: [50, 500], unit: 'chats', run: measureSearch },
  { name: 'search-12-ms', sizes: [10, 100], unit: 'chats', roundTripMs: 12, run: measureSearch },
  {
    name: 'many-chats',
    sizes: [200, 4000],
    unit: 'chats',
    async run(site, size) {
      await fill(size, (i) => site.backend('send', { as: userOf(i), to: 'ann', body: BODY }));
      await site.user('ann', 'read.all');
      await site.measure('A message, and `read.all`', 5, async (i) => {
        await site.backend('send', { as: userOf(i), to: 'ann', body: BODY });
        await site.user('ann', 'read.all');
      });
      await site.server.restart(DEFAULT_LIMITS);
      await site.measure('`chats` by metadata, all pages, with rate limits', 1, () =>
        allPages((before) => site.user('ann', 'chats', { metadata: { open: true }, limit: 100, before })),
      );
    },
  },
];
