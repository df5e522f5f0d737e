// The rows of the authorization matrix: one for each request type in proto/client.proto, plus variants that need other
// permissions. The expectations come from docs/reference/ and docs/guides/. Do not derive them from the server's own
// permission table.
//
// A row is row(name, response, fields, ...properties). The first word of the name is the request type. `response` is
// the type of a successful response. fields(fixture) returns a request that succeeds for the owner of the chats.
// Rows run in the order of this table, so destructive ones come last. The properties describe the request:
//
//   key        an API key needs all of these permissions
//   readOnly   a read-only token may send it
//   keyOnly    only an API key may send it, never a user token
//   forAgents  a delegated token may send it, despite keyOnly
//   familyKey  only a family's key may send it
//   noAs       an API key sends it without `as`
//   public     it needs no credential over HTTP
//   via        'session': only on a WebSocket or in a poll; 'http': only as an HTTP request
//   get        it may be sent by GET
//   list       this variant differs only by a list, which a GET cannot carry
//   stores     a success changes the result of fixture.snapshot()
//   outsider   the error for a user who never was a member of the chat; absent if the request succeeds
//   removed    the error for a removed member; absent if the request succeeds
//   banned     the error for a banned member, if it differs from `removed`
//   muted, demoted  the error for an owner who was muted, or demoted to member; absent if the request succeeds
//   viewable   a viewer of a public channel may send it; otherwise the viewer counts as an outsider
//   quietOnSession  on a session, it succeeds without effect for a user who may not send it
//   reveals    the response to a member contains the text SECRET (fixture.mjs)
//   error      the error that an authorized caller receives
//   slow       it is public and hashes a password, so only some credentials send it
//   barrier    it and the later rows change what earlier rows need, so they must not overtake a retry of those rows
import { PASSWORD } from './fixture.mjs';

const row = (name, response, fields, ...properties) =>
  Object.assign({ name, type: name.split(' ')[0], response, fields, key: [] }, ...properties);

const READ = { key: ['read'], readOnly: true, get: true };
const SEND = { key: ['send'], stores: true };
const MANAGE = { key: ['manage'], stores: true };
const OWN_STATE = { key: ['manage'], readOnly: true, stores: true };
const OWN_KEYS = { key: ['manage'], readOnly: true };
const SESSION = { via: 'session', readOnly: true };
const PUBLIC = { public: true, readOnly: true, noAs: true };
const SIGN_IN = { ...PUBLIC, via: 'http', readOnly: false };
const ACCOUNT = { key: ['users'], via: 'http', stores: true };
const IMPORT = { key: ['import'], keyOnly: true, stores: true };
const backend = (permission) => ({ key: [permission], keyOnly: true, noAs: true });
const TENANT_CHANGE = { ...backend('admin'), key: ['manage', 'admin'] };

const MEMBERS = { outsider: 'not_found', removed: 'denied' };
const PAST_MEMBERS = { outsider: 'not_found' };
const AFTER_REMOVAL = { outsider: 'not_found', removed: 'not_found' };
const UNMUTED = { muted: 'denied' };
const STAFF = { demoted: 'denied' };
const VIEWERS = { viewable: true };
const BACKENDS = { keyOnly: true };
const UNBANNED = { banned: 'denied' };

const FORWARD = { key: ['read', 'send'], stores: true };
const OLD_MS = Date.UTC(2019, 0, 1);
const none = () => ({});
const at = (message, more) => (f) => ({ chat: f.chat, seq: f[message].seq, ...more });
const inChat = (more) => (f) => ({ chat: f.chat, ...more });
const ofThread = (more) => (f) => ({ chat: f.chat, thread: f.early.seq, ...more });
const file = (message) => (f) => ({ ...at(message)(f), ref: f[message].ref });
const wrongLink = (f) => ({ invite: `${f.chat}.${'0'.repeat(32)}` });
const forward = (message) => (f) => ({ to: f.peer, forward: at(message)(f) });

