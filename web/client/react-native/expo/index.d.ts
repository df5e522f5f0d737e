/**
 * The public API of @parley/client/react-native/expo: the services of the screens, for an Expo app. It imports
 * expo-clipboard, expo-document-picker, expo-file-system, expo-image-manipulator, expo-image-picker and expo-sharing.
 * @module @parley/client/react-native/expo
 */
import type { Services } from '../ui/index.js';

/** Pass it to `ParleyUi`. To replace or remove one service, copy the object: `{ ...services, copy: undefined }`. */
export declare const services: Required<Omit<Services, 'openLink'>>;

/**
 * Deletes the files that the services have written. They are not encrypted, even if their chat is. Call it when the app
 * starts, and at logout.
 */
export declare function deleteTemporaryFiles(): Promise<void>;
