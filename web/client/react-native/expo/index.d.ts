/**
 * The public API of @parley/client/react-native/expo: the services of the screens, for an Expo app. It imports
 * expo-clipboard, expo-document-picker, expo-file-system, expo-image-manipulator, expo-image-picker and expo-sharing.
 * @module @parley/client/react-native/expo
 */
import type { FileStore } from '../index.js';
import type { OptionalServices, Services } from '../ui/index.js';

/** Pass it to `ParleyUi`. To replace or remove one service, copy the object: `{ ...services, copy: undefined }`. */
export declare const services: Required<Omit<Services, 'openLink'>>;

/**
 * Deletes the files that the services have written. They are not encrypted, even if their chat is. Call it when the app
 * starts, and at logout.
 */
export declare function deleteTemporaryFiles(): Promise<void>;

/** Adds the camera to the composer: `{ ...services, takePhoto }`. The app must declare the camera's permission. */
export declare const takePhoto: Required<OptionalServices>['takePhoto'];

/**
 * Returns the value of the client's option `files`, or undefined in a browser. Use a separate `name` for each database,
 * because a client deletes the files that its database does not name. `logout()` and `erase()` delete all of them.
 */
export declare function fileStore(
  name: string,
  options?: {
    /** The folder for unsent files, as a `file:` URL. Default: the app's documents, which backups include. */
    directory?: string;
  },
): FileStore | undefined;
