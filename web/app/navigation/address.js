// The URLs of chats (#c=CHAT) and messages (#c=CHAT&m=SEQ). The IDs are in the URL fragment, so that any static server
// can serve the app and no chat ID reaches the server's logs. The key is `c` rather than `chat` because notification
// links already use `#chat=`, which holds a hash of the chat ID.

/** @typedef {{chat: string, seq: number}} Address `seq` is 0 in the address of a chat. */

/** Returns the URL fragment of a chat or message, or '' without a chat. */
export function fragmentOf(chat = '', seq = 0) {
  if (!chat) return '';
  return `#c=${encodeURIComponent(chat).replaceAll('%3A', ':')}${seq ? `&m=${seq}` : ''}`;
}

/**
 * @param {string} fragment
 * @returns {Address | undefined}
 */
export function parseFragment(fragment) {
  const fields = new URLSearchParams(fragment.slice(1));
  const [chat, seq] = [fields.get('c'), Number(fields.get('m'))];
  return chat ? { chat, seq: Number.isSafeInteger(seq) && seq > 0 ? seq : 0 } : undefined;
}

/** Returns the full URL of a chat or message, or of the app. */
export const urlOf = (chat = '', seq = 0) =>
  `${location.origin}${location.pathname}${location.search}${fragmentOf(chat, seq)}`;
