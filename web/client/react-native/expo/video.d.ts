/**
 * The public API of @parley/client/react-native/expo/video. It imports expo-video, and modules of
 * `@parley/client/react-native/expo`.
 * @module @parley/client/react-native/expo/video
 */
import type { VideoService } from '../ui/index.js';

/** Adds picking and playing videos: `{ ...services, video }`. */
export declare const video: Required<VideoService>;
