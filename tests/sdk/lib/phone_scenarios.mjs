// Scenarios for what the Dart, Kotlin and Swift SDKs promise beyond the conformance suite.
const SETUP = [
  { server: { chats: [{ chat: 'g:team', kind: 'group', role: 'member', inbox_seq: 10 }], entries: [{ seq: 2 }] } },
  { start: {} },
  { login: {} },
];

const QUICK_FAILURES = Array(6)
  .fill([{ close: 1006 }, { opens: [0, 6400] }])
  .flat();
const LONG_BACKOFF = [{ call: 'background' }, ...QUICK_FAILURES, { close: 1006 }];

export const PHONE_SCENARIOS = Object.entries({
  // The JavaScript SDK sends before it has caught up, because a message listener may wait for a send. Its option
  // `encryption({ required: true })` prevents plaintext instead.
  'no plaintext is sent to a chat that was encrypted while the device was offline': [
    { close: 1006 },
    { call: 'send', chat: 'g:team', body: 'secret' },
    { hello: {} },
    { welcome: {} },
    { deliver: [{ seq: 3, count: 1, kind: 'rules', chat_encrypted: true }] },
    { receive: [{ type: 'live', era: '$era', inbox_seq: 11 }] },
    { not_sent: { body: 'secret' } },
    { result: { error: 'encryption_required' } },
  ],
  'after a restart, only a message that never left the device can be cancelled': [
    { close: 1006 },
    { call: 'send', chat: 'g:team', body: 'one', client_msg_id: 'm1' },
    { call: 'send', chat: 'g:team', body: 'two', client_msg_id: 'm2' },
    { login: {} },
    { sent: { body: 'one' } },
    { start: { at_sent: true } },
    { call: 'cancel', client_msg_id: 'm1' },
    { call: 'cancel', client_msg_id: 'm2' },
    { view: { pending: [{ body: 'one' }] } },
  ],
  'a message that waits for slow mode can be cancelled': [
    { call: 'send', chat: 'g:team', body: 'one', client_msg_id: 'm1' },
    { sent: { body: 'one' } },
    { reply: { type: 'error', name: 'rate_limited', retry: 'same', after_ms: 5000, chat_limit: 'slow_mode' } },
    { call: 'cancel', client_msg_id: 'm1' },
    { view: { pending: [] } },
    { not_sent: { body: 'one' }, within_ms: 10000 },
  ],
  'the foreground revives a session only if it was replaced': [
    { close: 4001 },
    { call: 'background' },
    { opens: [1000] },
    { call: 'foreground' },
    { login: {} },
    { close: 4000 },
    { call: 'foreground' },
    { opens: [1000] },
  ],
  'an app that starts in the background is not active': [
    { set: { in_background: true } },
    { start: {} },
    { login: { state: 'inactive' } },
    { not_sent: { state: 'active' } },
    { call: 'foreground' },
    { sent: { type: 'state', state: 'active' } },
  ],
  // With the shortest jitter, 11 attempts take 225 s, and the rest of the hour has 15.
  'an hour in the background has at most 30 connection attempts': [
    { set: { random: 0 } },
    { start: {} },
    { login: {} },
    ...LONG_BACKOFF,
    ...[15000, 30000, 60000, 120000, 225000, 225000].flatMap((ms) => [{ opens: [ms, ms] }, { close: 1006 }]),
    { call: 'foreground' },
    { opens: [0, 5] },
    ...QUICK_FAILURES,
  ],
  'a message does not wait for the backoff of the background': [
    ...LONG_BACKOFF,
    { call: 'send', chat: 'g:team', body: 'one' },
    { opens: [0, 10000] },
  ],
  'an empty message ID is replaced': [
    { call: 'send', chat: 'g:team', body: 'one', client_msg_id: '' },
    { call: 'send', chat: 'g:team', body: 'two', client_msg_id: '' },
    { view: { pending: [{ body: 'one' }, { body: 'two' }] } },
  ],
}).map(([name, steps]) => ({ name, steps: [...SETUP, ...steps] }));
