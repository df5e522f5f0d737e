/**
 * The public API of @parley/client/react-native/expo/audio. It imports expo-audio, and modules of
 * `@parley/client/react-native/expo`.
 * @module @parley/client/react-native/expo/audio
 */
import type { AudioMode } from 'expo-audio';
import type { AudioService } from '../ui/index.js';

/**
 * Adds voice messages: `{ ...services, audio: createAudio() }`. The app must declare the microphone's permission.
 *
 * Recording and playing change Expo's audio mode, which cannot be read. Afterwards, the service sets `appMode`, or else
 * Expo's initial mode. If the app calls `setAudioModeAsync`, pass the same mode here.
 */
export declare function createAudio(options?: {
  appMode?: Partial<AudioMode> | (() => Partial<AudioMode>);
}): Required<AudioService>;

/** Like `createAudio()`, but it leaves the mode at `playsInSilentMode` and `doNotMix`. */
export declare const audio: Required<AudioService>;
