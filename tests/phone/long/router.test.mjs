// Follows the sections on Expo Router and Jest of docs/clients/phone-screens.md in a new project, with the packed SDK.
import assert from 'node:assert/strict';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { threads } from '../../../web/client/threads/index.js';
import { Real } from '../../client/lib/real.mjs';
import { pack } from '../../lib/package.mjs';
import { samplesOf } from '../lib/guide.mjs';
import { Project, REQUIRED, VERSIONS } from '../lib/project.mjs';

const OPTIONAL = [
  ...['@react-native-community/netinfo', 'react-native-screens', 'expo-audio', 'expo-video', 'expo-clipboard'],
  ...['expo-document-picker', 'expo-file-system', 'expo-image-manipulator', 'expo-image-picker', 'expo-sharing'],
];

const project = new Project();
cpSync('tests/phone/router_project', project.folder, { recursive: true });
project.write('app.json', { expo: { scheme: 'shop', plugins: ['expo-router'] } });
project.write('app/chat.tsx', samplesOf('tsx')[0]);
project.write('jest.config.js', samplesOf('js')[0]);
await project.install('expo-router/entry', [...REQUIRED, ...OPTIONAL], {
  '@parley/client': `file:${pack()}`,
  '@react-native/jest-preset': VERSIONS['react-native'],
  '@testing-library/react-native': '14.2.0',
  'expo-router': '58.1.4',
  jest: '30.5.2',
  'jest-expo': '58.0.18',
});

const server = await Real.up((data) => ({ MEDIA_DIR: join(data, 'media'), MEDIA_FREE_MIN_MIB: 1 }));
const bob = await server.enter('bob', { threads });
after(() => bob.close().then(() => server.stop()));
project.write('login.json', { url: server.url, token: server.token('ann') });

test('Jest renders a chat, and follows the routes', async () => {
  const { chat } = await bob.createGroup('Team', ['ann']);
  const bytes = readFileSync('web/app/settings/icon-192.png');
  const photo = await bob.upload({ chat }, bytes, { name: 'view.png', contentType: 'image/png' });
  await bob.send({ chat, attachments: [{ ...photo, width: 192, height: 192 }] });
  const { seq } = await bob.send({ chat, body: 'Lunch?' });
  await bob.replyInThread({ chat, thread: seq, body: 'Pizza' });

  const { stdout } = await project.run('jest', '--json', '--testTimeout', '600000');
  assert.equal(JSON.parse(stdout).numPassedTests, 2);
});

test('the routes have no type errors', () => project.checkTypes(['app']));

test('the project bundles for iOS and Android', () => project.checkBundles());
