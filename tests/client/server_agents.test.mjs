// Delegated tokens and annotations in the JavaScript server SDK, against a real server.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { claimsOf } from '../../web/client/codec.js';
import { Backend, signAgentToken } from '../../web/client/server/index.js';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

let real, backend, secret;
before(async () => {
  real = await Real.up(() => ({ CLUSTER_TENANTS: 'default acme' }));
  const key = real.command('key', 'make', 'all', '--rights', 'read,send,manage,as,users,admin');
  backend = new Backend({ url: real.url, key });
  secret = readFileSync(join(real.data, 'token.key'), 'utf8');
});
after(() => real.stop());

const newChat = async () => (await backend.call('chat.create', { members: ['ann', 'bob'] })).chat;
const lastOf = async (chat) => (await backend.call('history', { chat, messagesOnly: true })).messages.at(-1);

function delegate(user, options) {
  const { token, jti } = signAgentToken(secret, user, { agent: 'Calendar', ...options });
  return { agent: new Backend({ url: real.url, key: token }), jti, claims: claimsOf(token) };
}

test('by default, a delegated token only reads, and lasts one hour', async () => {
  const chat = await newChat();
  const { agent, claims } = delegate('ann');
  assert.equal(Math.ceil(claims.exp - claims.iat), 3600);
  assert.match(claims.jti, RegExp(`^parley-exp-${claims.exp}-.{36}$`));
  await until('the chat is listed', async () => (await agent.list('chats').next()).value?.chat === chat);
  await assert.rejects(agent.call('send', { chat, body: 'Hi' }), { name: 'denied' });
});

test('a delegated token sends in its chats, and nowhere else', async () => {
  const [chat, other] = [await newChat(), await newChat()];
  const { agent } = delegate('ann', { send: true, chats: [chat] });
  await agent.call('send', { chat, body: 'Hi' });
  const { sender, via, keepUnread } = await lastOf(chat);
  assert.deepEqual([sender, via, keepUnread], ['ann', 'Calendar', true]);
  await assert.rejects(agent.call('history', { chat: other }), { name: 'denied' });
});

test("a delegated token keeps its user's tenant and guest status", async () => {
  const chat = await newChat();
  await assert.rejects(delegate('ann', { tenant: 'acme' }).agent.call('history', { chat }), { name: 'not_found' });
  const { agent } = delegate('gil', { send: true, guest: true });
  await assert.rejects(agent.call('send', { to: 'bob', body: 'Hi' }), { name: 'denied', message: /guest/ });
});

test("the returned jti revokes one token, and a new token works right after the user's revocation", async () => {
  const [first, second] = [delegate('rex'), delegate('rex')];
  const isRevoked = ({ agent }) =>
    until('the token is revoked', () =>
      agent.call('chats').then(
        () => false,
        ({ message }) => /revoked/.test(message),
      ),
    );
  await backend.call('user.revoke', { user: 'rex', jti: first.jti });
  await isRevoked(first);
  await second.agent.call('chats');
  await backend.call('user.revoke', { user: 'rex' });
  const revokedMs = Date.now();
  await until('the clock has advanced', () => Date.now() > revokedMs + 1);
  const third = delegate('rex');
  await isRevoked(second);
  await third.agent.call('chats');
});

test('an option that could grant more than intended is an error', () => {
  for (const options of [
    ...[[], null, undefined, 'g:1', [undefined], Array(51).fill('g:1')].map((chats) => ({ chats })),
    ...[undefined, '', 'a'.repeat(65)].map((agent) => ({ agent })),
    { chat: 'g:1' },
    { send: 'false' },
    { guest: 1 },
    ...['', null, undefined].map((tenant) => ({ tenant })),
    { expiresInS: 0 },
  ])
    assert.throws(() => delegate('ann', options), { name: 'TypeError', message: RegExp(`^${Object.keys(options)}: `) });
});

test('annotations, keepUnread and ifTextSeq reach the server, and no key of a patch is renamed', async () => {
  const chat = await newChat();
  const metadataPatch = { cardState: { open_now: true }, due_at: 1 };
  const { seq } = await backend.call('send', { chat, as: 'ann', body: 'Hi', keepUnread: true, metadataPatch });
  const translation = { 'parley.translations': { 'pt-BR': 'Oi' } };
  const annotate = () =>
    backend.call('message.edit', { chat, seq, ifTextSeq: seq, metadataOnly: true, metadataPatch: translation });
  await annotate();
  const { metadata, patchedKeys, keepUnread, unedited } = await lastOf(chat);
  assert.deepEqual(metadata, { ...metadataPatch, ...translation });
  assert.deepEqual([patchedKeys.toSorted(), keepUnread, unedited], [Object.keys(metadata).toSorted(), true, true]);
  await backend.call('message.edit', { chat, seq, as: 'ann', body: 'Bye' });
  await assert.rejects(annotate(), { name: 'conflict' });
});
