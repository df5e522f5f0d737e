// The JavaScript SDK with many contacts and file storage. Its own cost shows as wall time.
import { join } from 'node:path';
import { Client } from '../../../web/client/node.js';
import { tempDir } from '../../lib/cluster.mjs';
import { BODY, fill, promptly, userOf } from './site.mjs';

/** @type {import('./site.mjs').Part[]} */
export default [
  {
    name: 'sdk-contacts',
    sizes: [100, 2000],
    unit: 'contacts',
    async run(site, size) {
      await fill(size, (i) => site.user('ann', 'contact.add', { user: userOf(i), name: `Person ${i}` }));
      const file = join(tempDir('contacts'), 'ann.rows');
      const client = new Client({ url: site.server.url, user: 'ann', token: () => site.server.token('ann'), file });
      site.defer(() => client.close());
      await site.measure('First login', 1, async () => {
        await client.connect();
        await promptly('the contacts are loaded', () => Object.keys(client.me.contacts).length === size);
      });
      await site.measure('Receiving a message', 30, () =>
        Promise.all([client.once('message'), site.user('bob', 'send', { to: 'ann', body: BODY })]),
      );
      await site.measure('Adding a contact', 30, (i) => client.addContact(`new${i}`, `New ${i}`));
    },
  },
];
