// What an application shows of a client. It loads each chat once, and then relies on the events: in the stores behind the
// React hooks, and in a plain map of messages as in the README.
import { isMessage } from '../../../web/client/chats.js';
import { Conversation } from '../../../web/client/react/conversation.js';
import { rootStore } from '../../../web/client/react/subscriptions.js';

const LIMIT = 200;

export const bySeq = (messages) => Object.fromEntries(messages.map((message) => [message.seq, message]));

export class Screen {
  #client;
  #chats = new Map(); // chat ID -> the store of useMessages, and the map that the events maintain
  #threads = new Map(); // "chat root" -> the stores of useThread and useThreadRoot
  #removers = [];

  constructor(client) {
    this.#client = client;
    const put = (message) => this.#chats.get(message.chat)?.messages.set(message.seq, message);
    this.#removers.push(
      client.on('message', (message) => void put(message)),
      client.on('changed', put),
      client.on('gap', ({ chat }) => this.#load(chat)),
      client.on('chats', () => this.#mount()),
      client.on('threads', () => this.#mount()),
    );
    this.#mount();
  }

  #subscribed(store) {
    this.#removers.push(store.subscribe(() => {}));
    return store;
  }

  #mount() {
    const client = this.#client;
    for (const { id } of client.chats.filter(({ id }) => !this.#chats.has(id))) {
      this.#chats.set(id, { hook: this.#subscribed(new Conversation(client, id, LIMIT)) });
      this.#load(id);
    }
    for (const { chat, thread } of client.threads) {
      if (this.#threads.has(`${chat} ${thread}`)) continue;
      const panel = this.#subscribed(new Conversation(client, chat, LIMIT, undefined, thread));
      this.#threads.set(`${chat} ${thread}`, { panel, row: this.#subscribed(rootStore(client, chat, thread)) });
    }
  }

  async #load(id) {
    const chat = this.#chats.get(id);
    if (!chat) return;
    const messages = new Map();
    chat.messages = messages;
    const page = await this.#client.history(id, { limit: LIMIT, main: false }).catch(() => ({ messages: [] }));
    for (const message of page.messages) if (!messages.has(message.seq)) messages.set(message.seq, message);
  }

  // Opens the threads of each chat's newest messages, which fetches them from the server.
  async openThreads() {
    for (const [chat, { messages }] of this.#chats)
      for (const thread of [...messages.keys()].slice(-6)) await this.#client.history(chat, { thread }).catch(() => {});
  }

  // A former member receives no entries, and sees later changes only after loading the chat again.
  async reloadFormerChats() {
    for (const { id, role } of this.#client.chats)
      if (role === 'none') await this.#client.history(id, { limit: LIMIT, main: false });
  }

  get shown() {
    const shown = {};
    for (const { id } of this.#client.chats) {
      const { hook, messages } = this.#chats.get(id);
      shown[id] = {
        useMessages: bySeq(hook.snapshot().messages.filter(isMessage)),
        events: bySeq([...messages.values()].filter(isMessage)),
      };
    }
    for (const { chat, thread } of this.#client.threads) {
      const { panel, row } = this.#threads.get(`${chat} ${thread}`);
      const { root, messages } = panel.snapshot();
      shown[`${chat} ${thread}`] = { useThreadRoot: row.snapshot(), root, useThread: bySeq(messages) };
    }
    return shown;
  }

  // Returns what `shown` must be, from a new client, whose pages all come from the server.
  static async expected(fresh) {
    const shown = {};
    const read = async (chat, options) => (await fresh.history(chat, { limit: LIMIT, ...options })).messages;
    for (const { id } of fresh.chats)
      shown[id] = {
        useMessages: bySeq((await read(id)).filter(isMessage)),
        events: bySeq((await read(id, { main: false })).filter(isMessage)),
      };
    for (const { chat, thread } of fresh.threads) {
      const root = await fresh.threadRoot(chat, thread);
      const replies = (await read(chat, { thread })).filter(({ seq }) => seq !== thread);
      shown[`${chat} ${thread}`] = { useThreadRoot: root, root, useThread: bySeq(replies) };
    }
    return shown;
  }

  close() {
    for (const remove of this.#removers) remove();
  }
}

// Stalls the inbox of a plain client at its next message, as a slow listener does. Returns the function that ends this.
export function stallInbox(client) {
  let resume;
  const stalled = new Promise((done) => (resume = done));
  const off = client.on('message', () => stalled);
  return () => {
    off();
    resume();
  };
}
