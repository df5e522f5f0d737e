// Code that compiles with the types of release 0.1.0, and must keep compiling. types.test.mjs checks it.
import type { Client, Message, NewMessage, Sent } from '../../web/client/index.js';
import type { Backend, ItemOf, ListType, Webhooks } from '../../web/client/server/index.js';

export function sendUntyped(client: Client, parsed: unknown, form: Record<string, string>) {
  client.send(parsed as object);
  client.send(parsed as Record<string, unknown>);
  client.send({ ...form });
  if (typeof parsed === 'object' && parsed) client.send(parsed);
}
export const bodyOf = (message: Parameters<Client['send']>[0]) => message.body;
export const asFunction = (client: Client): ((message: NewMessage) => Promise<Sent>) => client.send;
export const fake = (sent: Sent): Pick<Client, 'send'> => ({ send: async ({ chat = '' }) => ({ ...sent, chat }) });
export const wrapped = (send: (message: NewMessage) => Promise<Sent>): Pick<Client, 'send'> => ({ send });

// Results must not have a stricter type than the exported name.
export async function follow(client: Client) {
  const { messages } = await client.history('c');
  client.on('message', (message: Message) => messages.push(message));
}

export async function prices(client: InstanceType<typeof Client>, backend: InstanceType<typeof Backend>) {
  return [client.chats[0].metadata?.price, (await backend.call('chat.get', { chat: 'c' })).metadata?.price];
}

export const copy = <T extends ListType>(item: ItemOf<T>) => ({ ...item });
export const payload: Webhooks['events'] = { hook: 'h', tenant: 't', chat: 'c', kind: 'group', events: [] };
