// The screens with parameters that have passed through a URL. long/router.test.mjs uses Expo Router itself.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { say } from './lib/app.mjs';
import { message, PNG, setUp } from './lib/conversations.mjs';

const world = setUp();

test('a new chat, a thread and a photo open from strings', async (t) => {
  const { bob } = world;
  const phone = await world.phoneOf(t, 'ann', { scene: 'screens', props: { screen: 'NewChat' } });
  async function navigate(screen, given) {
    const flat = await phone.run(
      (bench, one) => bench.require('@parley/client/react-native/ui').toRouteParams(one),
      given,
    );
    await phone.setProps({ screen, params: Object.fromEntries(new URLSearchParams(flat)) });
  }

  await navigate('Chat', { chat: { to: 'bob' }, around: undefined });
  await say(phone, 'Root');
  await phone.until('bob has the root', () => bob.directWith('ann')?.last?.body === 'Root');
  const { id: chat, last: root } = bob.directWith('ann');

  await navigate('Thread', { chat, thread: root.seq, around: 'nonsense' });
  await phone.see(message('Root'));
  const replies = [];
  bob.on('message', (one) => void replies.push(one));
  await say(phone, 'Answer');
  const reply = await phone.until('bob has the reply', () => replies.find(({ body }) => body === 'Answer'));
  assert.equal(reply.thread, root.seq);

  const photo = await bob.upload({ chat }, PNG, { contentType: 'image/png' });
  const { seq } = await bob.send({ chat, attachments: [{ ...photo, width: 192, height: 192 }] });
  await navigate('PhotoViewer', { chat, seq, file: photo.ref });
  await phone.see({ where: ({ status }) => status === 'loaded' });

  phone.expectError(/navigate with toRouteParams/);
  await phone.setProps({ screen: 'Chat', params: { chat: String({ to: 'bob' }) } });
  await phone.settle();
});
