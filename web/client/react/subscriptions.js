// Typing indicators, presence, the roots of threads and a chat's active threads as external stores for React.
import { isNoAccess } from '../errors.js';
import { watchRoot } from '../threads/watch.js';
import { RepeatedLoad, Retry } from '../view/retry.js';
import { watchUsers } from '../watched_users.js';

/** @typedef {import('../index.js').Client} Client */
/**
 * `initial` is the value for a client that has never connected. The server renders it, and so does hydration, which
 * must produce the same HTML whatever the browser's client has received by then.
 * @template T
 * @typedef {{initial: T, snapshot: () => T, subscribe: (changed: () => void) => () => void}} Store
 */

/**
 * @param {Client} client
 * @param {string | null | undefined} chat
 * @returns {Store<string[]>}
 */
export function typingStore(client, chat) {
  /** @type {string[]} */
  let users = [];
  return {
    initial: users,
    snapshot: () => users,
    subscribe: (changed) =>
      client.on('typing', (now) => {
        if (now.chat !== chat) return;
        users = (now.users ?? []).filter((user) => user !== client.user);
        changed();
      }),
  };
}

/**
 * @param {Client} client
 * @param {string[]} users
 * @returns {Store<ReadonlyMap<string, import('../index.js').PersonNow>>}
 */
export function presenceStore(client, users) {
  const read = () => new Map([...client.presence].filter(([user]) => users.includes(user)));
  let people = read();
  return {
    initial: new Map(),
    snapshot: () => people,
    subscribe(changed) {
      const update = () => {
        people = read();
        changed();
      };
      const unwatch = watchUsers(client, users);
      const off = client.on('presence', (now) => now.some(({ user }) => users.includes(user)) && update());
      // Read the presence again, because an event may have arrived between the render and this subscription.
      update();
      return () => {
        off();
        unwatch();
      };
    },
  };
}

/**
 * @param {Client} client @param {string} chat @param {number} thread
 * @returns {Store<import('../index.js').Message | undefined>}
 */
export function rootStore(client, chat, thread) {
  /** @type {import('../index.js').Message | undefined} */
  let root;
  const loading = new RepeatedLoad(client);
  let isLoaded = false;
  return {
    initial: undefined,
    snapshot: () => root,
    subscribe(changed) {
      const set = (/** @type {typeof root} */ message) => {
        [root, isLoaded] = [message, true];
        loading.stop(); // its result may be older
        changed();
      };
      const load = () => {
        isLoaded = false;
        loading.start((isCurrent) => client.threadRoot(chat, thread).then((message) => isCurrent() && set(message)));
      };
      const removers = [
        client.on('changed', (message) => message.chat === chat && message.seq === thread && set(message)),
        client.on('connection', () => isLoaded || load()),
        client.on('gap', (gap) => gap.chat === chat && load()),
        client.on('reset', load),
        watchRoot(client, chat, thread),
        () => loading.stop(),
      ];
      load();
      return () => {
        for (const remove of removers) remove();
      };
    },
  };
}

/**
 * @param {Client} client @param {string | null | undefined} chat @param {number} [limit]
 * @returns {Store<import('../index.js').Thread[]>}
 */
export function activeThreadsStore(client, chat, limit) {
  /** @type {import('../index.js').Thread[]} */
  let threads = [];
  return {
    initial: threads,
    snapshot: () => threads,
    subscribe(changed) {
      if (!chat) return () => {};
      let isSubscribed = true;
      let isLoading = false;
      let isOutdated = false;
      const retry = new Retry(client);
      const set = (/** @type {typeof threads} */ list) => {
        threads = list;
        changed();
      };
      // One request runs at a time, so a burst of replies causes at most one more.
      const load = async () => {
        isOutdated = true;
        if (isLoading) return;
        isLoading = true;
        while (isOutdated && isSubscribed && client.connection.live) {
          isOutdated = false;
          try {
            const list = await client.activeThreads(chat, { limit });
            retry.cancel();
            if (isSubscribed) set(list);
          } catch (error) {
            if (!isSubscribed) return;
            if (isNoAccess(error)) set([]);
            retry.schedule(() => isLoading || load(), error);
          }
        }
        isLoading = false;
      };
      const removers = [
        client.on('message', (entry) => {
          if (entry.chat === chat && (entry.thread || /^(added|removed|left)$/.test(entry.kind ?? ''))) load();
        }),
        client.on('changed', (message) => {
          if (message.chat === chat && (message.deletedReplies || (message.thread && message.deleted))) load();
        }),
        client.on('gap', (gap) => {
          if (gap.chat !== chat) return;
          const { clearedSeq } = client.chat(chat) ?? {};
          if (clearedSeq) set(threads.filter(({ lastSeq }) => lastSeq > clearedSeq));
          load();
        }),
        client.on('connection', () => void load()),
        client.on('reset', () => set([])),
      ];
      load();
      return () => {
        isSubscribed = false;
        retry.cancel();
        for (const remove of removers) remove();
      };
    },
  };
}
