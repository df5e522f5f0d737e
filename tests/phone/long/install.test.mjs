// Follows docs/clients/phone-screens.md in a new Expo project outside the checkout, which has only the packages that the
// guide installs, and no configuration for Metro or Babel.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { copySources, pack } from '../../lib/package.mjs';
import { samplesOf } from '../lib/guide.mjs';
import { Project, REQUIRED } from '../lib/project.mjs';

/** The packages of an app for Expo 57, with the services. */
const EXPO_57 = {
  '@types/react': '19.2.18',
  expo: '57.0.34',
  'expo-clipboard': '57.0.2',
  'expo-document-picker': '57.0.3',
  'expo-file-system': '57.0.7',
  'expo-image-manipulator': '57.0.22',
  'expo-image-picker': '57.0.22',
  'expo-sharing': '57.0.27',
  'expo-sqlite': '57.0.7',
  react: '19.2.3',
  'react-native': '0.86.3',
  'react-native-safe-area-context': '5.7.0',
};
const UNWANTED = [
  'react-native-reanimated',
  'react-native-gesture-handler',
  'react-native-keyboard-controller',
  'react-native-screens',
  '@react-native-community/netinfo',
  'expo-audio',
  'expo-clipboard',
  'expo-document-picker',
  'expo-image-manipulator',
  'expo-image-picker',
  'expo-sharing',
  'expo-video',
  'lit-html',
];

const ENTRY = `import { registerRootComponent } from 'expo';
import App from './App';

registerRootComponent(App);
`;
// Without the declarations, the import would be an error, or else the expected error would be missing.
const WRONG_PROPS = `import { Chat } from '@parley/client/react-native/ui';

// @ts-expect-error
export const wrong = <Chat chat={1} />;
`;

async function checkInstallation(packages, entry = ENTRY) {
  const project = new Project();
  project.write('index.js', entry);
  project.write('App.js', samplesOf('jsx')[0]);
  project.write('wrong.tsx', WRONG_PROPS);
  await project.install('index.js', REQUIRED, packages);
  const unwanted = UNWANTED.filter((name) => !packages[name] && existsSync(join(project.folder, 'node_modules', name)));
  assert.deepEqual(unwanted, []);
  project.checkTypes(['App.js', 'wrong.tsx']);
  await project.checkBundles();
}

test('installed from the tarball, the screens have types and bundle for iOS and Android', () =>
  checkInstallation({ '@parley/client': `file:${pack()}` }));

test('installed from a git URL, the screens have types and bundle for iOS and Android', async () => {
  const cwd = copySources();
  const git = (...args) => execFileSync('git', args, { cwd });
  git('init', '-q');
  git('add', '.');
  git('-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '-qm', 'all');
  await checkInstallation({ '@parley/client': `git+file://${cwd}` });
});

test('with Expo 57, the screens and the services bundle for iOS and Android', () =>
  checkInstallation(
    { ...EXPO_57, '@parley/client': `file:${pack()}` },
    `${ENTRY}export * from '@parley/client/react-native/expo';\n`,
  ));
