// Follows docs/clients/phone-screens.md in a new Expo project outside the checkout, which has only the packages that the
// guide installs, and no configuration for Metro or Babel.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { promisify } from 'node:util';
import { tempDir } from '../../lib/cluster.mjs';
import { copySources, pack } from '../../lib/package.mjs';
import { ROOT } from '../lib/bundle.mjs';
import { checkTypes, GUIDE, samplesOf } from '../lib/guide.mjs';

const EXAMPLE = join(ROOT, 'examples/phone');
const CACHE = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'parley');
/** The packages of Expo's blank TypeScript template that a bundle or a type check needs. */
const TEMPLATE = ['expo', 'react', 'react-native', '@types/react'];
const PEERS = /^ {4}npx expo install (.*)/m.exec(GUIDE)[1].split(' ');
const UNWANTED = [
  'react-native-reanimated',
  'react-native-gesture-handler',
  'react-native-keyboard-controller',
  'react-native-screens',
  '@react-native-community/netinfo',
  'expo-clipboard',
  'expo-document-picker',
  'expo-image-manipulator',
  'expo-image-picker',
  'expo-sharing',
  'lit-html',
];
const HERMES_MAGIC = 'c61fbc03c103191f';

const ENTRY = `import { registerRootComponent } from 'expo';
import App from './App';

registerRootComponent(App);
`;
// Without the declarations, the import would be an error, or else the expected error would be missing.
const WRONG_PROPS = `import { Chat } from '@parley/client/react-native/ui';

// @ts-expect-error
export const wrong = <Chat chat={1} />;
`;

const project = tempDir('expo-project');
const temporary = tempDir('expo-temporary');
const readJson = (...path) => JSON.parse(readFileSync(join(...path), 'utf8'));

const env = {
  ...process.env,
  PATH: `${CACHE}/nodejs/bin:${process.env.PATH}`, // scripts/deps.sh installs a recent Node there if necessary
  TMPDIR: temporary,
  EXPO_OFFLINE: '1',
  EXPO_NO_TELEMETRY: '1',
};
const run = (cwd, command, ...args) => promisify(execFile)(command, args, { cwd, env });
// With --prefer-offline, a cached list of versions that is older than the lock file would fail the installation.
const npm = (...args) => run(project, 'npm', ...args, '--no-audit', '--no-fund');

before(async () => {
  const example = readJson(EXAMPLE, 'package.json');
  const versions = { ...example.dependencies, ...example.devDependencies };
  const dependencies = Object.fromEntries([...TEMPLATE, ...PEERS].map((name) => [name, versions[name]]));
  writeFileSync(join(project, 'package.json'), JSON.stringify({ name: 'shop', main: 'index.js', dependencies }));
  writeFileSync(join(project, 'index.js'), ENTRY);
  writeFileSync(join(project, 'App.js'), samplesOf('jsx')[0]);
  writeFileSync(join(project, 'wrong.tsx'), WRONG_PROPS);
  // The lock file selects the versions that npm has cached. npm drops the packages that this project does not need.
  copyFileSync(join(EXAMPLE, 'package-lock.json'), join(project, 'package-lock.json'));
  // By default, Metro's cache is in the temporary folder.
  mkdirSync(join(CACHE, 'metro'), { recursive: true });
  symlinkSync(join(CACHE, 'metro'), join(temporary, 'metro-cache'));
  await npm('install');
});

async function checkInstallation(source) {
  await npm('uninstall', '@parley/client');
  await npm('install', source);
  const unwanted = UNWANTED.filter((name) => existsSync(join(project, 'node_modules', name)));
  assert.deepEqual(unwanted, []);

  const compilerOptions = { strict: true, checkJs: true, types: [] };
  checkTypes(project, { extends: 'expo/tsconfig.base', compilerOptions, files: ['App.js', 'wrong.tsx'] });
  rmSync(join(project, 'tsconfig.json')); // Expo would ask for TypeScript in the project

  const platforms = ['--platform', 'ios', '--platform', 'android'];
  await run(project, 'node_modules/.bin/expo', 'export', ...platforms, '--max-workers', '1');
  const { fileMetadata } = readJson(project, 'dist/metadata.json');
  for (const platform of ['ios', 'android']) {
    const bytecode = readFileSync(join(project, 'dist', fileMetadata[platform].bundle));
    assert.equal(bytecode.toString('hex', 0, 8), HERMES_MAGIC, platform);
    assert.ok(bytecode.includes('No messages yet.'), `the ${platform} bundle has the screens`);
  }
  rmSync(join(project, 'dist'), { recursive: true });
}

test('installed from the tarball, the screens have types and bundle for iOS and Android', () =>
  checkInstallation(pack()));

test('installed from a git URL, the screens have types and bundle for iOS and Android', async () => {
  const repository = copySources();
  await run(repository, 'git', 'init', '-q');
  await run(repository, 'git', 'add', '.');
  await run(repository, 'git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '-qm', 'all');
  await checkInstallation(`git+file://${repository}`);
});
