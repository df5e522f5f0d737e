// Compile-time check that the implementation matches index.d.ts. types.test.mjs runs it.
import type { BaseClient } from '../../web/client/client.js';
import type { Client, Events, Message, NewMessage, Options } from '../../web/client/index.js';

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

export const tokenCallbacks = (getIdToken: (force?: boolean) => Promise<string>): Options['token'][] => [
  getIdToken,
  () => getIdToken(),
  (reason) => getIdToken(reason?.rejected),
];

export function sendNeedsRecipient<T extends NewMessage>(client: Client, draft: NewMessage, own: T, chat?: string) {
  // @ts-expect-error a message needs `chat` or `to`
  client.send({});
  // @ts-expect-error a message needs `chat` or `to`
  client.send({ body: 'hi' });
  // @ts-expect-error there is no such field
  client.send({ chat, text: 'hi' });
  client.send(draft);
  client.send(own);
  client.send({ chat, body: 'hi' });
  client.send({ ...(chat ? { chat } : { to: 'bob' }), body: 'hi' });
  client.send(client.pending[0].fields);
  client.send(JSON.parse('{}'));
  [draft].map(client.send.bind(client));
}

export function typedMetadata(client: Client<{ price: number }>): Client {
  client.on('message', ({ tsMs, metadata }) => new Date(tsMs + (metadata?.price ?? 0)));
  // @ts-expect-error the price is a number
  client.send({ to: 'bob', metadata: { price: '1' } });
  // @ts-expect-error there is no such key
  client.chats[0].last?.metadata?.prize;
  return client;
}
