// Finds the users that the composer's text can mention, and those that it does.
import { useEffect } from 'react';
import { loadedMessages } from '../../../react/conversation.js';
import { directoryOf } from '../../../react/directory.js';
import { useClient, useMembers } from '../../../react/index.js';
import { memberListOf } from '../../../react/member_list.js';
import { AT_SIGN } from '../../../view/text/mention_syntax.js';
import { mentionable, mentionsOf } from '../../../view/text/mentions.js';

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
 * Reads the stores, which may be ahead of the last render.
 * @param {Viewer['client']} client
 * @param {Chat} chat
 */
function membersOf(client, chat) {
  if (chat.kind !== 'group') return [];
  const { members, hasMore, loading, error } = memberListOf(client, chat.id).snapshot();
  const isComplete = members.length > 0 && !hasMore && !loading && !error;
  const messages = loadedMessages(client, chat.id);
  directoryOf(client).learn(messages); // an app's own list may not record names
  return mentionable(chat, { users: members.map(({ user }) => user), isComplete }, messages);
}

/**
 * Returns the users to suggest. The first page of members loads early, so that it is there if the network fails. The
 * other pages, and the subscribers of a channel, load once the text has an at sign.
 * @param {Chat} chat
 * @param {string} text
 */
export function useMentionable(chat, text) {
  const client = useClient();
  const { id, kind, channel } = chat;
  const isWanted = AT_SIGN.test(text);
  const pages = useMembers(kind === 'group' && (isWanted || !channel) ? id : null);
  const { loading, loadMore } = pages;
  const needsMore = isWanted && !loading && lacksPages(pages);
  useEffect(() => {
    if (needsMore) loadMore();
  }, [needsMore, loadMore]);
  return isWanted ? membersOf(client, chat) : [];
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
  if (chat.kind !== 'group' || !AT_SIGN.test(text) || !client.connection.live) return undefined;
  const { snapshot } = memberListOf(client, chat.id);
  const isIncomplete = () => snapshot().loading || lacksPages(snapshot());
  if (!isIncomplete()) return undefined;
  async function load() {
    while (isIncomplete()) await snapshot().loadMore();
  }
  return Promise.race([load(), new Promise((done) => setTimeout(done, WAIT_MS))]);
}

/**
 * Returns the mentions of a changed text. The server ignores a user who has left.
 * @param {{viewer: Viewer, chat: Chat}} context
 * @param {Pick<Message, 'body' | 'mentions' | 'mentionAll'>} old
 * @param {string} text
 * @param {boolean} threadOnly
 */
export function mentionsAfterChange({ viewer, chat }, old, text, threadOnly) {
  const kept = chat.kind === 'group' ? memberListOf(viewer.client, chat.id).kept : [];
  return mentionsOf({ viewer, chat, members: [...membersOf(viewer.client, chat), ...kept] }, old, text, threadOnly);
}
