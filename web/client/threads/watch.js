// Keeps the root of a listed thread current. The server reports no changes of a channel's posts to a subscriber, unless
// the channel is open.
import { openChat } from '../open_chats.js';

const REFRESH_MS = 30000; // a list can name more channels than a connection can keep open

/**
 * Makes the client emit `changed` or `gap` when the root changes, until the returned function is called.
 * @param {import('../index.js').Client} client @param {string} chat @param {number} thread
 */
export function watchRoot(client, chat, thread) {
  /** @type {(() => void) | undefined} */
  let close;
  /** @type {ReturnType<typeof setInterval> | undefined} */
  let timer;
  const stop = () => {
    clearInterval(timer);
    close?.();
    close = undefined;
  };
  const update = () => {
    const { channel, role } = client.chat(chat) ?? {};
    if (!channel || role !== 'member') return stop();
    if (close) return;
    close = openChat(client, chat);
    // For an open channel, this sends no request.
    timer = setInterval(() => client.threadRoot(chat, thread).catch(() => {}), REFRESH_MS);
  };
  const off = client.on('chats', update);
  update();
  return () => {
    off();
    stop();
  };
}
