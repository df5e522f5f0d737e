// The read requests that `make bench-growth` measures.
import { readFileSync } from 'node:fs';
import { peerOf, RARE_WORD, range } from './growth_data.mjs';

/**
 * @typedef {import('./growth_data.mjs').Fixture} Fixture
 * @typedef {object} Read
 * @property {string} name The request type, and after a comma the variant.
 * @property {string} type
 * @property {(f: Fixture) => object} fields
 * @property {boolean} [byKey] The backend sends it. Otherwise ann does, who is in every chat.
 * @property {boolean} [allPages] It is repeated until a page has no `next`.
 */

/** @type {(name: string, fields?: Read['fields'], ...options: Partial<Read>[]) => Read} */
const read = (name, fields = () => ({}), ...options) =>
  Object.assign({ name, type: name.split(',')[0], fields }, ...options);
const BY_KEY = { byKey: true };
const ALL_PAGES = { allPages: true };
/** @type {Read['fields']} */
const group = (f) => ({ chat: f.group });
/** @type {Read['fields']} */
const oldest = (f) => ({ chat: f.group, seq: f.first.seq });
const users = () => ({ users: range(20, peerOf) });

export const READS = [
  read('ping'),
  read('connect'),
  read('about'),
  read('history', group),
  read('history, around an old message', (f) => ({ chat: f.group, around: f.middle })),
  read('history, messages only', (f) => ({ chat: f.group, messages_only: true })),
  read('history, timeline', (f) => ({ chat: f.group, main: true })),
  read('history, of a thread', (f) => ({ chat: f.group, thread: f.first.seq })),
  read('history, of a channel', (f) => ({ chat: f.channel })),
  read('search, rare word in one chat', (f) => ({ chat: f.group, query: RARE_WORD }), ALL_PAGES),
  read('search, rare word in all chats', () => ({ query: RARE_WORD }), ALL_PAGES),
  read('who', oldest),
  read('download', (f) => ({ chat: f.group, ...f.first })),
  read('chats'),
  read('chats, unread', () => ({ unread: true })),
  read('chats, with a rare tag', () => ({ tag: 'work' }), ALL_PAGES),
  read('chats, archived', () => ({ archived: true }), ALL_PAGES),
  read('chats, channels', () => ({ kind: 'channel' }), ALL_PAGES),
  read('chat.get', group),
  read('unread'),
  read('threads'),
  read('chat.threads', group),
  read('members', group),
  read('heads', (f) => ({ chats: f.chats.slice(0, 20) })),
  read('chat.peek', (f) => ({ invite: f.invite })),
  read('chat.preview', (f) => ({ invite: f.invite })),
  read('chat.invites', group),
  read('chat.bans', (f) => ({ chat: f.group, limit: 10 })),
  read('card', () => ({ user: peerOf(0) })),
  read('cards', users),
  read('user.search, rare name', () => ({ prefix: 'quiet' }), ALL_PAGES),
  read('chat.browse', () => ({}), ALL_PAGES),
  read('blocks', () => ({ limit: 10 })),
  read('contacts', () => ({ limit: 10 })),
  read('devices'),
  read('pushes', oldest),
  read('keys.query', (f) => ({ chat: f.encrypted })),
  read('keys.restore', () => ({ sessions: ['session0'] })),
  read('user.list', undefined, BY_KEY),
  read('tenant.usage', undefined, BY_KEY, ALL_PAGES),
  read('chat.list', undefined, BY_KEY),
  read('chat.list, channels', () => ({ kind: 'channel' }), BY_KEY, ALL_PAGES),
  read('user.presence', users, BY_KEY),
  read('user.bans', () => ({ limit: 10 }), BY_KEY),
  read('reports', () => ({ limit: 10 }), BY_KEY),
  read('user.erased', () => ({ user: 'quiet' }), BY_KEY),
  read('tenant.get', undefined, BY_KEY),
  read('user.export, 20 messages', () => ({ user: 'quiet' }), BY_KEY, ALL_PAGES),
];

/**
 * Returns the read requests of the server's request table that `reads` lacks.
 * @param {Read[]} reads
 */
export function unmeasured(reads) {
  const table = readFileSync(new URL('../../edge/auth/request_types.h', import.meta.url), 'utf8');
  const rows = [...table.matchAll(/^ +X\(\w+, (\w+),[\s\\]+\w+,[\s\\]+\w+,[\s\\]+(\w+),/gm)];
  if (rows.length !== table.match(/^ +X\(/gm)?.length)
    throw new Error('a row of the request table has an unknown form');
  const types = rows.filter(([, , kind]) => kind === 'READ').map(([, member]) => member.replace('_', '.'));
  return types.filter((type) => !reads.some((one) => one.type === type));
}
