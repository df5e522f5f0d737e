// Code that compiles with the types of the previous release, and must keep compiling. types.test.mjs checks it.
import type { Client, ErrorName, Message, NewMessage, Sent } from '../../web/client/index.js';
import type { Backend, ItemOf, ListType, Webhooks } from '../../web/client/server/index.js';
import type { ActionId, Feature, OptionalActionId, OptionalFeature } from '../../web/client/ui/index.js';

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

// A table with a row for each member of one of these unions must stay complete.
type OldFeature = 'emoji' | 'events' | 'files' | 'header' | 'info' | 'previews' | 'reactions' | 'receipts' | 'replies';
type OldMessageId = 'react' | 'reply' | 'copy' | 'edit' | 'pin' | 'forward' | 'thread' | 'readers' | 'reactors';
type OldChatId = 'search' | 'mark-unread' | 'pin-chat' | 'mute' | 'retention' | 'disappearing' | 'encrypt' | 'verify';
type OldMemberId = 'message-user' | 'contact' | 'role' | 'remove-member' | 'restrict' | 'block';
type OldOtherId = 'report' | 'delete' | 'archive' | 'info' | 'leave' | 'delete-chat';
export const features = (
  table: Record<OldFeature | 'search' | 'threads' | 'typing' | 'voice', boolean>,
): Record<Feature, boolean> => table;
export const labels = (
  table: Record<OldMessageId | OldChatId | OldMemberId | OldOtherId, string>,
): Record<ActionId, string> => table;

type OldErrorName =
  | 'offline'
  | 'closed'
  | 'cancelled'
  | 'outbox_full'
  | 'wrong_user'
  | 'no_token'
  | 'wrong_recovery_key'
  | 'evicted'
  | 'locked'
  | 'no_keys'
  | 'identity_changed'
  | 'malformed'
  | 'unknown_type'
  | 'too_big'
  | 'invalid'
  | 'text_too_long'
  | 'unauthorized'
  | 'token_expired'
  | 'not_found'
  | 'denied'
  | 'replaced'
  | 'no_such_user'
  | 'refused'
  | 'banned'
  | 'conflict'
  | 'too_many_members'
  | 'too_many_chats'
  | 'unsupported'
  | 'stale_keys'
  | 'encryption_required'
  | 'rate_limited'
  | 'busy'
  | 'unavailable'
  | 'disk_full';
export const errorTexts = (table: Record<OldErrorName, string>): Record<ErrorName, string> => table;

type OldOptionalFeature = 'clear-chat' | 'delete-group' | 'directory' | 'mark-read' | 'polls' | 'profiles';
export const optionalFeatures = (table: Record<OldOptionalFeature, boolean>): Record<OptionalFeature, boolean> => table;
export const optionalLabels = (table: Record<'clear-chat' | 'profile', string>): Record<OptionalActionId, string> =>
  table;
