// A fake server with one channel, to which every user subscribes. It sends channel notices (inbox entries that announce
// a change), `heads` responses and live `posts` events.
import { Server } from './server.mjs';

export const CHANNEL = 'g:news';

export class ChannelServer extends Server {
  constructor(world) {
    super(world);
    this.channel = { members: [], entries: [], done: new Map(), count: 0 };
    this.chats.set(CHANNEL, this.channel);
    this.name = 'News';
    this.removed = new Set();
    this.loss = 0; // probability that a viewer misses a `posts` event
    this.requests = [];
    this.ids = 0;
  }

  // Adds an entry as the channel's owner and returns its seq.
  post(body, change = {}) {
    return this.store('owner', { type: 'send', chat: CHANNEL, client_msg_id: `o${this.ids++}`, body, ...change }).seq;
  }
  store(user, frame) {
    if (frame.chat === CHANNEL && frame.body === 'too early' && this.world.time < this.slowUntil)
      return {
        type: 'error',
        name: 'rate_limited',
        retry: 'same',
        chat_limit: 'slow_mode',
        after_ms: this.slowUntil - this.world.time,
      };
    const ack = super.store(user, frame);
    if (frame.chat === CHANNEL && !ack.dup) this.broadcast({ messages: [this.channel.entries.at(-1)] });
    return ack;
  }
  broadcast(fields = {}) {
    for (const wire of this.wires)
      if (wire.isViewer && this.world.random() >= this.loss) this.say(wire, { ...this.#head(), ...fields });
  }
  #head() {
    return { type: 'posts', chat: CHANNEL, last_seq: this.channel.entries.length };
  }

  notify(user, reason) {
    const { entries } = this.inbox(user);
    const notice = {
      reason,
      name: this.name,
      count: this.channel.count,
      role: this.removed.has(user) ? 'none' : 'member',
    };
    entries.push({ chat: CHANNEL, seq: 0, notice, inbox_seq: entries.length + 1, era: this.era });
    for (const wire of this.wires) if (wire.user === user) this.push(wire);
  }

  take(wire, frame) {
    this.requests.push(frame);
    if (frame.type !== 'focus') return super.take(wire, frame);
    wire.isViewer = !frame.off && !this.removed.has(wire.user);
    if (frame.off || frame.known === this.channel.entries.length) return;
    this.say(wire, wire.isViewer ? this.#head() : { type: 'posts', chat: CHANNEL, ended: true });
  }
  answer(user, frame) {
    if (frame.chat === CHANNEL && this.removed.has(user)) return { type: 'error', name: 'not_found' };
    if (frame.type === 'chat.peek' || frame.type === 'chat.join')
      return { type: 'chat', ...this.answer(user, { type: 'heads' }).chats[0] };
    if (frame.type !== 'heads') return super.answer(user, frame);
    if (this.removed.has(user)) return { type: 'chats' };
    const { entries, count } = this.channel;
    const last = entries.findLast(({ kind }) => kind === 'text');
    const unread = count - entries.filter(({ kind }) => kind === 'deleted').length;
    const summary = { chat: CHANNEL, kind: 'group', channel: true, name: this.name, role: 'member', unread };
    return { type: 'chats', chats: [{ ...summary, last: last && this.now(this.channel, last) }] };
  }
}
