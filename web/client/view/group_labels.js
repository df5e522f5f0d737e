// Loads the members that label a group whose name a blocked user has set. The React hooks use this module, so it must
// not import the tables of strings.
import { isTemporary } from './retry.js';

/** @typedef {import('../index.js').Chat} Chat */

const MEMBERS = 10; // more than a label shows, because some may be blocked
const MEMBERSHIP_KINDS = ['added', 'removed', 'left'];

/**
 * A blocked user can create any number of requests, so those get no label.
 * @param {Chat} chat @param {string[]} blocked
 */
function needsLabel({ kind, channel, role, request, authors }, blocked) {
  if (kind !== 'group' || channel || role === 'none' || !blocked.includes(authors?.nameBy ?? '')) return false;
  return !request || Boolean(authors?.requestBy && !blocked.includes(authors.requestBy));
}

/**
 * Keeps `names.membersOf()` current for such groups, until the returned function is called.
 * @param {import('../index.js').Client} client
 * @param {import('./names.js').Names} names
 * @param {() => void} changed
 */
export function keepGroupLabels(client, names, changed) {
  /** @type {Map<string, {memberCount: number, seq: number}>} The state of each chat when its members were requested. */
  const loaded = new Map();
  /** @type {Set<string>} The chats that wait for the next connection. */
  const failed = new Set();
  let isLoading = false;
  let isStopped = false;

  /** @param {Chat} chat */
  function isDue(chat) {
    const { id, memberCount, last } = chat;
    if (!needsLabel(chat, client.me.blocked) || failed.has(id)) return false;
    const known = loaded.get(id);
    return (
      known?.memberCount !== memberCount || (MEMBERSHIP_KINDS.includes(last?.kind ?? '') && last?.seq !== known.seq)
    );
  }

  /** @param {Chat} chat */
  async function load({ id, memberCount, last }) {
    loaded.set(id, { memberCount, seq: last?.seq ?? 0 });
    try {
      const { members = [] } = await client.members(id, { limit: MEMBERS });
      const others = members.filter(({ user, app }) => user !== client.user && !app);
      for (const member of others) names.learnListed(member);
      names.setMembers(
        id,
        others.map(({ user }) => user),
      );
      changed();
    } catch (error) {
      if (!isTemporary(error)) return;
      loaded.delete(id);
      failed.add(id);
    }
  }

  const next = () => (isStopped || client.me.blocked.length === 0 ? undefined : client.chats.find(isDue));

  async function update() {
    if (isLoading) return;
    isLoading = true;
    for (let chat = next(); chat; chat = next()) await load(chat);
    isLoading = false;
  }

  const removers = [
    client.on('chats', update),
    client.on('reset', update),
    client.on('me', update),
    client.on('connection', ({ live }) => {
      if (live) failed.clear();
      update();
    }),
  ];
  update();
  return () => {
    isStopped = true;
    for (const remove of removers) remove();
  };
}
