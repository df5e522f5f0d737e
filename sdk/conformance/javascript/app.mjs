// Maps the driver protocol's calls and visible state to the public API of @parley/client.
import { decode, toWireNames } from '../../../web/client/codec.js';
import { Conversation, pendingIn } from '../../../web/client/react/conversation.js';
import { rootStore } from '../../../web/client/react/subscriptions.js';
import { callEncryption, recordEvents, withLibraryFields } from './encryption.mjs';

/** @typedef {import('../runner/match.mjs').Json} Json */

const CAPABILITIES = ['changes', 'files', 'pending', 'prefetch', 'around', 'direct', 'phone', 'search', 'encryption'];
const LIFECYCLE = ['push_actions', 'push_secret', 'suspension', 'pending_list', 'offline_threads'];
const THREADS = ['threads', 'thread_roots'];
const FILES = ['resume', 'file_cache', 'photos'];
const SERVER_FEATURES = [
  'search_filters',
  'active_threads',
  'unread_seq',
  'polls',
  'browse',
  'clear',
  'changed_fields',
];

/** @param {Json} file */
const toFile = ({ text, base64, thumbnail, ...file }) => ({
  ...file,
  bytes: base64 ? Buffer.from(base64, 'base64') : Buffer.from(text),
  thumbnail: thumbnail && toFile(thumbnail),
});

/** @param {Json} args */
const toSearchOptions = ({ query: _, sinceMs, untilMs, ...options }) => ({
  ...options,
  since: sinceMs,
  until: untilMs,
});

export class App {
  #client;
  #report;
  /** @type {Json[]} The chat list as a listener last saw it. */
  #chats = [];
  /** @type {Json[]} */
  #threads = [];
  /** @type {{chat: string, to?: string, thread?: number, conversation: Conversation, unsubscribe: () => void, typing: string[]} | undefined} */
  #open;
  #search = new AbortController();
  /** @type {Json[]} */
  #searchPages = [];
  /** @type {Json | undefined} */
  #watchedRoot;
  /** @type {(() => void) | undefined} */
  #unwatchRoot;
  #encryptionEvents;

