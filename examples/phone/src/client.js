import { Client, sqliteStorage } from '@parley/client/react-native';
import { fileStore } from '@parley/client/react-native/expo';
import { threads } from '@parley/client/threads';
import NetInfo from '@react-native-community/netinfo';
import { Paths } from 'expo-file-system';
import * as SQLite from 'expo-sqlite';
import { AppState, Platform } from 'react-native';
import { createEncryption, offerToStartOver } from './encryption.js';
import { nameIn } from './slots.js';
import { texts } from './texts.js';

// A slot has one user at a time, and a logout empties the database for the next one.
const DATABASE = 'parley.db';
const RELOAD_MS = 2000; // how long a reloaded page waits for its predecessor's lock

/** The database identifies the device, so no backup may copy it. On Android, app.json turns backups off. */
function folder() {
  if (Platform.OS === 'web') return undefined;
  return Platform.OS === 'ios' ? Paths.cache.uri : Paths.document.uri;
}

// The client tests its own connection, so NetInfo need not poll a third party's server.
NetInfo.configure({ reachabilityShouldRun: () => false });

/** @param {import('./slots.js').PlacedLogin} login */
export function createClient({ slot, url, user, token }) {
  const directory = folder();
  const client = new Client({
    url,
    user,
    token: () => token, // with your own backend, fetch a new token here
    storage: sqliteStorage(SQLite, nameIn(slot, DATABASE), { directory }),
    files: fileStore(nameIn(slot, 'files')), // not in `directory`, where iOS may delete unsent files
    appState: AppState,
    netInfo: NetInfo,
    pendingInList: true,
    threads,
    encryption: directory ? createEncryption(directory, slot) : undefined,
  });
  offerToStartOver(client, slot);
  return client;
}

/** Two browser tabs cannot share the database, so the first holds a lock until it closes. */
export async function claimDatabase() {
  if (Platform.OS !== 'web') return;
  if (!isSecureContext) throw new Error(texts.insecurePage);
  await new Promise((resolve, reject) => {
    const hold = () => new Promise(() => resolve(undefined));
    const signal = AbortSignal.timeout(RELOAD_MS);
    navigator.locks.request(DATABASE, { signal }, hold).catch(() => reject(new Error(texts.otherTab)));
  });
}

/** Ignores the error for a database that does not exist. @param {number} slot */
export const deleteDatabase = (slot) => SQLite.deleteDatabaseAsync(nameIn(slot, DATABASE), folder()).catch(() => {});
