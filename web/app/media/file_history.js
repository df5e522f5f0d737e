// Collects the messages with files of one chat by reading its history backwards. The server has no index of files, and
// could not tell a photo from a document in an encrypted chat. Does not use the DOM.
import { fullHistory } from '../timeline.js';

/** @typedef {import('../../client/index.js').Message} Message */

const PAGE = 200;
export const PAGES_MAX = 5; // per call of load()

export class FileHistory {
  /** @type {Message[]} Oldest first. */
  lines = [];
  first = 0; // the oldest seq that has been read; 0 before the first page
  atStart = false;
  isLoading = false;
  hasFailed = false;
  /** @type {Message[]} The changes since the last request, which its response may predate. */
  #changes = [];
  #client;

  /** @param {import('../../client/index.js').Client} client @param {string} chat */
  constructor(client, chat) {
    this.#client = client;
    this.chat = chat;
  }

  /** Applies a new or changed message. */
  update(/** @type {Message} */ message) {
    if (message.chat !== this.chat) return;
    if (this.isLoading) this.#changes.push(message);
    this.#merge([message]);
  }

  /** @param {() => boolean} isEnough */
  async load(isEnough) {
    if (this.isLoading) return;
    this.isLoading = true;
    this.hasFailed = false;
    for (let i = 0; i < PAGES_MAX && !this.atStart && !this.hasFailed && !isEnough(); i++)
      await this.#loadPage().catch(() => (this.hasFailed = true));
    this.isLoading = false;
  }

  async #loadPage() {
    this.#changes = [];
    const where = { ...(this.first && { before: this.first }), limit: PAGE, messagesOnly: true };
    const { messages, hasMore } = await fullHistory(this.#client, this.chat, where);
    this.first = messages[0]?.seq ?? this.first;
    this.atStart = !hasMore;
    this.hasFailed = hasMore && messages.length === 0; // offline, at the end of what the device has
    this.#merge([...messages, ...this.#changes]);
  }

  #merge(/** @type {Message[]} */ messages) {
    const latest = new Map([...this.lines, ...messages].map((message) => [message.seq, message]));
    this.lines = [...latest.values()]
      .filter(({ seq, kind, deleted, attachments }) => seq >= this.first && kind === 'text' && !deleted && attachments)
      .sort((a, b) => a.seq - b.seq);
  }
}
