// expo-clipboard's ClipboardModule.kt.
export default function clipboard(phone) {
  async function setStringAsync(text) {
    phone.kept.clipboard = text;
    return true;
  }

  return {
    expoModules: {
      ExpoClipboard: {
        setStringAsync,
        getStringAsync: async () => phone.kept.clipboard ?? '',
        isPasteButtonAvailable: undefined,
      },
    },
    controls: { readClipboard: () => phone.kept.clipboard },
  };
}
