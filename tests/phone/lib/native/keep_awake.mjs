// expo-keep-awake's KeepAwakeModule.kt.
export default function keepAwake() {
  const tags = new Set();
  return {
    expoModules: {
      ExpoKeepAwake: { activate: async (tag) => void tags.add(tag), deactivate: async (tag) => void tags.delete(tag) },
    },
    controls: {
      get keepsScreenOn() {
        return tags.size > 0;
      },
    },
  };
}
