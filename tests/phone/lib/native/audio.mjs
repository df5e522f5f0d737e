// expo-audio's AudioModule.kt. Time passes only when a test says so, with speak() and a player's advance().
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isMedia, m4a } from '../photos.mjs';
import { SharedObject } from '../shared_object.mjs';

export default function audio(phone) {
  const { engine, options } = phone;
  const players = new Set();
  const recorders = new Set();
  let isGranted = false;
  const audioMode = { playsInSilentMode: true, shouldPlayInBackground: false, interruptionMode: null };

  function requireAlive(object) {
    if (!players.has(object) && !recorders.has(object))
      throw new Error('Cannot use shared object that was already released');
  }

  class AudioRecorder extends SharedObject {
    uri = '';
    isRecording = false;
    isPaused = false;
    heard = { seconds: 0, decibels: -160, bytes: '' };
    #name;
    #options;

    constructor(given) {
      super();
      this.#options = given;
      recorders.add(this);
    }

    async prepareToRecordAsync() {
      if (!isGranted) throw new Error('RECORD_AUDIO permission has not been granted');
      const { outputFormat, audioEncoder, extension } = this.#options;
      if (outputFormat !== 'mpeg4' || audioEncoder !== 'aac') engine.report('Android would record AMR in 3GP');
      this.#name = `cache/Audio/recording-${randomUUID()}${extension}`;
      this.uri = phone.writeFile(this.#name, '');
    }

    record() {
      if (options.recorderFailsAt === 'record') throw new Error('start failed');
      this.isRecording = Boolean(this.uri);
    }

    getStatus() {
      requireAlive(this);
      const { isRecording, heard } = this;
      const level = isRecording && this.#options.isMeteringEnabled && { metering: heard.decibels };
      return { isRecording, durationMillis: isRecording || this.isPaused ? heard.seconds * 1000 : 0, ...level };
    }

    async stop() {
      requireAlive(this);
      this.isRecording = false;
      phone.writeFile(this.#name, this.heard.bytes);
      if (options.recorderFailsAt === 'stop') throw new Error('stop failed');
      return { canRecord: false, isRecording: false, ...(options.recorderFailsAt !== 'result' && { url: this.uri }) };
    }

    release() {
      recorders.delete(this);
    }
  }

  class AudioPlayer extends SharedObject {
    static missing = ['replace'];
    playing = false;
    currentTime = 0;
    playbackRate = 1;

    constructor({ uri }) {
      super();
      Object.assign(this, { uri, bytes: readFileSync(new URL(uri)) });
      players.add(this);
    }

    // The duration is unknown, as it is in a browser's WebM.
    #change(change, event) {
      requireAlive(this);
      const { playing, currentTime } = Object.assign(this, change);
      const status = { playing, currentTime, duration: 0, didJustFinish: false, error: null, ...event };
      engine.post(() => this.emit('playbackStatusUpdate', engine.copyIn(status)));
    }

    play() {
      if (isMedia(this.bytes)) this.#change({ playing: true });
      else this.#change({}, { error: 'Source error' });
    }

    pause() {
      this.#change({ playing: false });
    }

    async seekTo(currentTime) {
      this.#change({ currentTime });
    }

    setPlaybackRate(playbackRate) {
      this.#change({ playbackRate });
    }

    remove() {} // it only ends the module's bookkeeping

    release() {
      players.delete(this);
    }

    /** For tests. Without an argument, the file ends. */
    advance(seconds) {
      if (seconds) this.#change({ currentTime: this.currentTime + seconds });
      else this.#change({ playing: false }, { didJustFinish: true });
    }
  }

  async function requestRecordingPermissionsAsync() {
    isGranted = options.allowsMicrophone !== false;
    return { granted: isGranted, status: isGranted ? 'granted' : 'denied', canAskAgain: true, expires: 'never' };
  }

  async function setAudioModeAsync({ playsInSilentMode = true, shouldPlayInBackground = false, interruptionMode }) {
    interruptionMode ??= audioMode.interruptionMode;
    Object.assign(audioMode, { playsInSilentMode, shouldPlayInBackground, interruptionMode });
  }

  const runningRecorder = () => [...recorders].find(({ isRecording }) => isRecording);

  return {
    expoModules: {
      ExpoAudio: { AudioPlayer, AudioRecorder, requestRecordingPermissionsAsync, setAudioModeAsync },
    },
    controls: {
      audioMode,
      /** Pauses the recorder without an event, as iOS does at a call. */
      interruptRecording: () => void Object.assign(runningRecorder(), { isRecording: false, isPaused: true }),
      /** Reports an error of the running recorder. */
      breakRecording() {
        const recorder = runningRecorder();
        engine.post(() => recorder.emit('recordingStatusUpdate', engine.copyIn({ isFinished: true, hasError: true })));
      },
      /** The players that the app has not released. */
      get audioPlayers() {
        return [...players];
      },
      get usesMicrophone() {
        return recorders.size > 0;
      },
      /** Lets the running recording last longer. `bytes` is the file that it then results in. */
      speak(seconds, { decibels = -10, bytes = m4a() } = {}) {
        const recorder = runningRecorder();
        recorder.heard = { seconds: recorder.heard.seconds + seconds, decibels, bytes };
      },
    },
  };
}