export const rows = [
  // The session
  row('hello', 'welcome', (f) => ({ device: 'second', token: f.token() }), SESSION, { error: 'hello_twice' }),
  row('ping', 'pong', none, { readOnly: true, get: true }),
  row('ack', 'done', () => ({ inbox_seq: 0 }), SESSION),
  row('state', 'done', () => ({ state: 'active' }), SESSION),
  row('focus', 'done', inChat(), SESSION),
  row('typing', 'done', inChat(), { key: ['send'], quietOnSession: true }, MEMBERS, UNMUTED),
  row('chat.event', 'done', inChat({ name: 'x' }), { key: ['send'] }, MEMBERS, UNMUTED),
  row('watch', 'presence', (f) => ({ users: [f.peer] }), SESSION),
  row('device.push', 'done', (f) => ({ platform: 'apns', token: f.pushToken }), SESSION, { stores: true }),

  // Read requests. When the user is a removed member, the message `early` was sent before the removal and `late` after
  // it.
  row('history', 'page', inChat(), READ, PAST_MEMBERS, VIEWERS, { reveals: true }),
  row('history after', 'page', (f) => ({ chat: f.chat, after: f.early.seq }), READ, PAST_MEMBERS, VIEWERS, {
    reveals: true,
  }),
  row('history around', 'page', (f) => ({ chat: f.chat, around: f.late.seq }), READ, PAST_MEMBERS, VIEWERS, {
    reveals: true,
  }),
  row('search', 'search', (f) => ({ chat: f.chat, query: 'x' }), READ, PAST_MEMBERS, VIEWERS),
  row('search in all chats', 'search', () => ({ query: 'x' }), READ),
  row('history of a thread', 'page', (f) => ({ chat: f.chat, thread: f.early.seq }), READ, PAST_MEMBERS, VIEWERS, {
    reveals: true,
  }),
  row('chats', 'chats', none, READ),
  row('chats with a filter', 'chats', () => ({ tag: 'work' }), READ),
  row('unread', 'unread', none, READ),
  row('threads', 'threads', none, READ),
  row('chat.threads', 'active.threads', inChat(), READ, PAST_MEMBERS, VIEWERS),
  row('heads', 'chats', (f) => ({ chats: [f.chat] }), READ, { get: false, reveals: true }),
  row('chat.get', 'chat', inChat(), READ, PAST_MEMBERS, VIEWERS, { reveals: true }),
  row('members', 'members', inChat(), READ, MEMBERS),
  row('who', 'who', at('own'), READ, MEMBERS),
  row('blocks', 'blocks', none, READ),
  row('contacts', 'contacts', none, READ),
  row('devices', 'devices', none, READ),
  row('pushes', 'pushes', none, READ),
  row('pushes for a late message', 'pushes', at('late'), READ),
  row('card', 'card', (f) => ({ user: f.peer }), READ),
  row('cards', 'cards', (f) => ({ users: [f.peer] }), READ, { get: false }), // a query string cannot hold a list
  row('user.search', 'users', () => ({ prefix: 'nobody' }), READ),
  row('chat.browse', 'chat.list', () => ({}), READ),
  row('download', 'link', file('early'), READ, PAST_MEMBERS, VIEWERS),
  row('download of a late file', 'link', file('late'), READ, AFTER_REMOVAL, VIEWERS),

  // Encryption keys. fixture.snapshot() does not include them.
  row('keys.set', 'keys.set', () => ({ previous: '1' }), OWN_KEYS, { error: 'conflict' }),
  ...[{ identity: 'i' }, { sealed: 's' }, { clear_backup: true }].map((change) =>
    row(`keys.set with ${Object.keys(change)}`, 'keys.set', () => ({ previous: '1', ...change }), OWN_KEYS, {
      readOnly: false,
      error: 'conflict',
    }),
  ),
  row('keys.query', 'keys.query', inChat(), READ, MEMBERS),
  row('keys.query of named users', 'keys.query', (f) => ({ chat: f.chat, users: [f.peer] }), READ, PAST_MEMBERS, {
    list: true,
  }),
  row('keys.query of own keys', 'keys.query', none, OWN_KEYS, { get: true }),
  row('keys.claim', 'keys.claim', inChat(), { key: ['send'] }, MEMBERS),
  row('keys.claim of own keys', 'keys.claim', none, OWN_KEYS),
  row('keys.send', 'keys.send', inChat(), { key: ['send'] }, MEMBERS),
  row('keys.send to own devices', 'keys.send', none, OWN_KEYS),
  row('keys.sync', 'keys.sync', () => ({ device: 'unknown' }), OWN_KEYS, { error: 'not_found' }),
  row('keys.backup', 'done', () => ({ keys: [{ session: 's', data: 'd' }] }), OWN_KEYS),
  row('keys.backup with remove', 'done', () => ({ remove: ['t'] }), { key: ['manage'] }),
  row('keys.restore', 'keys.restore', () => ({ sessions: ['s'] }), OWN_KEYS, { get: true }),

  // This has no effect for a member. It comes before the other writes, so that the chat's last entry is a secret.
  row('chat.join', 'chat', inChat(), MANAGE, AFTER_REMOVAL, UNBANNED, { stores: false, barrier: true }),

  // Messages
  row('send a system message', 'ack', inChat({ body: 'notice', system: true }), {
    ...backend('admin'),
    key: ['send', 'admin'],
  }),
  row('send', 'ack', inChat({ body: 'new' }), SEND, MEMBERS, UNMUTED),
  row('send to a user', 'ack', (f) => ({ to: f.peer, body: 'new' }), SEND),
  row(
    'send with reply_to',
    'ack',
    (f) => ({ chat: f.chat, body: 'new', reply_to: f.late.seq }),
    SEND,
    MEMBERS,
    UNMUTED,
  ),
  row('send with forward', 'ack', forward('early'), FORWARD, PAST_MEMBERS, VIEWERS),
  row('send with forward of a late message', 'ack', forward('late'), FORWARD, AFTER_REMOVAL, VIEWERS),
  row('send with ts_ms', 'ack', (f) => ({ chat: f.emptyChat, body: 'old', ts_ms: OLD_MS }), IMPORT, PAST_MEMBERS),
  row('upload', 'link', inChat({ content_type: 'image/png', size: 3 }), { key: ['send'] }, MEMBERS),
  row('message.edit', 'ack', at('own', { body: 'edited' }), SEND, MEMBERS, UNMUTED),
  row('send with keep_unread', 'ack', inChat({ body: 'new', keep_unread: true }), SEND, MEMBERS, UNMUTED, BACKENDS, {
    forAgents: true,
  }),
  row('send with a patch', 'ack', inChat({ body: 'new', metadata_patch: { a: 1 } }), SEND, MEMBERS, UNMUTED, BACKENDS),
  row('send a stream', 'ack', inChat({ stream: true }), SEND, MEMBERS, UNMUTED),
  row('stream.append', 'stream', at('stream', { index: 1, text: 'x' }), { key: ['send'] }, MEMBERS, UNMUTED),
  row('stream.finish', 'stream', at('stream'), { key: ['send'] }, MEMBERS),
  row('stream.stop', 'stream', at('stream'), { key: ['send'] }, MEMBERS),
  row('message.react', 'ack', at('early', { reaction: '👍' }), SEND, MEMBERS, UNMUTED),
  row(
    'message.react user',
    'ack',
    (f) => at('early', { reaction: 'y', off: true, user: f.peer })(f),
    { key: ['send'] },
    MEMBERS,
    STAFF,
    UNMUTED,
  ),
  row('message.pin', 'ack', at('early'), SEND, MEMBERS, STAFF, UNMUTED),
  // fixture.snapshot() does not include reports. Instead, the test ends by comparing the reports that the server
  // accepted with the reports that the operator sees.
  row('report', 'done', (f) => at('early', { reason: `${f.name}-early` })(f), OWN_STATE, PAST_MEMBERS, VIEWERS, {
    stores: false,
  }),
  row(
    'report of a late message',
    'done',
    (f) => at('late', { reason: `${f.name}-late` })(f),
    OWN_STATE,
    AFTER_REMOVAL,
    VIEWERS,
    { stores: false },
  ),

  // The user's own state
  row('read', 'done', at('early'), OWN_STATE, PAST_MEMBERS),
  // A removed member gets the same error for a message sent after the removal as for a message that does not exist. The
  // error therefore does not reveal the chat's last seq.
  row('read of a late message', 'done', at('late'), OWN_STATE, PAST_MEMBERS, { removed: 'invalid' }),
  row('read beyond the end', 'done', inChat({ seq: 1000 }), OWN_STATE, PAST_MEMBERS, { error: 'invalid' }),
  // fixture.snapshot() does not include followed threads. Reading and unfollowing succeed for anyone, and reveal nothing.
  row('thread.follow', 'done', ofThread(), OWN_STATE, MEMBERS, { stores: false }),
  row('thread.follow with off', 'done', ofThread({ off: true }), OWN_STATE, { stores: false }),
  row('thread.read', 'done', ofThread({ seq: 1000 }), OWN_STATE, { stores: false }),
  row('chat.mute', 'done', inChat({ until_ms: Date.UTC(2100, 0, 1) }), OWN_STATE, PAST_MEMBERS),
  row('chat.pin', 'done', inChat(), OWN_STATE, PAST_MEMBERS),
  row('chat.archive', 'done', inChat(), OWN_STATE, PAST_MEMBERS),
  row('chat.unread', 'done', inChat(), OWN_STATE, PAST_MEMBERS),
  row('chat.unread from a message', 'done', at('early'), OWN_STATE, PAST_MEMBERS),
  row('chat.unread from a late message', 'done', at('late'), OWN_STATE, AFTER_REMOVAL),
  row('chat.clear', 'done', inChat({ seq: 1 }), MANAGE, PAST_MEMBERS),
  row('chat.tag', 'done', inChat({ tags: ['work'] }), OWN_STATE, PAST_MEMBERS),
  row('draft', 'done', inChat({ body: 'draft' }), OWN_STATE, PAST_MEMBERS),
  row('read.all', 'done', none, OWN_STATE),
  row('settings', 'done', () => ({ hide_read: true }), OWN_STATE),
  row('block', 'done', (f) => ({ user: f.guest }), OWN_STATE),
  row('contact.add', 'done', (f) => ({ user: f.guest }), OWN_STATE),
  row('contact.remove', 'done', (f) => ({ user: f.member }), OWN_STATE),
  row('audience', 'done', () => ({ online: { to: 'nobody' } }), OWN_STATE),

  // The user's public profile
  row('profile', 'done', () => ({ name: 'Renamed' }), MANAGE),
  row('card.set', 'done', () => ({ locale: 'de' }), MANAGE),
  row('status', 'done', () => ({ show: 'busy' }), MANAGE),

  // Chats and their members
  row('chat.create', 'ack', (f) => ({ members: [f.peer] }), MANAGE),
  row('chat.answer', 'done', (f) => ({ chat: f.invitation, verdict: 'accept' }), MANAGE, PAST_MEMBERS),
  row('chat.update', 'ack', inChat({ name: 'Renamed' }), MANAGE, MEMBERS, STAFF, UNMUTED),
  row('chat.add', 'ack', (f) => ({ chat: f.chat, members: [f.guest] }), MANAGE, MEMBERS, STAFF, UNMUTED),
  row('chat.role', 'ack', (f) => ({ chat: f.chat, user: f.member, role: 'admin' }), MANAGE, MEMBERS, STAFF),
  row('chat.rules', 'ack', inChat({ pin: 'member' }), MANAGE, MEMBERS, STAFF),
  row('chat.rules with a timer', 'ack', inChat({ disappear_s: 86400 }), MANAGE, MEMBERS, STAFF),
  row('chat.invite', 'invite', inChat(), MANAGE, MEMBERS, STAFF, UNMUTED, { stores: false }), // links are not part of the snapshot
  row('chat.invites', 'invites', inChat(), READ, MEMBERS, STAFF),
  row('chat.uninvite', 'done', inChat({ invite_id: '0123456789abcdef' }), MANAGE, MEMBERS, STAFF, { stores: false }),
  row('chat.peek', 'chat', inChat(), READ, AFTER_REMOVAL, UNBANNED, VIEWERS, { get: false }),
  row('chat.join with a wrong link', 'chat', wrongLink, MANAGE, AFTER_REMOVAL, { stores: false }),
  row(
    'chat.import',
    'chat.import',
    (f) => ({ chat: f.emptyChat, messages: [{ as: f.user, client_msg_id: 'old', body: 'old', ts_ms: OLD_MS }] }),
    IMPORT,
    PAST_MEMBERS,
  ),

  // Channels
  row('chat.convert', 'ack', (f) => ({ chat: f.emptyChat, channel: true }), MANAGE, MEMBERS, STAFF),
  row('chat.notify', 'done', (f) => ({ chat: f.channel, notify: 'mentions' }), OWN_STATE, AFTER_REMOVAL, {
    stores: false,
  }),
  row('history of a channel', 'page', (f) => ({ chat: f.channel }), READ, AFTER_REMOVAL),

  // Removals and deletions
  row('chat.ban', 'ack', (f) => ({ chat: f.chat, user: f.guest }), MANAGE, MEMBERS, STAFF, { barrier: true }),
  row(
    'chat.ban with off for oneself',
    'ack',
    (f) => ({ chat: f.chat, user: f.user, off: true }),
    MANAGE,
    MEMBERS,
    STAFF,
    UNMUTED,
    { stores: false },
  ),
  row('chat.bans', 'bans', inChat(), READ, MEMBERS, STAFF),
  row('chat.remove', 'ack', (f) => ({ chat: f.chat, members: [f.member] }), MANAGE, MEMBERS, STAFF),
  row('message.delete with for_me', 'ack', at('early', { for_me: true }), SEND, PAST_MEMBERS),
  row('message.delete with for_me of a late message', 'ack', at('late', { for_me: true }), SEND, AFTER_REMOVAL),
  row('message.delete with for_me beyond the end', 'ack', inChat({ seq: 1000, for_me: true }), SEND, {
    error: 'not_found',
  }),
  row('message.delete', 'ack', at('own'), SEND, MEMBERS),
  row('chat.leave', 'ack', (f) => ({ chat: f.invitation }), MANAGE, MEMBERS),
  row('chat.delete', 'ack', (f) => ({ chat: f.emptyChat, forget: true }), MANAGE, MEMBERS, STAFF),
  row('chat.delete with erase', 'ack', inChat({ erase: true }), MANAGE, MEMBERS, STAFF, BACKENDS, {
    key: ['manage', 'erase'],
    barrier: true,
  }),
  row('refresh', 'done', (_f, sessionToken) => ({ token: sessionToken }), SESSION),

  // Requests without a credential
  row('about', 'about', none, PUBLIC, { get: true }),
  row('connect', 'connect', none, PUBLIC, { get: true }),
  row('chat.preview', 'chat', wrongLink, PUBLIC, { via: 'http', error: 'not_found' }),
  row('push.remove', 'done', (f) => ({ user: f.name, device: 'phone', secret: 's'.repeat(32) }), PUBLIC, {
    via: 'http',
  }),
  row('account.code', 'account', (f) => ({ code: f.server.code, client_msg_id: 'repeated' }), SIGN_IN),
  row('account.create', 'account', (f) => ({ user: `${f.name}-new`, password: PASSWORD }), SIGN_IN, { slow: true }),
  row('account.login', 'account', (f) => ({ user: `${f.name}-new`, password: PASSWORD }), SIGN_IN, { slow: true }),

  // User administration by the backend
  row('user.list', 'users', () => ({ limit: 1 }), backend('admin'), { get: true }),
  row('chat.list', 'chat.list', () => ({ limit: 1, kind: 'direct' }), backend('admin'), { get: true }),
  row('tenant.usage', 'tenant.usage', () => ({}), backend('admin'), { get: true }),
  row('user.presence', 'presence', (f) => ({ users: [f.peer] }), backend('admin')),
  row('user.set', 'done', (f) => ({ user: f.peer, name: 'Renamed' }), backend('users'), { stores: true }),
  row('user.export', 'user.export', (f) => ({ user: f.peer }), backend('export'), { get: true }),
  row('user.erased', 'user.erased', (f) => ({ user: f.guest }), backend('erase'), { get: true }),
  row('user.revoke', 'done', (f) => ({ user: f.peer }), backend('users'), { stores: true }),
  row('user.ban', 'done', (f) => ({ user: f.guest, off: true }), backend('users')),
  row(
    'user.ban delete_messages',
    'done',
    (f) => ({ user: f.guest, off: true, delete_messages: true, delete_until_ms: 1 }),
    backend('users'),
    { key: ['send', 'users', 'admin'] },
  ),
  row('user.bans', 'user.bans', none, backend('users'), { get: true }),
  row('reports', 'reports', none, backend('admin'), { key: ['read', 'admin'], get: true }),
  row('report.resolve', 'done', inChat({ seq: 1000 }), backend('admin'), {
    key: ['manage', 'admin'],
    error: 'not_found',
  }),
  row('report.resolve for a sender', 'done', (f) => ({ user: f.guest }), backend('admin'), {
    key: ['manage', 'admin'],
  }),
  row('tenant.get', 'tenant.state', none, backend('admin'), { get: true }),
  row('tenant.plan', 'tenant.state', () => ({ off: true }), TENANT_CHANGE, { familyKey: true }),
  // All columns share the tenant, so these rows must not suspend it.
  row('tenant.suspend', 'tenant.state', () => ({ off: true }), TENANT_CHANGE, { familyKey: true }),
  row('tenant.suspend for an erasure', 'tenant.state', () => ({ erasing: true, off: true }), TENANT_CHANGE),
  row('user.erase', 'user.erased', (f) => ({ user: f.guest }), backend('erase'), { stores: true }),

  row('device.logout', 'done', () => ({ device: 'tablet' }), { key: ['users'], stores: true }),

  // Account requests. A caller with an API key does not need the user's password.
  row('account.logout', 'done', () => ({ device: 'phone' }), ACCOUNT),
  row('account.password', 'done', (f) => ({ password: f.password, new_password: PASSWORD }), ACCOUNT),
  row('account.delete', 'done', (f) => ({ password: f.password }), ACCOUNT),
];

// The rows, split before each barrier.
export const phases = [[]];
for (const row of rows) {
  if (row.barrier) phases.push([]);
  phases.at(-1).push(row);
}
