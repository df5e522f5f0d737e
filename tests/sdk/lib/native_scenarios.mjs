// Scenarios for calls and rules that only the drivers of the Dart, Kotlin and Swift SDKs have.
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
    { set: { token_issuer: 'https://other.test' } },
    { start: {} },
    { call: 'draft', chat: 'g:team', body: 'secret' },
    { hello: {} },
    { welcome: { tenant: 'org-2' } },
    { set: { token_issuer: '' } },
    { start: {} },
    { login: {} },
    { sent: { type: 'draft', body: 'own' } },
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

/** @param {string} sdk */
export function nativeScenarios(sdk) {
  if (sdk === 'javascript') return [];
  return Object.entries(SCENARIOS).map(([name, steps]) => ({ name: `native: ${name}`, steps: [...SETUP, ...steps] }));
}
