// expo-image-picker's ImagePickerModule.kt and expo-document-picker's DocumentPickerModule.kt. Both copy what the user
// selects into the cache, under a random name, unless the latter is told not to.
import { randomUUID } from 'node:crypto';
import { extname } from 'node:path';
import { uprightSize } from '../photos.mjs';
import { mimeTypeOf } from './file_system.mjs';
import { VIDEO_SIZE } from './video.mjs';

const CANCELED = { canceled: true, assets: null };
// toImageFileExtension() calls any other format a JPEG, although the copy is not converted.
const EXTENSIONS = { 'image/png': '.png', 'image/gif': '.gif', 'image/bmp': '.bmp', 'image/webp': '.webp' };

function dimensionsOf(bytes) {
  try {
    return uprightSize(bytes);
  } catch {
    return { width: -1, height: -1 }; // as BitmapFactory reports
  }
}

export default function pickers(phone) {
  const selections = [];
  const openedPickers = [];

  async function select(picker, options, limit) {
    openedPickers.push({ picker, ...options });
    const selection = (await selections.shift()) ?? [];
    if (selection instanceof Error) throw selection;
    return selection.slice(0, limit);
  }

  function copyMedia(selection, { mediaTypes, videoExportPreset }) {
    const type = mediaTypes.includes('videos') ? 'video' : 'image';
    const assets = selection.map(({ bytes, name, mimeType = mimeTypeOf(name ?? '.jpg') }) => {
      const copy = randomUUID() + (type === 'video' ? '.mp4' : (EXTENSIONS[mimeType] ?? '.jpeg'));
      const uri = phone.writeFile(`cache/ImagePicker/${copy}`, bytes);
      // MediaHandler.swift leaves its copy of the original behind, unless the preset is passthrough, which is 0.
      if (type === 'video' && videoExportPreset) phone.writeFile(`cache/ImagePicker/${randomUUID()}.mov`, bytes);
      const size = type === 'video' ? VIDEO_SIZE : dimensionsOf(bytes);
      return { type, uri, ...size, fileName: name ?? copy, fileSize: bytes.length, mimeType };
    });
    return assets.length > 0 ? { canceled: false, assets } : CANCELED;
  }

  async function launch(picker, options, limit) {
    const selection = await select(picker, options, limit);
    if (!phone.options.diesBehindPicker) return copyMedia(selection, options);
    phone.kept.pendingPick = copyMedia(selection, options);
    phone.kill();
  }

  async function getPendingResultAsync() {
    const { pendingPick = null } = phone.kept;
    phone.kept.pendingPick = undefined;
    return pendingPick;
  }

  async function launchImageLibraryAsync(options) {
    const limit = options.allowsMultipleSelection ? options.selectionLimit || Infinity : 1;
    return launch('photos', options, limit);
  }

  async function launchCameraAsync(options) {
    if (phone.options.allowsCamera === false)
      throw Object.assign(new Error('User rejected permissions'), { code: 'ERR_USER_REJECTED_PERMISSIONS' });
    return launch('camera', options, 1);
  }

  async function getDocumentAsync(options) {
    const files = await select('files', options, options.multiple ? Infinity : 1);
    const assets = files.map(({ bytes, name, mimeType = mimeTypeOf(name), size = bytes.length }) => {
      const copy = `cache/DocumentPicker/${randomUUID()}${extname(name)}`;
      const uri = options.copyToCacheDirectory ? phone.writeFile(copy, bytes) : phone.provideFile(bytes);
      return { uri, name, mimeType, size, lastModified: Date.now() };
    });
    return assets.length > 0 ? { canceled: false, assets } : CANCELED;
  }

  return {
    expoModules: {
      ExponentImagePicker: { launchImageLibraryAsync, launchCameraAsync, getPendingResultAsync },
      ExpoDocumentPicker: { getDocumentAsync },
    },
    controls: {
      /** `{picker, …options}` for each picker that the app has opened. */
      openedPickers,
      /**
       * Sets what the user selects in the next picker: a list of `{name, bytes, mimeType, size}`, or an error. A
       * provider may report `null` for the last two. Without a selection, the user cancels. A promise delays it.
       */
      willPick: (selection) => void selections.push(selection),
    },
  };
}
