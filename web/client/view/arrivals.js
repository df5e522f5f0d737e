// Selects the messages that a screen reader announces: those that arrive while their list is shown. A streamed message is
// announced once, at its end.
import { isFromBlocked } from './blocked.js';
import { shownOf } from './shown.js';

/** @typedef {import('../index.js').Client & {clockSkewMs?: number}} Client */
/** @typedef {import('../index.js').Message} Message */

/** @param {Parameters<typeof shownOf>[0]} viewer @param {Message} message */
export function arrivalText(viewer, message) {
  const { author, text } = shownOf(viewer, message);
  return `${author}: ${text}`;
}

export class Arrivals {
  /** @type {Map<number, boolean>} The seq of each stream -> true while it is open. */
  #streams = new Map();
  #liveMs = Infinity; // the server's time since which both the list and the connection have been there
  #client;
  #chat;
  #removers;

  /**
   * @param {Client} client
   * @param {string} chat
   * @param {(message: Message) => void} announce Also gets the replies of all threads.
   */
  constructor(client, chat, announce) {
    this.#client = client;
    this.#chat = chat;
    this.#followConnection();
    /** @param {Message} message */
    const take = (message) => {
      if (message.stream) this.#streams.set(message.seq, message.stream === 'open');
      if (message.stream !== 'open' && this.#isNews(message)) announce(message);
    };
    // A channel that opens delivers the posts that the device has missed.
    const isMissed = (/** @type {Message} */ { tsMs }) => client.chat(chat)?.channel && tsMs < this.#liveMs;
    this.#removers = [
      client.on('connection', () => this.#followConnection()),
      client.on('message', (message) => void (message.chat === chat && !isMissed(message) && take(message))),
      client.on(
        'changed',
        (message) => void (message.chat === chat && this.#streams.get(message.seq) && take(message)),
      ),
    ];
  }

  #followConnection() {
    const { connection, clockSkewMs = 0 } = this.#client;
    this.#liveMs = connection.live ? Math.min(this.#liveMs, Date.now() + clockSkewMs) : Infinity;
  }

  /** @param {Message} message */
  #isNews(message) {
    const client = this.#client;
    const { kind, sender, deleted, hidden } = message;
    if (kind !== 'text' || sender === client.user || deleted || hidden) return false;
    return client.connection.live && !isFromBlocked({ client }, message);
  }

  /** Awaits the end of the streams that began before the list was shown. @param {Message[]} messages The loaded ones. */
  findStreams(messages) {
    for (const { chat, seq, stream } of messages)
      if (stream === 'open' && chat === this.#chat && !this.#streams.has(seq)) this.#streams.set(seq, true);
  }

  stop() {
    for (const remove of this.#removers) remove();
  }
}
