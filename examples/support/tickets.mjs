// A ticket is a group with one visitor and at most one agent. Its state is in the chat's metadata, which the visitor can
// read. A second group, of all agents, holds its notes.
import { EventEmitter } from 'node:events';

/** @typedef {{status?: 'waiting' | 'open' | 'closed', agent?: string | null, closedAt?: number}} State */
/**
 * A row of the queue. `seq`, `preview` and `tsMs` describe the visitor's last message, and `version`
 * changes with every webhook. A restore reuses `seq` values in a new `era`.
 * @typedef {State & {chat: string, notes: string, name?: string, seq: number, preview?: string, tsMs?: number,
 *   version?: number, era?: string}} Ticket
 */

const TRANSCRIPT_MAX = 100;

export const AGENTS = new Map([
  ['amy', 'Amy'],
  ['ben', 'Ben'],
]);
export const visitorName = (/** @type {string} */ visitor) => `Visitor ${visitor.slice(-4).toUpperCase()}`;
const ticketOf = (/** @type {string} */ visitor) => `ticket-${visitor}`;
const notesOf = (/** @type {string} */ chat) => `notes-${chat}`;

/** Emits `change` when the queue has changed. */
export class Tickets extends EventEmitter {
  /** @type {Map<string, Ticket>} By chat ID, for the webhook's one tenant. A real desk keeps this in its database. */
  queue = new Map();
  #parley;

  /** @param {import('@parley/client/server').Backend} parley */
  constructor(parley) {
    super();
    this.setMaxListeners(0); // one for each agent's page
    this.#parley = parley;
  }

  /** Returns the visitor's chat, or '' if there is none. @param {string} visitor */
  find(visitor) {
    return this.queue.get(ticketOf(visitor))?.chat ?? '';
  }

  /** The IDs derive from the visitor, so a second call creates no chat. @param {string} visitor */
  async create(visitor) {
    const chat = ticketOf(visitor);
    const name = visitorName(visitor);
    // The agents can change between calls, and `chat.create` gives `conflict` for a new member of an existing chat.
    await this.#parley.call('chat.create', { chat: notesOf(chat), name });
    await this.#parley.call('chat.add', { chat: notesOf(chat), members: [...AGENTS.keys()] });
    await this.#parley.call('chat.create', {
      chat,
      name,
      members: [visitor],
      metadata: { status: 'waiting' },
      locks: { chatMetadata: true, editing: true, deleting: true, leaving: true },
    });
    if (!this.queue.has(chat)) this.queue.set(chat, { chat, notes: notesOf(chat), name, seq: 0 });
    return chat;
  }

  /**
   * Returns the newest messages, for an agent who is not a member. The visitor gets no read receipt.
   * @param {string} chat
   */
  async transcript(chat) {
    const { messages = [], hasMore } = await this.#parley.call('history', { chat, limit: TRANSCRIPT_MAX });
    const lines = messages
      .filter(({ kind, deleted }) => kind === 'text' && !deleted)
      .map(({ seq, sender, system, body = '', tsMs, attachments = [] }) => ({
        seq,
        author: system ? '' : (AGENTS.get(sender) ?? visitorName(sender)),
        body,
        tsMs,
        photos: attachments.filter(({ preview }) => !preview).map(({ ref, name }) => ({ ref, name })),
      }));
    return { lines, hasMore };
  }

  /** Returns a signed URL, which is relative if parley stores the file. @param {string} chat @param {number} seq @param {string} ref */
  async photoUrl(chat, seq, ref) {
    return (await this.#parley.call('download', { chat, seq, ref })).url;
  }

  /** If two agents claim a ticket at once, one gets `conflict`. @param {string} chat @param {string} agent */
  async claim(chat, agent) {
    await this.#change(chat, { status: 'waiting' }, { status: 'open', agent });
    await this.#parley.call('chat.add', { chat, members: [agent] });
    await this.#announce(chat, `${AGENTS.get(agent)} joined the conversation.`);
  }

  /** @param {string} chat @param {string} agent @param {string} to */
  async handOver(chat, agent, to) {
    await this.#change(chat, { status: 'open', agent }, { agent: to });
    await this.#parley.call('chat.add', { chat, members: [to] });
    await this.#parley.call('chat.remove', { chat, members: [agent] });
    await this.#announce(chat, `${AGENTS.get(to)} took over from ${AGENTS.get(agent)}.`);
  }

  /** @param {string} chat @param {string} agent */
  async close(chat, agent) {
    await this.#change(chat, { status: 'open', agent }, { status: 'closed', closedAt: this.queue.get(chat)?.seq });
    await this.#announce(chat, `${AGENTS.get(agent)} closed the conversation. A new message reopens it.`);
  }

  /**
   * Updates the queue. Each webhook has the chat's current metadata, and can arrive twice.
   * @param {ReturnType<typeof import('@parley/client/server').verifyWebhook<State>>} payload
   */
  async receive(payload) {
    if (!('events' in payload)) return; // a moderation request
    const { chat, era, metadata, events } = payload;
    const ticket = this.queue.get(chat);
    if (!ticket) return;
    if (era !== ticket.era) Object.assign(ticket, { era, seq: 0 });
    Object.assign(ticket, { agent: null }, metadata, { version: (ticket.version ?? 0) + 1 });
    for (const event of events) {
      const isQuestion = event.type === 'message' && event.kind === 'text' && ticketOf(event.sender) === chat;
      if (isQuestion && event.seq > ticket.seq)
        Object.assign(ticket, { seq: event.seq, tsMs: event.tsMs, preview: event.body?.slice(0, 300) || 'Photo' });
    }
    this.emit('change');
    const { status, agent, seq, closedAt = 0 } = ticket;
    if (status !== 'closed' || !agent || seq <= closedAt) return;
    await this.#parley.call('chat.remove', { chat, members: [agent], clientMsgId: `release-${closedAt}` });
    await this.#change(chat, { status: 'closed' }, { status: 'waiting', agent: null }, `reopen-${closedAt}`);
  }

  /** @param {string} chat @param {State} ifMetadata @param {State} metadataPatch @param {string} [clientMsgId] */
  #change(chat, ifMetadata, metadataPatch, clientMsgId) {
    return this.#parley.call('chat.update', { chat, ifMetadata, metadataPatch, clientMsgId });
  }

  /** A silent message causes no badge and no push notification. @param {string} chat @param {string} body */
  #announce(chat, body) {
    return this.#parley.call('send', { chat, body, system: true, silent: true });
  }
}
