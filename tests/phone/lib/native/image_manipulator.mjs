// expo-image-manipulator's ImageManipulatorModule.kt. A bitmap is only a size. Its loader turns a photo upright, and
// Bitmap.compress() writes no metadata.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { jpeg, uprightSize } from '../photos.mjs';
import { SharedObject } from '../shared_object.mjs';

const BYTES_PER_PIXEL = 0.05;

function load(uri) {
  if (uri instanceof SharedObject) return uri; // a bitmap of another module
  try {
    return uprightSize(readFileSync(new URL(uri)));
  } catch {
    throw Object.assign(new Error(`Could not load the image: ${uri}`), { code: 'ERR_IMAGE_LOADING_FAILED' });
  }
}

// Glide's centerInside()
function fitted({ width, height }, { maxWidth = Infinity, maxHeight = Infinity } = {}) {
  const scale = Math.min(1, maxWidth / width, maxHeight / height);
  return { width: Math.max(1, Math.round(width * scale)), height: Math.max(1, Math.round(height * scale)) };
}

// ResizeTransformer.kt
function resized(bitmap, options) {
  const ratio = bitmap.width / bitmap.height;
  const width = Math.trunc(options.width ?? options.height * ratio);
  const height = Math.trunc(options.height ?? options.width / ratio);
  if (!(width > 0 && height > 0)) throw new Error('width and height must be > 0');
  return { width, height };
}

export default function imageManipulator(phone) {
  const unreleased = new Set();
  const decodedSizes = [];

  class Releasable extends SharedObject {
    constructor() {
      super();
      unreleased.add(this);
    }

    release() {
      unreleased.delete(this);
    }
  }

  function requireAlive(object) {
    if (!unreleased.has(object)) throw new Error('Cannot use shared object that was already released');
  }

  class Image extends Releasable {
    constructor({ width, height }) {
      super();
      Object.assign(this, { width, height });
    }

    async saveAsync({ format = 'jpeg' } = {}) {
      requireAlive(this);
      if (format !== 'jpeg') throw new Error(`the bench cannot write the format ${format}`);
      const { width, height } = this;
      const bytes = jpeg({ width, height, size: Math.ceil(width * height * BYTES_PER_PIXEL) });
      return { uri: phone.writeFile(`cache/ImageManipulator/${randomUUID()}.jpg`, bytes), width, height, base64: null };
    }
  }

  class Context extends Releasable {
    static missing = ['rotate', 'flip', 'crop', 'reset'];
    #uri;
    #bounds;
    #sizes = [];

    constructor(uri, bounds) {
      super();
      this.#bounds = bounds;
      this.#uri = uri;
    }

    resize(options) {
      requireAlive(this);
      this.#sizes.push(options);
      return this;
    }

    async renderAsync() {
      requireAlive(this);
      const bitmap = fitted(load(this.#uri), this.#bounds);
      decodedSizes.push(bitmap);
      return new Image(this.#sizes.reduce(resized, bitmap));
    }
  }

  return {
    expoModules: { ExpoImageManipulator: { Context, Image, manipulate: (uri, bounds) => new Context(uri, bounds) } },
    controls: {
      /** The size at which each image was decoded. */
      decodedSizes,
      /** The number of decoded images and their contexts that the app has not released. */
      get bitmapCount() {
        return unreleased.size;
      },
    },
  };
}
