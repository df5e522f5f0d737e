// The reference app's Metro configuration, with the bench's entry point and a cache that all checkouts share.
const { homedir } = require('node:os');
const { join, resolve } = require('node:path');
const config = require('../../../examples/phone/metro.config.js');

const appEntry = join(config.projectRoot, 'index.js');
const benchEntry = join(__dirname, 'app/entry.jsx');
config.watchFolders.push(join(__dirname, 'app'), resolve(__dirname, '../scenes'));

// `expo export` has no option for the entry point, so the app's is replaced, except where the bench's imports it.
const { resolveRequest } = config.resolver;
config.resolver.resolveRequest = (context, name, platform) => {
  const found = resolveRequest(context, name, platform);
  const isEntry = found.filePath === appEntry && context.originModulePath !== benchEntry;
  return isEntry ? { ...found, filePath: benchEntry } : found;
};

const FileStore = config.cacheStores[0].constructor;
const cache = process.env.XDG_CACHE_HOME || join(homedir(), '.cache');
config.cacheStores = [new FileStore({ root: join(cache, 'parley/metro') })];

module.exports = config;
