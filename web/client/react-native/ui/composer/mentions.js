// Finds the users that the composer's text can mention, and those that it does.
import { useEffect, useMemo } from 'react';
import { useMembers } from '../../../react/index.js';
import { memberListOf } from '../../../react/member_list.js';
import { mentionOptions } from '../../../view/text/mentions.js';

/**
 * @typedef {import('../../../index.js').Chat} Chat
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../../../view/types.js').Viewer} Viewer
 */

const MEMBERS_MAX = 2000; // no further pages are loaded beyond this
const WAIT_MS = 2000; // how long a message with an at sign waits for the members

/** @param {import('../../../react/index.js').MemberPages} pages */
const lacksPages = ({ members, hasMore, error }) => hasMore && !error && members.length < MEMBERS_MAX;

/**
 * Returns the IDs of a group's members. The first page loads early, so that it is there if the network fails. The other
 * pages, and the subscribers of a channel, load once the text has an at sign.
 * @param {Chat} chat
 * @param {string} text
 */
export function useMentionable({ id, kind, channel }, text) {
  const isWanted = text.includes('@');
  const pages = useMembers(kind === 'group' && (isWanted || !channel) ? id : null);
  const { members, loading, loadMore } = pages;
  const needsMore = isWanted && !loading && lacksPages(pages);
  useEffect(() => {
    if (needsMore) loadMore();
  }, [needsMore, loadMore]);
  return useMemo(() => members.map(({ user }) => user), [members]);
}

/**
 * Keeps a suggested user mentionable, even if the message is sent after a restart without a network.
 * @param {Viewer} viewer
 * @param {Chat} chat
 * @param {string} user Empty for everyone.
 */
export function keepMentionable({ client }, { id, kind }, user) {
  if (user && kind === 'group') memberListOf(client, id).keep(user);
}

/**
 * Returns a promise if members that the text may mention are about to arrive.
 * @param {{viewer: Viewer, chat: Chat}} context
 * @param {string} text
 * @returns {Promise<unknown> | undefined}
 */
export function arrivalOfMembers({ viewer: { client }, chat }, text) {
  if (chat.kind !== 'group' || !text.includes('@') || !client.connection.live) return undefined;
  const { snapshot } = memberListOf(client, chat.id);
  const isIncomplete = () => snapshot().loading || lacksPages(snapshot());
  if (!isIncomplete()) return undefined;
  async function load() {
    while (isIncomplete()) await snapshot().loadMore();
  }
  return Promise.race([load(), new Promise((done) => setTimeout(done, WAIT_MS))]);
}

/**
 * Reads the store, which may be ahead of the last render. The server ignores a user who has left.
 * @param {Viewer} viewer
 * @param {Chat} chat
 */
function candidatesOf({ client }, { id, kind }) {
  if (kind !== 'group') return [];
  const list = memberListOf(client, id);
  return [...list.snapshot().members.map(({ user }) => user), ...list.kept];
}

/**
 * Returns the mentions of a changed text. A mention stays if the old text does not show it, as when the user has
 * another name by now, or an app has set it.
 * @param {{viewer: Viewer, chat: Chat}} context
 * @param {Pick<Message, 'body' | 'mentions' | 'mentionAll'>} old
 * @param {string} text
 * @param {boolean} threadOnly
 */
export function mentionsAfterChange({ viewer, chat }, old, text, threadOnly) {
  const { body = '', mentions = [], mentionAll = false } = old;
  const candidates = [...new Set([...candidatesOf(viewer, chat), ...mentions])];
  const before = mentionOptions(viewer, chat, candidates, body, false);
  const after = mentionOptions(viewer, chat, candidates, text, threadOnly);
  const hidden = mentions.filter((user) => !before.mentions?.includes(user));
  return {
    mentions: [...new Set([...hidden, ...(after.mentions ?? [])])],
    mentionAll: after.mentionAll || (mentionAll && !before.mentionAll && !threadOnly),
  };
}
