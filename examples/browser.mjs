// A minimal browser chat. web/parley.js manages the connection, the cursor and unacknowledged messages.
import { Parley, randomId } from '../web/parley.js';

// `token` is a JWT from your backend. `show` is called with each line of text to display.
export function openChat(url, token, show) {
  sessionStorage.device ??= `tab-${randomId()}`; // each tab is a separate device
  const parley = new Parley({ url, token, device: sessionStorage.device });
  const line = ({ sender, sender_name, body, kind }) => show(`${sender_name ?? sender}: ${body ?? kind}`);

  // Fires on the first connection and whenever the server cannot resume from the cursor.
  // The chat list in this event replaces everything displayed so far.
  parley.addEventListener('resync', ({ detail }) => {
    for (const { last } of detail.chats ?? []) if (last) line(last);
  });
  parley.addEventListener('message', ({ detail }) => line(detail));
  parley.addEventListener('fatal', ({ detail }) => show(`The session has ended: ${detail}`));
  parley.connect();
  return parley; // to send a message: await parley.send({ to: 'bob', body: 'hello' })
}
