// Maps the driver protocol's calls and visible state to the public API of @parley/client.
import { decode, toWireNames } from '../../../web/client/codec.js';
import { Conversation } from '../../../web/client/react/conversation.js';

/** @typedef {import('../runner/match.mjs').Json} Json */

export class App {
  #client;
  #report;
  /** @type {{chat: string, conversation: Conversation, unsubscribe: () => void, typing: string[]} | undefined} */
  #open;

  /** @param {any} client @param {(effect: Json) => void} report */
  constructor(client, report) {
    this.#client = client;
    this.#report = (effect) => report(toWireNames(effect));
    client.on('typing', ({ chat, users }) => {
      if (chat === this.#open?.chat) this.#open.typing = users;
    });
    client.setActivity('active');
    this.started = client.connect();
  }

  /** @param {Json} command */
  call({ id, method, args }) {
    this.#invoke(method, decode(JSON.stringify(args))[0]).then(
      (value) => this.#report({ is: 'result', id, value }),
      (error) => this.#report({ is: 'result', id, error: error.name }),
    );
  }

  view() {
    const { connection, chats, pending, presence } = this.#client;
    const value = {
      connection: connection.state,
      chats: chats.map(({ id, ...chat }) => ({ chat: id, ...chat })),
      messages: this.#open?.conversation.snapshot().messages,
      pending: pending
        .filter(({ type }) => type === 'send')
        .map(({ id, fields, error }) => ({ clientMsgId: id, body: fields.body, error: error?.name })),
      typing: this.#open?.typing,
      online: [...presence.values()].filter(({ state }) => state === 'online').map(({ user }) => user),
    };
    this.#report({ is: 'view', value });
  }

  /** @param {string} method @param {Json} args */
  async #invoke(method, args) {
    const client = this.#client;
    const { chat, seq, ...options } = args;
    const methods = {
      send: () => client.send(args),
      cancel: () => client.cancel(args.clientMsgId),
      edit: () => client.edit(chat, seq, args.body),
      delete: () => client.remove(chat, seq, options),
      react: () => client.react(chat, seq, args.reaction, !args.off),
      read: () => client.read(chat, seq),
      history: () => client.history(chat, options),
      open: () => this.#show(chat),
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

  /** @param {string} chat */
  #show(chat) {
    if (this.#open) {
      this.#open.unsubscribe();
      this.#client.open(this.#open.chat, false);
      this.#open = undefined;
    }
    if (!chat) return;
    this.#client.open(chat);
    const conversation = new Conversation(this.#client, chat);
    this.#open = { chat, conversation, unsubscribe: conversation.subscribe(() => {}), typing: [] };
  }
}
