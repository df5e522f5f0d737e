// Accounts, profiles and logouts.
import { randomUUID } from 'node:crypto';
import { fill, range, userOf } from './site.mjs';

const PASSWORD = { password: 'correct horse', device: 'phone' };

/** @type {import('./site.mjs').Part[]} */
export default [
  {
    name: 'accounts',
    sizes: [200, 4000],
    unit: 'users',
    settings: () => ({
      CLUSTER_ACCOUNTS: 'on',
      CLUSTER_USERS: 'known',
      EDGE_ADDRESS_PASSWORDS: 0,
      EDGE_USER_SEARCH: 1,
    }),
    async run(site, size) {
      await fill(size, (i) => site.backend('user.set', { user: userOf(i), name: `Person ${i}` }));
      await site.backend('user.set', { user: 'zoe', name: 'Zoe' });
      const account = (/** @type {number} */ i) => ({ user: `new${i}`, ...PASSWORD });
      const search = (/** @type {string} */ prefix) => site.user('zoe', 'user.search', { prefix, limit: 20 });
      await site.measure('`account.create`', 4, (i) => site.call(null, 'account.create', account(i)));
      await site.measure('`account.login`', 4, (i) => site.call(null, 'account.login', account(i)));
      await site.measure('`user.search`, 20 of many', 50, () => search('Pers'));
      await site.measure('`user.search`, one', 50, () => search('Zoe'));
    },
  },
  {
    name: 'logout',
    sizes: [50, 1000],
    unit: 'chats',
    settings: () => ({ CLUSTER_ACCOUNTS: 'on', CLUSTER_USERS: 'known', EDGE_ADDRESS_PASSWORDS: 0 }),
    async run(site, size) {
      const { token } = await site.call(null, 'account.create', { user: 'ann', ...PASSWORD });
      await fill(size, () => site.group([]));
      const tokens = range(10, () =>
        site.server.token('ann', { jti: randomUUID(), iat: Math.floor(Date.now() / 1000) }),
      );
      await site.measure('`account.logout`', tokens.length, (i) => site.call(tokens[i], 'account.logout'));
      await site.measure('`account.logout`, all', 1, () => site.call(token, 'account.logout', { all: true }));
    },
  },
  {
    name: 'guest',
    sizes: [10, 190],
    unit: 'groups',
    settings: () => ({ CLUSTER_USERS: 'known' }),
    async run(site, size) {
      const guest = site.server.token('gil', { rights: 'parley-guest' });
      await site.call(guest, 'chats');
      for (const user of ['ann', 'stranger']) await site.backend('user.set', { user });
      await fill(size, async (i) => {
        await site.backend('user.set', { user: userOf(i) });
        await site.group(['gil', userOf(i)]);
      });
      await site.group(['gil']);
      await site.measure('`card`, in the latest group', 50, () => site.call(guest, 'card', { user: 'ann' }));
      await site.measure('`card`, in any group', 50, (i) => site.call(guest, 'card', { user: userOf(i % size) }));
      await site.measure('`card`, a stranger', 50, () => site.server.call(guest, 'card', { user: 'stranger' }));
    },
  },
];
