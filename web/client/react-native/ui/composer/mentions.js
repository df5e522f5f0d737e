// Finds the users that the composer's text can mention, and those that it does.
import { useEffect, useMemo } from 'react';
import { useMembers } from '../../../react/index.js';
import { mentionOptions } from '../../../view/text/mentions.js';

/**
 * @typedef {import('../../../index.js').Chat} Chat
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../../../view/types.js').Viewer} Viewer
 */

const MEMBERS_MAX = 2000; // no further pages are loaded beyond this

/**
 * Returns the IDs of a group's members. The first page loads early, so that it is there if the network fails. The other
 * pages, and the subscribers of a channel, load once the text has an at sign.
 * @param {Chat} chat
 * @param {string} text
 */
export function useMentionable({ id, kind, channel }, text) {
  const isWanted = text.includes('@');
  const { members, hasMore, loading, error, loadMore } = useMembers(
    kind === 'group' && (isWanted || !channel) ? id : null,
  );
  const needsMore = isWanted && hasMore && !loading && !error && members.length < MEMBERS_MAX;
  useEffect(() => {
    if (needsMore) loadMore();
  }, [needsMore, loadMore]);
  return useMemo(() => members.map(({ user }) => user), [members]);
}

/**
 * Returns the mentions of a changed text. A mention stays if the old text does not show it, as when the user has
 * another name by now, or an app has set it.
 * @param {{viewer: Viewer, chat: Chat, members: string[]}} context
 * @param {Pick<Message, 'body' | 'mentions' | 'mentionAll'>} old
 * @param {string} text
 * @param {boolean} threadOnly
 */
export function mentionsAfterChange({ viewer, chat, members }, old, text, threadOnly) {
  const { body = '', mentions = [], mentionAll = false } = old;
  const candidates = [...new Set([...members, ...mentions])];
  const before = mentionOptions(viewer, chat, candidates, body, false);
  const after = mentionOptions(viewer, chat, candidates, text, threadOnly);
  const hidden = mentions.filter((user) => !before.mentions?.includes(user));
  return {
    mentions: [...new Set([...hidden, ...(after.mentions ?? [])])],
    mentionAll: after.mentionAll || (mentionAll && !before.mentionAll && !threadOnly),
  };
}
