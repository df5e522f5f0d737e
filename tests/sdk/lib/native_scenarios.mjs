// Scenarios for calls and rules that only the drivers of the Dart, Kotlin and Swift SDKs have, and for
// JavaScript's counterparts.
const SETUP = [
  { needs: ['encryption', 'changes', 'files', 'resume'] },
  { set: { canary: 'secret' } },
  { server: { chats: [{ chat: 'g:team', kind: 'group', role: 'owner', inbox_seq: 10 }], texts: 2 } },
  { start: {} },
  { login: {} },
  { close: 1006 },
];

const CONVERT = { call: 'encrypt_chat', chat: 'g:team' };
const SEND = { call: 'send', chat: 'g:team', body: 'secret' };
const UPLOAD = { call: 'upload', chat: 'g:team', text: 'secret' };
const ASKED = [{ login: {} }, { sent: { type: 'chat.rules' } }, { not_sent: { type: 'upload' } }];
const ACCEPTED = { reply: { type: 'ack', seq: 3 } };
const DENIED = { reply: { type: 'error', code: 203, name: 'denied' } };
const REFUSED = { result: { error: 'encryption_required' } };
const ENCRYPTS_FILE = [{ library_got: { call: 'encrypt_file' } }, { sent: { type: 'upload' } }];

/** Plays the steps in a client whose first token is then refused, and logs in to the right tenant. */
const beforeRefusal = (...steps) => [
  { set: { token_issuer: 'https://other.test' } },
  { start: {} },
  ...steps,
  { hello: {} },
  { welcome: { tenant: 'org-2' } },
  { set: { token_issuer: '' } },
  { start: {} },
  { login: {} },
];

const SCENARIOS = {
  'an upload waits for the conversion, and is then encrypted': [CONVERT, UPLOAD, ...ASKED, ACCEPTED, ...ENCRYPTS_FILE],
  'an upload that has not started waits for a later conversion': [
    UPLOAD,
    CONVERT,
    ...ASKED,
    ACCEPTED,
    ...ENCRYPTS_FILE,
  ],
  'an upload fails with the conversion': [CONVERT, UPLOAD, ...ASKED, { no_result: true }, DENIED, REFUSED],
  'an upload behind a conversion times out': [CONVERT, UPLOAD, { tick: 30000 }, { result: { error: 'offline' } }],
  'a conversion that bypasses the outbox holds a message': [
    { ...CONVERT, unstored: true },
    SEND,
    ...ASKED,
    ACCEPTED,
    { sent: { type: 'send', content_type: 'application/vnd.parley.encrypted' } },
  ],
  'a conversion that bypasses the outbox does not hold earlier messages': [
    { ...SEND, body: 'one' },
    { ...SEND, body: 'two' },
    { ...CONVERT, unstored: true },
    ...ASKED,
    DENIED,
    { sent: { body: 'one' } },
    ACCEPTED,
    { sent: { body: 'two' } },
  ],
  'a draft that precedes a refused first token does not replace the stored one': [
    { call: 'draft', chat: 'g:team', body: 'own' },
    ...beforeRefusal({ call: 'draft', chat: 'g:team', body: 'secret' }),
    { sent: { type: 'draft', body: 'own' } },
  ],
  'a read mark that precedes a refused first token is dropped': [
    ...beforeRefusal({ call: 'read', chat: 'g:team', seq: 2 }),
    { not_sent: { type: 'read' }, within_ms: 2000 },
  ],
  "a notification's read mark survives a refused first token": [
    { needs: ['push_actions'] },
    ...beforeRefusal({ call: 'push_read', payload: { chat_id: 'g:team', seq: '2' } }, { tick: 1500 }),
    { sent: { type: 'read', seq: 2 }, within_ms: 2000 },
  ],
  'a message that failed with its conversion stays secret if it is sent again under its ID': [
    CONVERT,
    { ...SEND, client_msg_id: 'm1' },
    ...ASKED,
    DENIED,
    REFUSED,
    { ...SEND, client_msg_id: 'm1' },
    REFUSED,
  ],
  'a message to a user fails with a conversion that bypasses the outbox and may be for its chat': [
    { ...CONVERT, chat: 'd:cat', unstored: true },
    { call: 'send', to: 'cat', body: 'secret' },
    { tick: 30000 },
    { view: { pending: [{ error: 'encryption_required' }] } },
  ],
  'a client without the option encryption sends no plaintext behind its conversion': [
    { set: { encryption: false } },
    { start: {} },
    CONVERT,
    { call: 'draft', chat: 'g:team', body: 'secret' },
    UPLOAD,
    SEND,
    ...ASKED,
    DENIED,
    REFUSED,
  ],
  'a message to a user fails with a cancelled conversion that may be for its chat': [
    { ...CONVERT, chat: 'd:cat' },
    { call: 'send', to: 'cat', body: 'secret' },
    { call: 'cancel_change', index: 0 },
    { login: {} },
    { view: { pending: [{ error: 'encryption_required' }] } },
  ],
  "a storage without a tenant expects that of the push handlers' directory": [
    { set: { token_tenant: 'org-2' } },
    { start: { without_tenant: true } },
    { view: { connection_error: 'wrong_user' } },
  ],
  'the app can read the policies': [
    { hello: {} },
    { welcome: { policies: { encrypt_chats: 'backend' } } },
    { view: { policies: { encrypt_chats: 'backend' } } },
  ],
};

const OTHER_OPTION = [{ needs: ['changes'] }, { set: { tenant: 'work', token_tenant: 'org-1' } }, { start: {} }];
const OPTION_AS_ALIAS = {
  name: 'tenants: an option that never changes may differ from the tenant of the tokens',
  steps: [...OTHER_OPTION, { login: {} }, { start: {} }, { login: {} }, { view: { connection: 'online' } }],
};
const OPTION_AS_NAME = {
  name: 'tenants: the option refuses a first token of another tenant',
  steps: [
    ...OTHER_OPTION,
    { view: { connection_error: 'wrong_user' } },
    { set: { token_tenant: 'work' } },
    { start: {} },
    { login: {} },
    { view: { connection: 'online' } },
  ],
};

const ONE_CONTACT = {
  name: 'contacts: a change writes only its own contact',
  steps: [
    { start: {} },
    { login: {} },
    { many_users: 1000, state_seq: 1 },
    { wrote: { min: 10000 } },
    { receive: [{ type: 'state', era: '$era', state_seq: 2, contacts: [{ user: 'bob' }], blocked: ['mal'] }] },
    { wrote: { max: 1000 } },
  ],
};

/** @param {string} sdk */
export function nativeScenarios(sdk) {
  if (sdk === 'javascript') return [OPTION_AS_ALIAS];
  return [
    OPTION_AS_NAME,
    ONE_CONTACT,
    ...Object.entries(SCENARIOS).map(([name, steps]) => ({ name: `native: ${name}`, steps: [...SETUP, ...steps] })),
  ];
}
