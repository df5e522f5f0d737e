// Runs under Jest, with no substitute of its own. ../long/router.test.mjs prepares the server.
import { afterAll, expect, test } from '@jest/globals';
import { Chat, ParleyUi, toRouteParams } from '@parley/client/react-native/ui';
import { act, configure, fireEvent, render, screen } from '@testing-library/react-native';
import { ExpoRoot, router } from 'expo-router';
import { getMockContext } from 'expo-router/testing-library';
import { client, createClient } from './client';

configure({ asyncUtilTimeout: 30000 });
afterAll(() => client.close());

const press = async (label) => fireEvent.press(await screen.findByLabelText(label));

async function say(text) {
  await fireEvent.changeText(await screen.findByLabelText(/^(Message|Reply)/), text);
  await press('Send');
}

test('a chat renders without a server', async () => {
  const offline = createClient(() => {
    throw new Error('offline');
  });
  await offline.connect();
  await render(
    <ParleyUi client={offline}>
      <Chat chat={{ to: 'bob' }} />
    </ParleyUi>,
  );
  await say('Unsent');
  expect(await screen.findByText('Unsent')).toBeOnTheScreen();
  await act(() => offline.close());
});

test('the router opens a chat, its thread, its photo and a new chat', async () => {
  // renderRouter() would install fake timers, but the server is real.
  await render(<ExpoRoot context={getMockContext('./app')} location="/" />);
  await press(/^Team/);
  expect(await screen.findByText('Lunch?')).toBeOnTheScreen();

  await fireEvent.press(await screen.findByText(/1 reply/));
  expect(await screen.findByText('Pizza')).toBeOnTheScreen();
  await press('Back');

  await press(/^Photo|^view\.png/);
  expect(await screen.findByText(/^Today · /)).toBeOnTheScreen();

  await act(() => router.push({ pathname: '/chat', params: toRouteParams({ chat: { to: 'cat' } }) }));
  await say('Hello Cat');
  expect(await screen.findByLabelText(/Hello Cat.*(sent|delivered)$/)).toBeOnTheScreen();
});
