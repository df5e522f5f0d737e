// Two tests that use the same user, chat and idempotency key, and do not affect each other.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newTenant } from './tenant.mjs';

/** The application's code. @param {import('@parley/client/server').Backend} backend @param {string} buyer */
async function confirmOrder(backend, buyer) {
  await backend.call('chat.create', { chat: 'order-17', members: [buyer] });
  return backend.call('send', { chat: 'order-17', clientMsgId: 'paid-17', body: 'Order 17 is paid.' });
}

test('the buyer receives the confirmation', async (t) => {
  const { backend, connect } = newTenant(t);
  const ann = await connect('ann');
  const received = new Promise((resolve) => ann.on('message', ({ kind, body }) => kind === 'text' && resolve(body)));
  await confirmOrder(backend, 'ann');
  assert.equal(await received, 'Order 17 is paid.');
});

test('only the first confirmation is stored', async (t) => {
  const { backend } = newTenant(t);
  assert.ok(!(await confirmOrder(backend, 'ann')).dup);
  assert.ok((await confirmOrder(backend, 'ann')).dup);
});
