// Entry point of @parley/client/react-native/expo/audio: records and plays voice messages with expo-audio.
import {
  AudioModule,
  createAudioPlayer,
  RecordingPresets,
  requestRecordingPermissionsAsync,
  setAudioModeAsync,
} from 'expo-audio';
import { Platform } from 'react-native';
import { platform } from './platform.js';

/** @typedef {Required<import('../ui/index.js').AudioService>} AudioService */

const STATUS_MS = 200;

/** iOS records only in a mode that allows it, and would mute a player while the phone is silent. */
const setMode = (/** @type {boolean} */ allowsRecording) =>
  setAudioModeAsync({ allowsRecording, playsInSilentMode: true, interruptionMode: 'doNotMix' });

/** Records AAC in MP4, which the web app also prefers. The constructors take flat options. @param {number} bitRate */
function createRecorder(bitRate) {
  const { ios, android, web: _, ...preset } = RecordingPresets.HIGH_QUALITY;
  const own = Platform.select(/** @type {Record<string, object>} */ ({ ios, android, web: { mimeType: 'audio/mp4' } }));
  /** @type {typeof AudioModule.AudioRecorder} */
  const Recorder = AudioModule.AudioRecorder ?? /** @type {any} */ (AudioModule).AudioRecorderWeb;
  return new Recorder({ ...preset, ...own, numberOfChannels: 1, bitRate, isMeteringEnabled: true });
}

/** @type {AudioService['record']} */
async function record({ bitsPerSecond }) {
  const { granted } = await requestRecordingPermissionsAsync();
  if (!granted) throw Object.assign(new Error('the microphone is not allowed'), { name: 'NotAllowedError' });
  await setMode(true);
  const recorder = createRecorder(bitsPerSecond);
  async function close() {
    const { uri } = recorder;
    recorder.release();
    if (uri) platform.deleteRecording(uri);
    await setMode(false).catch(() => {}); // the recording is complete, and the next use sets the mode again
  }
  try {
    await recorder.prepareToRecordAsync();
    if (recorder.uri) platform.markRecording(recorder.uri);
    recorder.record();
  } catch (error) {
    await close();
    throw error;
  }
  return {
    status() {
      const { durationMillis, metering = -Infinity } = recorder.getStatus();
      return { seconds: durationMillis / 1000, level: Math.min(1, 10 ** (metering / 20)) };
    },
    async stop() {
      try {
        await recorder.stop();
        return await platform.readRecording(recorder.uri ?? '');
      } finally {
        await close();
      }
    },
  };
}

/** @type {AudioService['createPlayer']} */
async function createPlayer(uri, onStatus) {
  await setMode(false);
  const player = createAudioPlayer({ uri }, { updateInterval: STATUS_MS });
  const subscription = player.addListener('playbackStatusUpdate', (status) =>
    onStatus({
      isPlaying: status.playing,
      seconds: status.currentTime,
      duration: status.duration,
      hasEnded: status.didJustFinish,
      hasFailed: Boolean(status.error) || status.playbackState === 'failed',
    }),
  );
  return {
    play: () => player.play(),
    pause: () => player.pause(),
    seek: (seconds) => player.seekTo(seconds),
    setSpeed: (factor) => player.setPlaybackRate(factor, 'high'),
    close() {
      subscription.remove();
      player.pause();
      player.remove();
      player.release();
    },
  };
}

/** @type {AudioService} */
export const audio = { record, createPlayer };
