/**
 * The public API of @parley/client/react-native/expo/audio. It imports expo-audio, and modules of
 * `@parley/client/react-native/expo`.
 * @module @parley/client/react-native/expo/audio
 */
import type { AudioService } from '../ui/index.js';

/** Adds voice messages: `{ ...services, audio }`. The app must declare the microphone's permission. */
export declare const audio: Required<AudioService>;
