// The app uses the SDK's source in this checkout, so that it needs no build step and an edit shows at once. In your own
// app, install @parley/client as a package instead. Only the line for the web then remains.
const path = require('node:path');
const { getDefaultConfig } = require('expo/metro-config');

const config = getDefaultConfig(__dirname);
config.resolver.assetExts.push('wasm'); // for expo-sqlite on the web

const sdk = path.resolve(__dirname, '../../web/client');
config.watchFolders.push(sdk);
config.resolver.extraNodeModules = { '@parley/client': sdk };
// Metro does not warn of the import cycles of an installed package.
config.resolver.requireCycleIgnorePatterns.push(/\/web\/client\//);

// The SDK must get the app's copy of React and its other peers, even if another copy lies closer to it.
config.resolver.resolveRequest = (context, name, platform) => {
  const isPeer = !name.startsWith('.') && !context.originModulePath.startsWith(__dirname + path.sep);
  const originModulePath = isPeer ? path.join(__dirname, 'package.json') : context.originModulePath;
  return context.resolveRequest({ ...context, originModulePath }, name, platform);
};

module.exports = config;
