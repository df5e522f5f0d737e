// Entry point of @parley/client/react-native/expo/video: picks videos, and plays them with expo-video.
import { VideoExportPreset } from 'expo-image-picker';
import { createVideoPlayer, useVideoPlayer, VideoView } from 'expo-video';
import { createElement, useEffect } from 'react';
import { sleep } from '../../transfer.js';
import { pickFromLibrary } from './pickers.js';
import { platform } from './platform.js';
import { toJpeg } from './shrink.js';

/** @typedef {Required<import('../ui/index.js').VideoService>} VideoService */

const SOURCE_MS = 250;

/**
 * iOS converts its HEVC, which many browsers cannot play. Android returns the original.
 * @type {import('expo-image-picker').ImagePickerOptions}
 */
const VIDEOS = { mediaTypes: ['videos'], videoExportPreset: VideoExportPreset.H264_1280x720 };

/** @type {VideoService['pick']} */
const pick = (options) => platform.withoutLeftVideos(() => pickFromLibrary(options, VIDEOS, 'video/mp4'));

/** @type {VideoService['poster']} */
async function poster({ uri, name }, { maxSide }) {
  const player = createVideoPlayer(null);
  try {
    await player.replaceAsync({ uri });
    const grab = async () => (await player.generateThumbnailsAsync([0], { maxWidth: maxSide, maxHeight: maxSide }))[0];
    // iOS returns no frame until its main thread has installed the source.
    const frame = (await grab()) ?? (await sleep(SOURCE_MS).then(grab));
    return await toJpeg(frame, name, maxSide).finally(() => frame.release());
  } finally {
    player.release();
  }
}

/** @param {import('../ui/index.js').VideoPlayerProps} props */
function Player({ uri, label, style, onError }) {
  const player = useVideoPlayer({ uri });
  useEffect(() => void player.play(), [player]);
  useEffect(() => {
    if (player.status === 'error') onError();
    const subscription = player.addListener('statusChange', ({ status }) => status === 'error' && onError());
    return () => subscription.remove();
  }, [player, onError]);
  return createElement(VideoView, { player, style, accessibilityLabel: label, contentFit: 'contain' });
}

/** @type {VideoService} */
export const video = { pick, poster, Player };
