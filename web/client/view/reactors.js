// Finds out who reacted to a message. A message has only counts, so the users come from the `reacted` entries that
// follow it in the chat. Does not use the DOM.
import { newMessageId } from '../id.js';
import { usersOfReaction } from './blocked_reactions.js';

/** @typedef {import('../index.js').Message} Message */
/** @typedef {{reaction: string, users: string[], unknown: number}} Reactors */

const PAGE = 200; // the server's maximum page size
const PAGES_MAX = 10;

/**
 * Returns the users who chose each reaction. `unknown` counts the users who were not found within PAGES_MAX pages of
 * the chat's history.
 *
 * Half of the pages are read forward from the message, because most reactions follow it closely. The other half are
 * read backward from the end of the chat, to find new reactions to an old message.
 * @param {Message} message
 * @param {string} me
 * @param {(where: {after?: number, before?: number, limit: number}) => Promise<{messages?: Message[], hasMore?: boolean}>} readPage
 * @returns {Promise<Reactors[]>}
 */
export async function findReactors({ seq, reactions = [] }, me, readPage) {
  /** @type {Map<number, Message>} */
  const entries = new Map();
  let after = seq;
  let before = Number.POSITIVE_INFINITY;
  const isAllMine = reactions.every(({ count, mine }) => count === 1 && mine);
  for (let i = 0; i < PAGES_MAX && after + 1 < before && !isAllMine; i++) {
    const isForward = i % 2 === 0;
    const where = isForward ? { after } : i > 1 ? { before } : {};
    const { messages = [], hasMore } = await readPage({ ...where, limit: PAGE });
    for (const entry of messages) if (entry.kind === 'reacted' && entry.refSeq === seq) entries.set(entry.seq, entry);
    if (!hasMore || messages.length === 0) break;
    if (isForward) after = messages[messages.length - 1].seq;
    else before = messages[0].seq;
  }
  const ordered = [...entries.values()].sort((a, b) => a.seq - b.seq);
  return reactions.map(({ reaction, count = 0, mine }) => {
    const others = usersOfReaction(ordered, reaction).filter((user) => user !== me);
    const users = [...(mine ? [me] : []), ...others];
    // If more users were found than `count`, one of them removed the reaction in an entry that was not fetched. That
    // could be any of `others`, so list at most the current user.
    const certain = users.length > count ? users.slice(0, Number(Boolean(mine))) : users;
    return { reaction, users: certain, unknown: count - certain.length };
  });
}

/**
 * Like findReactors(), but reads the server's history, and learns the users' names from it.
 * @param {import('../index.js').Client} client
 * @param {Pick<import('./names.js').Names, 'learn'>} names
 * @param {Message} message
 */
export const loadReactors = (client, names, message) =>
  findReactors(message, client.user, async (where) => {
    const page = /** @type {{messages?: Message[]}} */ (
      /** @type {unknown} */ (await client.request('history', { chat: message.chat, ...where }))
    );
    for (const { kind, sender, senderName, senderAlias } of page.messages ?? [])
      if (kind === 'reacted' && !senderAlias) names.learn(sender, senderName, 0);
    return page;
  });

/**
 * Returns the items of an admin's menu. Each removes one reaction of another user.
 * @param {import('../index.js').Client} client
 * @param {Pick<import('./names.js').Names, 'learn' | 'listLabelOf'>} names
 * @param {Message} message
 */
export async function reactionRemovals(client, names, message) {
  const { chat, seq } = message;
  const remove = (/** @type {string} */ user, /** @type {string} */ reaction) => {
    const { clockSkewMs = 0 } = /** @type {{clockSkewMs?: number}} */ (client);
    const clientMsgId = newMessageId(Date.now() + clockSkewMs);
    return client.request('message.react', { chat, seq, reaction, user, off: true, clientMsgId });
  };
  return (await loadReactors(client, names, message)).flatMap(({ reaction, users }) =>
    users
      .filter((user) => user !== client.user)
      .map((user) => ({ label: `${names.listLabelOf(user)}: ${reaction}`, run: () => remove(user, reaction) })),
  );
}
