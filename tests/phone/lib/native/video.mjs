// expo-video's VideoModule.kt. It checks only a file's container, and every video has the same size.
import { readFileSync } from 'node:fs';
import { isMedia } from '../photos.mjs';
import { SharedObject } from '../shared_object.mjs';
import { View } from '../view.mjs';
import { onDisk } from './file_system.mjs';

export const VIDEO_SIZE = { width: 1280, height: 720 };

export default function video({ engine }) {
  const players = new Set();

  class VideoThumbnail extends SharedObject {}

  class VideoPlayer extends SharedObject {
    static missing = ['replace'];
    status = 'idle';
    playing = false;

    constructor(source) {
      super();
      players.add(this);
      if (source) this.#load(source);
    }

    get bytes() {
      return readFileSync(new URL(this.uri));
    }

    #load({ uri }) {
      Object.assign(this, { uri, isMedia: isMedia(onDisk(uri).subarray(0, 8)), status: 'loading' });
      engine.post(() => {
        this.status = this.isMedia ? 'readyToPlay' : 'error';
        this.emit('statusChange', engine.copyIn({ status: this.status }));
      });
    }

    async replaceAsync(source) {
      this.#load(source);
    }

    play() {
      this.playing = true;
    }

    async generateThumbnailsAsync(times, { maxWidth, maxHeight }) {
      if (!this.uri) throw new Error('Video source is not set');
      if (!this.isMedia) throw new Error('setDataSource failed');
      const { width, height } = VIDEO_SIZE;
      const scale = Math.min(1, maxWidth / width, maxHeight / height);
      return Array.from(times, () =>
        Object.assign(new VideoThumbnail(), { width: width * scale, height: height * scale }),
      );
    }

    release() {
      players.delete(this);
    }
  }

  return {
    expoModules: { ExpoVideo: { VideoPlayer, VideoThumbnail, ViewPrototypes: {} } },
    views: { ViewManagerAdapter_ExpoVideo_SurfaceVideoView: View },
    controls: {
      /** The players that the app has not released. */
      get videoPlayers() {
        return [...players];
      },
    },
  };
}
