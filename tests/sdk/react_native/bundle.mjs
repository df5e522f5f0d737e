// Bundles the guide's example and the packed SDK with Metro and React Native's Babel preset.
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { tempDir } from '../../lib/cluster.mjs';
import { unpack } from '../../lib/package.mjs';

const here = fileURLToPath(new URL('.', import.meta.url));
const NATIVE = ['react-native', 'expo-sqlite', '@react-native-community/netinfo'];

execFileSync('scripts/npm-install.sh', [here]);
export const require = createRequire(import.meta.url);

export async function bundle() {
  const project = tempDir('metro');
  unpack(project);
  const examples = readFileSync('docs/clients/react-native.md', 'utf8').matchAll(/```jsx\n(.*?)```/gs);
  writeFileSync(join(project, 'guide.js'), [...examples].map(([, code]) => code).join('\n'));
  writeFileSync(join(project, 'package.json'), '{}');
  cpSync('examples/react-native/encryption.js', join(project, 'encryption.js'));
  cpSync(join(here, 'entry.js'), join(project, 'entry.js'));
  const substitute = (name) => join(project, `native${NATIVE.indexOf(name)}.js`);
  for (const name of NATIVE) writeFileSync(substitute(name), `module.exports = nativeModules['${name}'];`);

  const { getDefaultConfig, mergeConfig } = require('metro-config');
  const modules = join(here, 'node_modules');
  const config = mergeConfig(await getDefaultConfig(project), {
    watchFolders: [project, modules],
    cacheStores: [],
    fileMapCacheDirectory: project,
    maxWorkers: 1,
    reporter: { update() {} },
    resolver: {
      useWatchman: false,
      nodeModulesPaths: [modules],
      resolverMainFields: ['react-native', 'browser', 'main'],
      unstable_conditionNames: ['react-native'],
      resolveRequest: (context, name, platform) =>
        context.resolveRequest(context, NATIVE.includes(name) ? substitute(name) : name, platform),
    },
    transformer: {
      babelTransformerPath: require.resolve('@react-native/metro-babel-transformer'),
      getTransformOptions: () => ({ transform: { inlineRequires: true } }),
    },
  });
  const server = await require('metro').runMetro(config, { watch: false });
  const { code } = await server
    .build({
      ...server.constructor.DEFAULT_BUNDLE_OPTIONS,
      entryFile: join(project, 'entry.js'),
      platform: 'android',
      dev: false,
      unstable_transformProfile: 'hermes-stable',
    })
    .finally(() => server.end());
  return code;
}
