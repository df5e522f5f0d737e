// Entry point of @parley/client/react: a provider and hooks that render the state of a Client.
'use client';
import { useCallback, useEffect, useMemo, useSyncExternalStore } from 'react';
import { useClient } from './context.js';
import { Conversation, PAGE, pendingIn } from './conversation.js';
import { sendsSelector } from './identity.js';
import { recordReadCounts, useReadCountOf } from './read_count.js';
import { useDraftOf } from './use_draft.js';
import { useFileOf } from './use_file.js';
import { activeItem } from '../active_threads.js';
import { openChat, typeIn } from '../open_chats.js';
import { activeThreadsStore, presenceStore, rootStore, typingStore } from './subscriptions.js';

/**
 * @typedef {import('../index.js').Client} Client
 * @typedef {Pick<Client, 'connection' | 'chats' | 'chat' | 'pending' | 'threads' | 'threadsAvailable'>} ClientState
 */

/** @type {ClientState} */
const UNCONNECTED = {
  connection: { state: 'closed', live: false },
  chats: [],
  chat: () => undefined,
  pending: [],
  threads: [],
  threadsAvailable: false,
};

/** @template T @param {import('./subscriptions.js').Store<T>} store */
const useStore = ({ subscribe, snapshot, initial }) => useSyncExternalStore(subscribe, snapshot, () => initial);

/**
 * Returns `read(client)`. When the client emits one of `events` and that value has changed, the component re-renders.
 * @template T
 * @param {(keyof import('../index.js').Events)[]} events Must be the same array in every render.
 * @param {(client: ClientState) => T} read
 */
function useClientState(events, read) {
  const client = useClient();
  const subscribe = useMemo(
    () => (/** @type {() => void} */ changed) => {
      const removers = events.map((event) => client.on(event, changed));
      return () => {
        for (const remove of removers) remove();
      };
    },
    [client, events],
  );
  return useStore({ subscribe, snapshot: () => read(client), initial: read(UNCONNECTED) });
}

/** @type {Record<string, (keyof import('../index.js').Events)[]>} */
const EVENTS = { connection: ['connection'], chats: ['chats', 'reset'], pending: ['pending'], threads: ['threads'] };

export const useConnection = () => useClientState(EVENTS.connection, (client) => client.connection);

export const useChats = () => useClientState(EVENTS.chats, (client) => client.chats);

/** @type {typeof import('./index.js').useChat<any>} */
export const useChat = (chat) => useClientState(EVENTS.chats, (client) => (chat ? client.chat(chat) : undefined));

/** @type {typeof import('./index.js').useUnread} */
export function useUnread(chat) {
  const total = (/** @type {ClientState} */ client, /** @type {'unread' | 'mentions'} */ count) =>
    chat ? (client.chat(chat)?.[count] ?? 0) : client.chats.reduce((sum, one) => sum + one[count], 0);
  const unread = useClientState(EVENTS.chats, (client) => total(client, 'unread'));
  const mentions = useClientState(EVENTS.chats, (client) => total(client, 'mentions'));
  return useMemo(() => ({ unread, mentions }), [unread, mentions]);
}

/**
 * Keeps the chat open while the component is mounted.
 * @param {string | null | undefined} chat @param {number} shown
 */
function useOpen(chat, shown) {
  const client = useClient();
  useEffect(() => recordReadCounts(client), [client]);
  useEffect(() => (chat ? openChat(client, chat, shown) : undefined), [client, chat, shown]);
}

/** Returns the messages in the outbox. */
function useSends() {
  const select = useMemo(sendsSelector, []);
  return useClientState(EVENTS.pending, (state) => (state === UNCONNECTED ? state.pending : select(state)));
}

