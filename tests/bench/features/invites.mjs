// Invite links.
import { fill, range, userOf } from './site.mjs';

/** @param {import('./site.mjs').Site} site @param {string} chat */
async function measureInvites(site, chat) {
  let invite = '';
  await site.measure('`chat.invite`', 10, async () => ({ invite } = await site.user('ann', 'chat.invite', { chat })));
  await site.measure('`chat.invites`', 50, () => site.user('ann', 'chat.invites', { chat }));
  await site.measure('`chat.preview`', 50, () => site.call(null, 'chat.preview', { invite }));
  await site.measure('`chat.join`', 20, (i) => site.user(`new${i}`, 'chat.join', { invite }));
}

/** @type {import('./site.mjs').Part[]} */
export default [
  {
    name: 'invites-group',
    sizes: [10, 900],
    unit: 'members',
    run: async (site, size) => measureInvites(site, await site.group(range(size - 1, userOf))),
  },
  {
    name: 'invites-links',
    sizes: [1, 90],
    unit: 'links',
    async run(site, size) {
      const chat = await site.group([]);
      await fill(size, () => site.user('ann', 'chat.invite', { chat }));
      await measureInvites(site, chat);
    },
  },
];