  /** @param {any} client @param {(effect: Json) => void} report */
  constructor(client, report, inBackground = false) {
    this.#client = client;
    this.#report = (effect) => report(withLibraryFields(toWireNames(effect)));
    this.#encryptionEvents = recordEvents(client);
    client.on('typing', ({ chat, users }) => {
      if (chat === this.#open?.chat) this.#open.typing = users;
    });
    for (const event of ['chats', 'reset']) client.on(event, () => (this.#chats = client.chats));
    client.on('threads', (threads) => (this.#threads = threads));
    client.on('chats', () => {
      const { chat, to } = this.#open ?? {};
      if (!chat && client.directWith(to)) this.#show({ to });
    });
    if (!inBackground) client.setActivity('active');
    this.started = client.connect();
  }

  /** @param {Json} command */
  call({ id, method, args }) {
    this.#invoke(method, decode(JSON.stringify(args))[0]).then(
      (value) => this.#report({ is: 'result', id, value }),
      (error) => this.#report({ is: 'result', id, error: error.name }),
    );
  }

  get #changes() {
    return this.#client.pending.filter(({ type }) => !['send', 'read', 'thread.read'].includes(type));
  }

  view() {
    const { connection, pending, presence, threadsAvailable, threadUnread, encryption } = this.#client;
    const state = this.#open?.conversation.snapshot();
    const value = {
      capabilities: [...CAPABILITIES, ...LIFECYCLE, ...THREADS, ...FILES, ...SERVER_FEATURES],
      connection: connection.state,
      connectionError: connection.error?.name,
      loggedOut: connection.error?.loggedOut,
      live: connection.live,
      chats: this.#chats.map(({ id, pendingMessage, ...chat }) => ({
        chat: id,
        ...chat,
        pending: pendingMessage?.fields,
      })),
      threads: this.#threads,
      threadsAvailable,
      threadUnread,
      watchedRoot: this.#watchedRoot,
      ...state,
      openPending: state && pendingIn(this.#client, pending, this.#open ?? {}, state).map(({ fields }) => fields),
      changes: this.#changes.map(({ type, error }) => ({ type, error: error?.name })),
      pending: pending
        .filter(({ type }) => type === 'send')
        .map(({ id, fields, error, delay, atMs, files }) => ({
          clientMsgId: id,
          createdMs: atMs,
          files,
          body: fields.body,
          error: error?.name,
          delay: delay?.name,
        })),
      encryption: { state: encryption.state, recovery: encryption.recovery, error: encryption.error?.name },
      encryptionEvents: this.#encryptionEvents,
      searchPages: this.#searchPages,
      typing: this.#open?.typing,
      online: [...presence.values()].filter(({ state }) => state === 'online').map(({ user }) => user),
    };
    this.#report({ is: 'view', value });
  }

  /** @param {string} method @param {Json} args */
  async #invoke(method, args) {
    const client = this.#client;
    const { chat, seq, ...options } = args;
    const payload = args.payload && toWireNames(args.payload);
    const methods = {
      send: () => client.send({ ...args, files: args.files?.map(toFile) }),
      // In React Native, a push handler shares the app's client.
      push_reply: () =>
        payload ? client.reply(payload, args.body, { clientMsgId: args.clientMsgId }) : client.send(args),
      push_read: async () => ({ done: await client.markRead(payload, { receivedMs: args.receivedMs }) }),
      push_fetch: () => client.fetchPush(payload),
      resolve_push: () => client.resolvePush(payload),
      register_push: () => client.registerPush({ platform: 'apns', token: args.token }),
      logout: async () => ({ result: await client.logout() }),
      download: async () => ({ base64: (await client.fileDataUrl(chat, seq, args.ref)).split(',')[1] }),
      clear_file_cache: () => client.clearFileCache(),
      retry: () => client.retry(args.clientMsgId),
      edit_pending: () => client.editPending(args.clientMsgId, args.body),
      cancel_change: () => client.cancel(this.#changes[args.index ?? 0].id),
      retry_change: () => client.retry(this.#changes[args.index ?? 0].id),
      pin: () => client.pin(chat, seq, !args.off),
      pin_chat: () => client.pinChat(chat, !args.off),
      draft: () => client.saveDraft(chat, args.body ?? '', args.replyTo),
      cancel: () => client.cancel(args.clientMsgId),
      edit: () => client.edit(chat, seq, args.body),
      edit_metadata: () => client.editMetadata(chat, seq, args.metadata),
      delete: () => client.remove(chat, seq, options),
      react: () => client.react(chat, seq, args.reaction, !args.off),
      browse: () => client.browse(args),
      set_listed: () => client.setRules(chat, { listed: args.off ? 'off' : 'on' }),
      read: () => client.read(chat, seq),
      read_all: () => client.readAll(),
      reply_in_thread: () => client.replyInThread(args),
      follow_thread: () => client.followThread(chat, args.thread, !args.off),
      read_thread: () => client.readThread(chat, args.thread, seq),
      thread_root: async () => ({ root: await client.threadRoot(chat, args.thread) }),
      watch_root: () => this.#watchRoot(args),
      hold_roots: () => void args.chats.map((id) => rootStore(client, id, 1).subscribe(() => {})),
      active_threads: async () => ({ threads: await client.activeThreads(chat, options) }),
      mark_unread: () => client.markUnread(chat, !args.off, seq),
      save_settings: () => client.saveSettings(args),
      set_status: () => client.setStatus(args),
      set_audience: () => client.setAudience(args),
      set_card: () => client.setCard(args),
      clear_chat: () => client.clearChat(chat, seq),
      search_local: async () => ({ messages: await client.search(args.query, toSearchOptions(args)) }),
      encryption: () => callEncryption(client.encryption, args),
      flush: () => client.encryption.flushKeys(),
      create_chat: () => client.createDirect(args.members[0], { encrypted: args.encrypted }),
      encrypt_chat: () => client.encryptChat(chat),
      forward: () => client.send({ chat, to: args.to, forward: { chat: args.from, seq } }),
      report: () => client.report(chat, seq),
      reports: () => client.request('reports'),
      leave: () => client.leave(chat),
      delete_chat: () => client.deleteChat(chat, { forget: args.forget }),
      add_members: () => client.addMembers(chat, args.members),
      remove_members: () => client.removeMembers(chat, args.members),
      ban: () =>
        args.off ? client.unban(chat, args.user) : client.ban(chat, args.user, { deleteMessages: args.deleteMessages }),
      end_timer: () => client.setRules(chat, { disappearS: 0 }),
      stream: () => client.stream({ chat }, [args.text]),
      history: () => client.history(chat, options),
      search: () => this.#runSearch(args),
      cancel_search: () => this.#search.abort(),
      open: () => this.#show(args),
      load_older: () => this.#open?.conversation.loadOlder(),
      load_newer: () => this.#open?.conversation.loadNewer(),
      typing: () => client.typing(chat),
      watch: () => client.watch(args.users),
      foreground: () => client.setActivity('active'),
      background: () => client.setActivity('away'),
      connect: () => client.connect(),
      network_changed: () => client.networkChanged(),
      send_before_sync: () => {}, // this SDK always does
    };
    return await methods[method]();
  }

  /** @param {Json} args */
  async #runSearch(args) {
    this.#search = new AbortController();
    const options = { ...toSearchOptions(args), signal: this.#search.signal };
    for await (const page of this.#client.searchPages(args.query, options)) this.#searchPages.push(page);
  }

  /** @param {Json} args */
  #watchRoot({ chat, thread }) {
    this.#unwatchRoot?.();
    this.#unwatchRoot = undefined;
    if (!thread) return;
    const store = rootStore(this.#client, chat, thread);
    this.#unwatchRoot = store.subscribe(() => (this.#watchedRoot = store.snapshot()));
  }

  /** @param {Json} target */
  #show({ to, around, thread, chat = this.#client.directWith(to)?.id }) {
    this.#open?.unsubscribe();
    if (this.#open?.chat) this.#client.open(this.#open.chat, false);
    if (chat) this.#client.open(chat);
    const conversation = new Conversation(this.#client, chat, undefined, around, thread);
    this.#open = { chat, to, thread, conversation, unsubscribe: conversation.subscribe(() => {}), typing: [] };
  }
}
