// Unit tests for the validation of arguments (arguments.js) and for shortening text (text.js).
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACCOUNTS } from '../../web/client/accounts.js';
import { ASYNCHRONOUS, SYNCHRONOUS } from '../../web/client/arguments.js';
import { BaseClient } from '../../web/client/client.js';
import { RequestMethods } from '../../web/client/request_methods.js';
import { Accounts, Client, marks } from '../../web/client/node.js';
import { firstCharacter, quoteBody, truncate } from '../../web/client/text.js';

// The client never connects, so a call with valid arguments rejects with `closed`.
const OPTIONS = { url: 'ws://127.0.0.1:1', user: 'ann', token: () => '' };
const client = new Client(OPTIONS);
const call = async (method, args) => await client[method](...args);

test('every public method that has parameters validates them', () => {
  const unchecked = (target, signatures) =>
    Object.entries(Object.getOwnPropertyDescriptors(target.prototype))
      .filter(([name, { value }]) => value && name !== 'constructor' && !(name in signatures))
      .map(([name]) => name)
      .join(' ');
  // These methods need no argument check in arguments.js. Each one either has no parameters, returns undefined for an
  // unknown ID, or is validated in listeners.js.
  const others = 'chat directWith connect live close erase on off once thread';
  assert.equal(unchecked(BaseClient, { ...SYNCHRONOUS, ...ASYNCHRONOUS }), others);
  assert.equal(unchecked(RequestMethods, { ...SYNCHRONOUS, ...ASYNCHRONOUS }), 'readAll');
  assert.equal(unchecked(Accounts, ACCOUNTS), 'about');
});

test('an argument without a meaning is an error that names it', async () => {
  for (const [message, method, ...args] of [
    [/unknown field "text"/, 'send', { chat: 'g', text: 'hi' }],
    [/only one of chat, to/, 'send', { chat: 'g', to: 'bob', body: 'hi' }],
    [/message\.replyTo must be an integer/, 'send', { chat: 'g', body: 'hi', replyTo: NaN }],
    [/unknown field "forme"/, 'remove', 'g', 1, { forme: true }],
    [/options must be an object, got true/, 'remove', 'g', 1, true],
    [/on must be true or false, got "false"/, 'pin', 'g', 1, 'false'],
    [/accept must be true or false, got undefined/, 'answer', 'g'],
    [/members must be a non-empty array/, 'addMembers', 'g', []],
    [/rules must have one of/, 'setRules', 'g', {}],
    [/chat must be a non-empty string, got an object/, 'read', { id: 'g' }],
    [/seq must be an integer of at least 1, got 0/, 'read', 'g', 0],
    [/untilMs must be 0 or a time in ms/, 'muteChat', 'g'],
    [/untilMs must be 0 or a time in ms/, 'muteChat', 'g', Infinity],
    [/untilMs must be 0 or a time in ms/, 'muteChat', 'g', 3600000],
    [/unknown field "hideReads"/, 'saveSettings', { hideReads: true }],
    [/audience\.online\.to must be one of/, 'setAudience', { online: { to: 'friends' } }],
    [/unknown field "keys"/, 'registerPush', { endpoint: 'e', keys: {} }],
    [/limit must be an integer from 1 to 200, got 0/, 'history', 'g', { limit: 0 }],
    [/only one of before, after, around/, 'history', 'g', { before: 5, after: 1 }],
    [/users must be an array/, 'cards', 'bob'],
    [/users\[0\] must be a non-empty string/, 'watch', [{ user: 'bob' }]],
    [/activity must be one of/, 'setActivity', 'online'],
    [/call open\(\) first/, 'typing', 'g'],
  ])
    await assert.rejects(call(method, args), { name: 'invalid', code: 103, message }, `${method}: ${message}`);
  await assert.rejects(client.read('unknown'), { name: 'not_found' });
  await assert.rejects(new Accounts(OPTIONS.url).logOut('token', { all: true }), /unknown field "all"/);
  assert.throws(() => new Client({ ...OPTIONS, keep: 0 }), /keep must be a positive integer/);
  assert.throws(() => new Client({ ...OPTIONS, path: 'ann.log' }), /unknown field "path"/);
});

test('null, snake_case names and numeric user IDs are accepted', async () => {
  for (const [method, ...args] of [
    ['send', { chat: 'g', to: null, body: 'hi', reply_to: 1 }],
    ['history', 'g', null],
    ['addMembers', 'g', [42]],
    ['muteChat', 'g', 0],
  ])
    await assert.rejects(call(method, args), { name: 'closed' }, method);
});

test('text is never cut inside a character', () => {
  for (const character of ['😀', 'e\u0301', '🇩🇪', '👩‍👩‍👧', '👍🏽']) {
    for (let max = 1; max <= character.length; max++) assert.equal(truncate(`a${character}b`, max), 'a');
    assert.equal(truncate(`a${character}b`, 1 + character.length), `a${character}`);
    assert.equal(firstCharacter(`${character}b`), character);
  }
  assert.equal(truncate('👩‍👩‍👧', 4), '👩\u200d', 'a single character over the limit is cut between code points');
  assert.equal(quoteBody(`a${'😀'.repeat(60)}`), `a${'😀'.repeat(49)}`);
  assert.deepEqual(marks('ok 👍🏽', '👍'), [[3, 7]]);
});
