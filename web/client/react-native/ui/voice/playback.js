// The one audio file that the app is playing. It lives outside React, so that it continues when its row scrolls away.
import { loadFile } from '../../../react/file_url.js';
import { Store } from '../composer/store.js';

/**
 * @typedef {object} Track
 * @property {string} key
 * @property {import('../../../index.js').Client} client
 * @property {import('../../../react/index.js').FileSource} source
 * @property {import('../index.js').AudioService} audio
 * @property {() => void} onUnplayable
 */

const SPEEDS = [1, 1.5, 2];
export const STOPPED = { key: '', isLoading: false, isPlaying: false, seconds: 0, duration: 0, speed: 1 };

/** @extends {Store<typeof STOPPED>} */
class Playback extends Store {
  /** @type {import('../index.js').AudioPlayer | undefined} */
  #player;
  /** @type {(() => void)[]} Each track has its own list, so a late result can tell that its track has ended. */
  #cleanups = [];

  /** Rejects if the file cannot be loaded. @param {Track} track */
  async start(track, seconds = 0) {
    const { key, client, source, audio } = track;
    this.stop();
    const cleanups = this.#cleanups;
    const isCurrent = () => cleanups === this.#cleanups;
    const atEnd = (/** @type {() => void} */ cleanup) => (isCurrent() ? cleanups.push(cleanup) : cleanup());
    this.set({ key, isLoading: true, seconds });
    atEnd(
      client.on('changed', ({ chat, seq, deleted, hidden }) => {
        if ((deleted || hidden) && 'seq' in source && source.chat === chat && source.seq === seq) this.stop();
      }),
    );
    const download = new AbortController();
    atEnd(() => download.abort());
    try {
      const file = await loadFile(client, source, { signal: download.signal });
      atEnd(() => file.release?.());
      if (!isCurrent()) return;
      const player = await audio.createPlayer(file.uri, (status) => isCurrent() && this.#update(track, status));
      atEnd(() => player.close());
      if (isCurrent() && seconds > 0) await player.seek(seconds);
      if (!isCurrent()) return;
      this.#player = player;
      player.setSpeed(this.state.speed);
      player.play();
      this.set({ isLoading: false });
    } catch (error) {
      if (!isCurrent()) return;
      this.stop();
      throw error;
    }
  }

  /** @param {Track} track @param {import('../index.js').AudioStatus} status */
  #update(track, { isPlaying, seconds, duration, hasEnded, hasFailed }) {
    if (hasEnded || hasFailed) this.stop();
    else this.set({ isPlaying, seconds, duration: Number.isFinite(duration) ? Math.max(0, duration) : 0 });
    if (hasFailed) track.onUnplayable();
  }

  resume() {
    this.#player?.play();
  }

  /** A track that is still loading must not start afterwards. */
  pause() {
    if (this.#player) this.#player.pause();
    else this.stop();
  }

  /** @param {number} seconds */
  seek(seconds) {
    return this.#player?.seek(seconds);
  }

  nextSpeed() {
    const speed = SPEEDS[(SPEEDS.indexOf(this.state.speed) + 1) % SPEEDS.length];
    this.#player?.setSpeed(speed);
    this.set({ speed });
  }

  stop() {
    const cleanups = this.#cleanups;
    this.#cleanups = [];
    this.#player = undefined;
    for (const cleanup of cleanups.reverse()) cleanup();
    this.set({ ...STOPPED, speed: this.state.speed });
  }
}

export const playback = new Playback(STOPPED);
