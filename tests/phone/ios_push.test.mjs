// The bench is an Android phone, so this runs the example's push.js by itself as on iOS, with its imports replaced.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runAlone } from './lib/alone.mjs';

const RELEASE_TYPES = { SIMULATOR: 1, DEVELOPMENT: 3, AD_HOC: 4, APP_STORE: 5 };

/** Runs the handlers and the effects, and returns the arguments of each function's last call, in the order of first use. */
async function start({ environment = null, releaseType = 'APP_STORE' } = {}) {
  const calls = new Map();
  const recorders = (...names) =>
    Object.fromEntries(names.map((name) => [name, async (...args) => void calls.set(name, args)]));
  const listen = () => ({ remove() {} });
  const client = { ...recorders('registerPush', 'reply'), encryption: {} };
  const modules = {
    '@parley/client/react-native/hooks': {
      useClient: () => client,
      useConnection: () => ({ live: true }),
      useUnread: () => ({ unread: 7 }),
    },
    '@parley/client/react-native/ui': { useTexts: () => ({}) },
    expo: { isRunningInExpoGo: () => false },
    'expo-application': {
      ApplicationReleaseType: RELEASE_TYPES,
      getIosApplicationReleaseTypeAsync: async () => RELEASE_TYPES[releaseType],
      getIosPushNotificationServiceEnvironmentAsync: async () => environment,
    },
    'expo-notifications': {
      ...recorders('setNotificationCategoryAsync', 'setBadgeCountAsync', 'registerTaskAsync'),
      ...recorders('dismissNotificationAsync', 'dismissAllNotificationsAsync'),
      ...recorders('addNotificationResponseReceivedListener', 'clearLastNotificationResponse'),
      AndroidImportance: {},
      getLastNotificationResponse: () => null,
      requestPermissionsAsync: async () => ({ granted: true }),
    },
    'expo-task-manager': recorders('defineTask'),
    // The one state that is a string holds the push token.
    react: { useEffect: (effect) => effect(), useState: (initial) => [initial === '' ? 'ab12' : initial, () => {}] },
    'react-native': { Platform: { OS: 'ios' }, AppState: { currentState: 'background', addEventListener: listen } },
  };
  const push = await runAlone('push.js', modules);
  push.handleNotifications(async () => ({ client }), assert.fail);
  push.usePush();
  await new Promise(setImmediate);
  return calls;
}

test("the provisioning profile selects Apple's sandbox", async () => {
  const builds = [
    ['DEVELOPMENT', 'development', true],
    ['SIMULATOR', null, true],
    ['AD_HOC', 'production', false],
    ['APP_STORE', null, false],
  ];
  for (const [releaseType, environment, sandbox] of builds) {
    const calls = await start({ releaseType, environment });
    assert.deepEqual(calls.get('registerPush'), [
      { platform: 'apns', token: 'ab12', app: 'com.example.chat', sandbox },
    ]);
  }
});

test('actions open the app, and a reply follows the dismissal of its notification', async () => {
  const calls = await start();
  const [, actions] = calls.get('setNotificationCategoryAsync');
  assert.deepEqual(
    actions.map(({ options }) => options.opensAppToForeground),
    [true, true],
  );

  const [respond] = calls.get('addNotificationResponseReceivedListener');
  const request = { identifier: 'n', trigger: { payload: { chat: '01' } }, content: { data: {} } };
  await respond({ actionIdentifier: 'reply', userText: 'Yes', notification: { date: 1, request } });
  assert.deepEqual([...calls.keys()].slice(-2), ['dismissNotificationAsync', 'reply']);
  assert.deepEqual(calls.get('reply').slice(0, 2), [{ chat: '01' }, 'Yes']);
});

test('the silent notification removes the others, and sets the badge', async () => {
  const calls = await start();
  const [name, task] = calls.get('defineTask');
  assert.deepEqual(calls.get('registerTaskAsync'), [name]);
  // The shape is that of BackgroundEventTransformer.swift.
  await task({ data: { aps: { 'content-available': 1 }, notification: null, data: { read: true, badge: 2 } } });
  assert.ok(calls.has('dismissAllNotificationsAsync'));
  assert.deepEqual(calls.get('setBadgeCountAsync'), [2]);
});

test("a login to another tenant ends the first one's registration, and retries that until it succeeds", async () => {
  const loginTo = (tenant) => ({ url: 'ws://a', user: tenant, token: `e30.${btoa(JSON.stringify({ tenant }))}.x` });
  const secrets = new Map([['login', JSON.stringify({ ...loginTo('first'), stage: 'expired' })]]);
  const [ended, results] = [[], ['pending', 'pending', 'done']];
  let reportConnection;
  class Client {
    constructor({ user }) {
      this.user = user;
    }
    on(event, listener) {
      if (event === 'connection') reportConnection = listener;
    }
    async connect() {}
    async endPush() {
      ended.push(this.user);
      return results.shift();
    }
  }
  const idle = (...names) => Object.fromEntries(names.map((name) => [name, async () => {}]));
  const modules = {
    '@parley/client/react-native': { Client, sqliteStorage() {} },
    '@parley/client/react-native/expo': idle('fileStore', 'deleteTemporaryFiles'),
    '@parley/client/threads': {},
    '@react-native-community/netinfo': { configure() {} },
    expo: { isRunningInExpoGo: () => false, requireOptionalNativeModule: () => null },
    'expo-file-system': { Paths: { cache: { uri: 'file:///cache/' } } },
    'expo-notifications': idle('unregisterForNotificationsAsync', 'dismissAllNotificationsAsync', 'setBadgeCountAsync'),
    'expo-secure-store': {
      getItemAsync: async (key) => secrets.get(key) ?? null,
      setItemAsync: async (key, value) => secrets.set(key, value),
    },
    'expo-sqlite': idle('deleteDatabaseAsync'),
    'react-native': { Platform: { OS: 'ios' } },
  };
  async function launch() {
    delete globalThis.parleySession;
    const { session } = await runAlone('session.js', modules);
    await session.whenSettled();
    return session;
  }

  await (await launch()).logIn(loginTo('second'));
  assert.deepEqual(ended, ['first']);
  const session = await launch();
  assert.deepEqual(ended, ['first', 'first']);
  for (let i = 0; i < 2; i++) {
    reportConnection({ live: true });
    await session.whenSettled();
    assert.deepEqual(ended, ['first', 'first', 'first']);
  }
  assert.equal(session.state.client.user, 'second');
});
