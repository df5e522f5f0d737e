// History in cold storage, which is a directory here.
import { offload } from '../../lib/cold.mjs';

const PAGES = 5;

/** @type {import('./site.mjs').Part[]} */
export default [
  {
    name: 'cold',
    sizes: [2000, 20000],
    unit: 'messages',
    async run(site, size) {
      const chat = await site.group(['bob']);
      await site.importInto(chat, size);
      // The positions are far enough apart to share no block.
      const seqOf = (/** @type {number} */ i) => Math.floor(((i + 0.5) * size) / PAGES);
      const page = (/** @type {number} */ i) => site.user('ann', 'history', { chat, before: seqOf(i), limit: 50 });
      await site.measure('`history`, before offloading', PAGES, page);
      await site.measure('Offloading all', 1, () => offload(site.server));
      await site.server.restart();
      await site.user('ann', 'chat.get', { chat });
      await site.measure('`history`, uncached', PAGES, page);
      await site.measure('`history`, cached', PAGES, page);
      await site.measure('`message.react`', PAGES, (i) =>
        site.user('ann', 'message.react', { chat, seq: seqOf(i), reaction: '👍' }),
      );
    },
  },
];
