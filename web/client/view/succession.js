// Describes who takes over when an owner leaves. The server chooses, in store/apply/chat/members/succession.c. A member
// list shows neither the order of joining nor deleted accounts, so the text names a member only if no other has that
// rank.
import { t } from './texts.js';

/** @typedef {import('../protocol.js').Member} Member */

const LOOKUP_MS = 2000; // the longest that the confirmation waits for the member list

/** The lowest rank takes over. @param {Member} member */
const rankOf = ({ guest, role }) => (guest ? 2 : 0) + (role === 'admin' ? 0 : 1);

/**
 * @param {{client: import('../index.js').Client, names: import('./names.js').Names}} viewer
 * @param {import('../index.js').Chat} chat A group or channel that the user owns.
 * @returns {Promise<string>} Empty if no member can take over.
 */
export async function successionText({ client, names }, { id, channel }) {
  /** @type {import('../protocol.js').MemberList | undefined} */
  const page = await new Promise((resolve) => {
    if (!client.connection.live) return resolve(undefined);
    const timer = setTimeout(() => resolve(undefined), LOOKUP_MS);
    client
      .members(id)
      .then(resolve, () => resolve(undefined))
      .finally(() => clearTimeout(timer));
  });
  const rule = channel ? t.ownerByChannelRule : t.ownerByRule;
  if (!page?.members || page.hasMore) return rule;
  const [first, second] = page.members
    .filter(({ user, role, app }) => user !== client.user && (!channel || role === 'admin' || app))
    .sort((a, b) => rankOf(a) - rankOf(b));
  if (!first) return '';
  if (second && rankOf(second) === rankOf(first)) return rule;
  names.learnListed(first);
  return (second ? t.ownerUnlessDeleted : t.ownerNext)(names.listLabelOf(first.user));
}
