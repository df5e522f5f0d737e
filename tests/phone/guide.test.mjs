// Tests the samples of docs/clients/phone-screens.md. long/install.test.mjs also bundles the first one.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { tempDir } from '../lib/cluster.mjs';
import { ROOT } from './lib/bundle.mjs';
import { button, INPUT, message, setUp } from './lib/conversations.mjs';
import { checkTypes, samplesOf } from './lib/guide.mjs';
import { startPhone } from './lib/phone.mjs';

execFileSync('scripts/npm-install.sh', ['tests/client'], { cwd: ROOT });
const { transform } = createRequire(`${ROOT}/tests/client/`)('esbuild');

const world = setUp();

test('the first sample is a complete chat', async (t) => {
  const { server, bob } = world;
  const backend = createServer((_, response) => response.end(server.token('ann'))).listen(0, '127.0.0.1');
  await once(backend, 'listening');
  t.after(() => backend.close());
  const sample = samplesOf('jsx')[0]
    .replace('https://app.example', `http://127.0.0.1:${backend.address().port}`)
    .replace('https://chat.example', server.url);
  const { code } = await transform(sample, { loader: 'jsx', format: 'cjs' });

  const phone = await startPhone(t, { scene: 'sample', props: { source: code } });
  await phone.type(INPUT, 'Hello');
  await phone.tap(button('Send'));
  await phone.until('bob has the message', () => bob.told.includes('Hello'));
  await bob.send({ to: 'ann', body: 'Hi Ann' });
  await phone.see(message('Hi Ann'));
});

test('the samples have no type errors', () => {
  const folder = tempDir('guide');
  writeFileSync(join(folder, 'samples.jsx'), samplesOf('jsx').join('\n'));
  // The samples are JavaScript without annotations.
  const compilerOptions = { noImplicitAny: false };
  const base = join(ROOT, 'tests/phone/tsconfig.json');
  checkTypes(folder, { extends: base, compilerOptions, files: ['samples.jsx'], include: [] });
});

test("Jest's pattern transforms the SDK, React Native and Expo, but not the CommonJS libraries", () => {
  const { transformIgnorePatterns } = runInNewContext(samplesOf('js')[0], { module: {} });
  const isIgnored = (file) => transformIgnorePatterns.some((pattern) => RegExp(pattern).test(`/node_modules/${file}`));
  const transformed = [
    '@parley/client/react-native/ui/provider.jsx',
    '@parley/client/web/client/view/texts.js',
    '.pnpm/@parley+client@1.2.0/node_modules/@parley/client/index.js',
    '@react-native-community/netinfo/src/index.ts',
    '@react-navigation/native/lib/module/index.js',
    'expo-sqlite/build/index.js',
    'react-native/index.js',
    'react-native-safe-area-context/src/index.tsx',
  ];
  const ignored = [
    '@legendapp/list/react-native.js',
    '@react-native/babel-preset/src/index.js',
    'markdown-it/dist/markdown-it.cjs.js',
  ];
  assert.deepEqual([...transformed, ...ignored].filter(isIgnored), ignored);
});
