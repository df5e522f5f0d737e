// Tests where the example keeps its data on iOS.
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { runAlone } from './lib/alone.mjs';

test('the database is outside backups, and unsent files are outside the cache', async () => {
  const folders = {};
  const Paths = { cache: { uri: 'file:///Caches/' }, document: { uri: 'file:///Documents/' } };
  const { createClient } = await runAlone('client.js', {
    '@parley/client/react-native': {
      Client: EventEmitter,
      sqliteStorage: (_sqlite, _name, { directory }) => (folders.database = directory),
    },
    '@parley/client/react-native/expo': {
      fileStore: (_name, { directory = Paths.document.uri } = {}) => (folders.files = directory),
    },
    '@parley/client/threads': {},
    '@react-native-community/netinfo': { configure() {} },
    expo: { requireOptionalNativeModule: () => null },
    'expo-file-system': { Paths },
    'react-native': { Platform: { OS: 'ios' }, AppState: { addEventListener() {} } },
  });
  createClient({ slot: 0, user: 'ann' });
  assert.deepEqual(folders, { database: Paths.cache.uri, files: Paths.document.uri });
});
