// Entry point of @parley/client/react-native/jest, for Jest's `setupFiles`. It replaces what the client and the screens
// need from native code. A jest.mock() in a later setup file or in a test takes precedence.

/** @param {string} name An optional peer. @param {() => unknown} factory */
function replaceIfInstalled(name, factory) {
  try {
    require.resolve(name);
  } catch {
    return;
  }
  jest.doMock(name, factory);
}

jest.doMock('../sqlite.js', () => require('./storage.js'));
// Without these, files stay in the storage, and the screens show recordings as files.
jest.doMock('../expo/file_store.js', () => ({ fileStore: () => undefined }));
jest.doMock('../expo/audio.js', () => ({ audio: undefined, createAudio: () => undefined }));
jest.doMock('../expo/video.js', () => ({ video: undefined }));
// Importing it would fail without its native module.
replaceIfInstalled('expo-sqlite', () => ({}));
replaceIfInstalled('@legendapp/list/react-native', () => require('./list.jsx'));
replaceIfInstalled('react-native-safe-area-context', () => require('react-native-safe-area-context/jest/mock').default);
replaceIfInstalled('@react-native-community/netinfo', () =>
  jest.requireActual('@react-native-community/netinfo/jest/netinfo-mock.js'),
);
