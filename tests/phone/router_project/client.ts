import { Client, sqliteStorage } from '@parley/client/react-native';
import { fileStore } from '@parley/client/react-native/expo';
import { threads } from '@parley/client/threads';
import NetInfo from '@react-native-community/netinfo';
import * as SQLite from 'expo-sqlite';
import { AppState } from 'react-native';
import login from './login.json'; // written by the test

export function createClient(token: () => string) {
  const storage = sqliteStorage(SQLite, 'parley-ann.db');
  return new Client({
    url: login.url,
    user: 'ann',
    token,
    storage,
    files: fileStore('ann'),
    threads,
    appState: AppState,
    netInfo: NetInfo,
  });
}

export const client = createClient(() => login.token);
client.connect();
