// The entry point of the bench's bundle, for Android and for the web. It defines the global `bench`, and starts nothing
// until a test calls bench.start().
import { registerRootComponent } from 'expo';
import { useSyncExternalStore } from 'react';
import { Platform } from 'react-native';
import { adaptToPage, Page } from './page.jsx';

// What bench.require() offers. Each module loads at its first use, so a test needs substitutes only for what it uses.
const MODULES = {
  '@parley/client/react': () => require('@parley/client/react'),
  '@parley/client/react-native': () => require('@parley/client/react-native'),
  '@parley/client/react-native/encryption': () => require('@parley/client/react-native/encryption'),
  '@parley/client/react-native/expo': () => require('@parley/client/react-native/expo'),
  '@parley/client/react-native/expo/audio': () => require('@parley/client/react-native/expo/audio'),
  '@parley/client/react-native/hooks': () => require('@parley/client/react-native/hooks'),
  '@parley/client/react-native/ui': () => require('@parley/client/react-native/ui'),
  '@parley/client/threads': () => require('@parley/client/threads'),
  '@react-native-community/netinfo': () => require('@react-native-community/netinfo'),
  'expo-audio': () => require('expo-audio'),
  'expo-file-system': () => require('expo-file-system'),
  'expo-sqlite': () => require('expo-sqlite'),
  react: () => require('react'),
  'react-native': () => require('react-native'),
};
const scenes = require.context('../../scenes', true, /\.jsx$/);

let props = {};
let onChange = () => {};

function subscribe(listener) {
  onChange = listener;
  return () => {};
}

function mountScene(name) {
  const [file, exported = 'default'] = name.split('#');
  const Scene = scenes(`./${file}.jsx`)[exported];
  if (!Scene) throw new Error(`scenes/${file}.jsx has no export named ${exported}`);
  registerRootComponent(function Stage() {
    const current = useSyncExternalStore(subscribe, () => props);
    const scene = <Scene client={bench.client} {...current} />;
    return Platform.OS === 'web' ? <Page>{scene}</Page> : scene;
  });
}

const bench = {
  /** The client of bench.logIn(), and the promise of its connect(). */
  client: undefined,
  connected: undefined,

  require(name) {
    if (!MODULES[name]) throw new Error(`add ${name} to MODULES in tests/phone/lib/app/entry.jsx`);
    return MODULES[name]();
  },

  /** Returns the exports of scenes/NAME.jsx. */
  scene: (name) => scenes(`./${name}.jsx`),

  /** Creates and connects a client, as the manual does. `threads: true` and `files: true` add those options. */
  logIn({ token, threads, files, ...options }) {
    const { Client, sqliteStorage } = bench.require('@parley/client/react-native');
    const netInfo = bench.require('@react-native-community/netinfo').default;
    // In a browser, NetInfo would poll the page's origin.
    if (Platform.OS === 'web') netInfo.configure({ reachabilityShouldRun: () => false });
    bench.client = new Client({
      token: () => token,
      storage: sqliteStorage(bench.require('expo-sqlite'), `parley-${encodeURIComponent(options.user)}.db`),
      appState: bench.require('react-native').AppState,
      netInfo,
      ...(threads && { threads: bench.require('@parley/client/threads').threads }),
      ...(files && { files: bench.require('@parley/client/react-native/expo').fileStore(options.user) }),
      ...options,
    });
    bench.connected = bench.client.connect();
  },

  /** Registers the reference app or a scene as the root component. */
  start({ app, scene, login, page, props: initialProps = {} }) {
    props = initialProps;
    if (page) adaptToPage(page);
    if (login) bench.logIn(login);
    if (app) require('../../../../examples/phone/index.js');
    else if (scene) mountScene(scene);
  },

  /** Renders the scene again, with these props changed. */
  setProps(changes) {
    props = { ...props, ...changes };
    onChange();
  },
};

globalThis.bench = bench;
