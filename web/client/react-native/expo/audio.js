// Entry point of @parley/client/react-native/expo/audio: records and plays voice messages with expo-audio.
import { AudioModule, createAudioPlayer, RecordingPresets, requestRecordingPermissionsAsync } from 'expo-audio';
import { Platform } from 'react-native';
import { modeHold } from './audio_mode.js';
import { platform } from './platform.js';

/**
 * @typedef {Required<import('../ui/index.js').AudioService>} AudioService
 * @typedef {ReturnType<typeof modeHold>} Hold
 */

const STATUS_MS = 200;

/** Both phones write AAC in an unfragmented MP4. The constructors take flat options. @param {number} bitRate */
function createRecorder(bitRate) {
  const { ios, android, web: _, ...preset } = RecordingPresets.HIGH_QUALITY;
  const own = Platform.select(/** @type {Record<string, object>} */ ({ ios, android, web: { mimeType: 'audio/mp4' } }));
  /** @type {typeof AudioModule.AudioRecorder} */
  const Recorder = AudioModule.AudioRecorder ?? /** @type {any} */ (AudioModule).AudioRecorderWeb;
  return new Recorder({ ...preset, ...own, numberOfChannels: 1, bitRate, isMeteringEnabled: true });
}

/** @param {number} bitRate @param {Hold} mode @returns {ReturnType<AudioService['record']>} */
async function record(bitRate, mode) {
  const { granted } = await requestRecordingPermissionsAsync();
  if (!granted) throw Object.assign(new Error('the microphone is not allowed'), { name: 'NotAllowedError' });
  const recorder = createRecorder(bitRate);
  const letSleep = platform.keepScreenOn();
  let hasFailed = false;
  let hasStarted = false;
  const subscription = recorder.addListener('recordingStatusUpdate', ({ hasError, mediaServicesDidReset }) => {
    hasFailed ||= hasError || Boolean(mediaServicesDidReset); // after a reset, iOS has replaced the file
  });
  async function close() {
    const { uri } = recorder;
    letSleep();
    subscription.remove();
    recorder.release();
    if (uri) platform.deleteRecording(uri);
    await mode.release();
  }
  try {
    await mode.take();
    await recorder.prepareToRecordAsync();
    if (recorder.uri) platform.markRecording(recorder.uri);
    recorder.record();
    hasStarted = recorder.getStatus().isRecording; // a browser starts later
  } catch (error) {
    await close();
    throw error;
  }
  return {
    status() {
      const { durationMillis, isRecording, metering = -Infinity } = recorder.getStatus();
      hasStarted ||= isRecording;
      // At a call or an alarm, iOS pauses the recorder without an event.
      const isInterrupted = hasFailed || (hasStarted && !isRecording);
      return { seconds: durationMillis / 1000, level: Math.min(1, 10 ** (metering / 20)), isInterrupted };
    },
    async stop() {
      try {
        // Only Android has a result. It lacks the URL if the file is unusable.
        const result = /** @type {{url?: string} | void} */ (await recorder.stop());
        if (hasFailed || (result && !result.url)) throw new Error('the recording has failed');
        return await platform.readRecording(recorder.uri ?? '');
      } finally {
        await close();
      }
    },
  };
}

/**
 * @param {string} uri @param {(status: import('../ui/index.js').AudioStatus) => void} onStatus @param {Hold} mode
 * @returns {import('../ui/index.js').AudioPlayer}
 */
function createPlayer(uri, onStatus, mode) {
  const player = createAudioPlayer({ uri }, { updateInterval: STATUS_MS });
  let isWanted = false;
  /** @type {(() => void) | undefined} */
  let letSleep;

  /** @param {boolean} isOn */
  function keepScreen(isOn) {
    if (isOn) {
      letSleep ??= platform.keepScreenOn();
    } else {
      letSleep?.();
      letSleep = undefined;
    }
  }

  async function play() {
    isWanted = true;
    try {
      await mode.take();
      if (isWanted) player.play();
    } catch (error) {
      console.warn(`parley: cannot play: ${error}`); // as during a call; the player stays paused
      await mode.release();
    }
  }

  function pause() {
    isWanted = false;
    player.pause();
    mode.release();
  }

  const subscription = player.addListener('playbackStatusUpdate', (status) => {
    keepScreen(status.playing);
    onStatus({
      isPlaying: status.playing,
      seconds: status.currentTime,
      duration: status.duration,
      hasEnded: status.didJustFinish,
      hasFailed: Boolean(status.error) || status.playbackState === 'failed',
    });
  });
  return {
    play,
    pause,
    seek: (seconds) => player.seekTo(seconds),
    setSpeed: (factor) => player.setPlaybackRate(factor, 'high'),
    close() {
      subscription.remove();
      keepScreen(false);
      pause();
      player.remove();
      player.release();
    },
  };
}

/** @type {typeof import('./audio.js').createAudio} */
export function createAudio({ appMode } = {}) {
  const appModeOf = typeof appMode === 'function' ? appMode : () => appMode;
  return {
    record: ({ bitsPerSecond }) => record(bitsPerSecond, modeHold(true, appModeOf)),
    createPlayer: async (uri, onStatus) => createPlayer(uri, onStatus, modeHold(false, appModeOf)),
  };
}

// An app that plays its own sounds on a silent iPhone would be muted by Expo's initial mode.
export const audio = createAudio({ appMode: { playsInSilentMode: true, interruptionMode: 'doNotMix' } });