/** @type {typeof import('./index.js').useMessages<any>} */
export function useMessages(where, { limit, around, maxMessages } = {}) {
  const client = useClient();
  const to = typeof where === 'object' ? where?.to : undefined;
  const chat = useClientState(EVENTS.chats, (state) =>
    to ? state.chats.find(({ peer }) => peer === to)?.id : /** @type {string | undefined} */ (where),
  );
  const conversation = useMemo(
    () => new Conversation(client, chat, limit, around, undefined, maxMessages),
    [client, chat, limit, around, maxMessages],
  );
  const state = useStore(conversation);
  const outbox = useSends();
  useOpen(chat, limit ?? PAGE);
  return useMemo(() => {
    const pending = pendingIn(client, outbox, { chat, to }, state);
    const { loadOlder, loadNewer, loadNewest, keepNewest } = conversation;
    return { ...state, chat: chat || undefined, pending, loadOlder, loadNewer, loadNewest, keepNewest };
  }, [client, chat, to, conversation, state, outbox]);
}

/** @type {typeof import('./index.js').useThread<any>} */
export function useThread(given, thread, { limit, around, maxMessages } = {}) {
  const client = useClient();
  const chat = thread ? given : undefined;
  const conversation = useMemo(
    () => new Conversation(client, chat, limit, around, thread ?? undefined, maxMessages),
    [client, chat, limit, around, thread, maxMessages],
  );
  const state = useStore(conversation);
  const outbox = useSends();
  const followed = useClientState(EVENTS.threads, ({ threads }) =>
    threads.find((item) => item.chat === chat && item.thread === (state.thread ?? thread)),
  );
  useOpen(chat, limit ?? PAGE);
  return useMemo(() => {
    const pending = pendingIn(client, outbox, { chat, thread }, state);
    const { loadOlder, loadNewer, loadNewest, keepNewest } = conversation;
    return { ...state, chat: chat || undefined, followed, pending, loadOlder, loadNewer, loadNewest, keepNewest };
  }, [client, chat, thread, conversation, state, outbox, followed]);
}

/** @type {typeof import('./index.js').useThreads} */
export function useThreads() {
  const threads = useClientState(EVENTS.threads, (client) => client.threads);
  const available = useClientState(EVENTS.threads, (client) => client.threadsAvailable);
  return useMemo(() => {
    const unread = threads.filter((item) => item.unread > 0).length;
    return { available, threads, unread, mentions: threads.reduce((sum, item) => sum + item.mentions, 0) };
  }, [available, threads]);
}

/** @type {typeof import('./index.js').useActiveThreads} */
export function useActiveThreads(chat, { limit } = {}) {
  const client = useClient();
  const active = useStore(useMemo(() => activeThreadsStore(client, chat, limit), [client, chat, limit]));
  const followed = useClientState(EVENTS.threads, ({ threads }) => threads);
  useEffect(() => (chat ? openChat(client, chat) : undefined), [client, chat]); // a channel sends posts only while open
  return useMemo(() => {
    const own = new Map(followed.filter((item) => item.chat === chat).map((item) => [item.thread, item]));
    return active.map((item) => activeItem(item.chat, item, own.get(item.thread)));
  }, [chat, active, followed]);
}

/** @type {typeof import('./index.js').useThreadRoot<any>} */
export function useThreadRoot(chat, thread) {
  const client = useClient();
  return useStore(useMemo(() => rootStore(client, chat, thread), [client, chat, thread]));
}

/** @type {typeof import('./index.js').useDraft} */
export const useDraft = (where, options) => useDraftOf(useClient(), where, options);

/** @type {typeof import('./index.js').useFile} */
export const useFile = (source) => useFileOf(useClient(), source);

/** @type {typeof import('./index.js').useReadCount} */
export function useReadCount(chat, seq) {
  useOpen(seq ? chat : undefined, 0);
  return useReadCountOf(useClient(), chat, seq);
}

/** @type {typeof import('./index.js').useTyping} */
export function useTyping(chat) {
  const client = useClient();
  const users = useStore(useMemo(() => typingStore(client, chat), [client, chat]));
  useOpen(chat, 0);
  const setTyping = useCallback((on = true) => void (chat && typeIn(client, chat, on)), [client, chat]);
  return { users, setTyping };
}

/** @type {typeof import('./index.js').usePresence} */
export function usePresence(users) {
  const client = useClient();
  // Compare the users by value, because callers usually pass a new array in every render.
  const key = JSON.stringify(users);
  return useStore(useMemo(() => presenceStore(client, JSON.parse(key)), [client, key]));
}

export { ParleyProvider, useClient } from './context.js';
export { useAvatar, useMembers, useName, useNames } from './people.js';
