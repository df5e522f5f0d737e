// expo-secure-store's SecureStoreModule.kt. Only the asynchronous methods have substitutes.
const IOS_CONSTANTS = [
  'AFTER_FIRST_UNLOCK',
  'AFTER_FIRST_UNLOCK_THIS_DEVICE_ONLY',
  'ALWAYS',
  'ALWAYS_THIS_DEVICE_ONLY',
  'WHEN_PASSCODE_SET_THIS_DEVICE_ONLY',
  'WHEN_UNLOCKED',
  'WHEN_UNLOCKED_THIS_DEVICE_ONLY',
];

export default function secureStore({ kept }) {
  const secrets = (kept.secrets ??= new Map());
  const ExpoSecureStore = {
    ...Object.fromEntries(IOS_CONSTANTS.map((name) => [name, undefined])),
    getValueWithKeyAsync: async (key) => secrets.get(key) ?? null,
    setValueWithKeyAsync: async (value, key) => void secrets.set(key, value),
    deleteValueWithKeyAsync: async (key) => void secrets.delete(key),
  };
  return { expoModules: { ExpoSecureStore }, controls: { secrets } };
}
