/**
 * The public API of @parley/client/react-native/expo/audio. It imports expo-audio, and modules of
 * `@parley/client/react-native/expo`.
 * @module @parley/client/react-native/expo/audio
 */
import type { AudioMode } from 'expo-audio';
import type { AudioService } from '../ui/index.js';

/** Adds voice messages: `{ ...services, audio }`. The app must declare the microphone's permission. */
export declare const audio: Required<AudioService>;

/**
 * Returns `audio` for an app that calls `setAudioModeAsync` itself. Recording and playing change that mode, and Expo
 * cannot read it. Afterwards, the service sets `appMode`, or else Expo's initial mode.
 */
export declare function createAudio(options?: {
  appMode?: Partial<AudioMode> | (() => Partial<AudioMode>);
}): Required<AudioService>;
