// Compile-time check that the implementation matches index.d.ts. types.test.mjs runs it.
import type { BaseClient } from '../../web/client/client.js';
import type { Client, Events, Message } from '../../web/client/index.js';

export const asDeclared = (client: BaseClient): Client => client;

// Typical use by an application.
export async function use(client: Client) {
  const off: () => void = client.on('message', (message: Message) => message.body?.length);
  client.on('chats', (chats: Events['chats']) => chats[0].unread);
  // @ts-expect-error there is no such event
  client.on('massage', () => {});
  // @ts-expect-error the body must be a string
  await client.send({ to: 'bob', body: 1 });
  const next: Message = await client.once('message');
  client.once('chats', (chats) => chats[0].unread + next.seq);
  // A page uses these fields to mark messages that are still being sent.
  const isLate = client.pending.some(({ error, sent }) => !error && !sent?.seq);
  off();
  return isLate;
}
