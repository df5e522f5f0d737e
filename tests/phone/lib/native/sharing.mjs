// expo-sharing's SharingModule.kt. The user closes the sheet at once.
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

export default function sharing(phone) {
  const sharedFiles = [];

  async function shareAsync(url, { mimeType }) {
    if (!url.startsWith('file:')) throw new Error('Only local file URLs are supported');
    const path = relative(phone.folder, fileURLToPath(url));
    if (path.startsWith('..')) throw new Error('Not allowed to read file under given URL.');
    sharedFiles.push({ path, mimeType, bytes: readFileSync(new URL(url)) });
  }

  return {
    expoModules: { ExpoSharing: { shareAsync, isAvailableAsync: undefined } },
    controls: {
      /** `{path, mimeType, bytes}` of each file that the app has offered to other apps. */
      sharedFiles,
    },
  };
}
