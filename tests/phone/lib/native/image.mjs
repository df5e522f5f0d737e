// Image. It reads the source, and fails unless that is a PNG, GIF or JPEG. Like the real one, it never sizes itself.
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { View } from '../view.mjs';

/** Returns the size in an image's header. */
export function imageSize(bytes) {
  const starts = (text, at = 0) => bytes.toString('latin1', at, at + text.length) === text;
  if (starts('PNG', 1)) return { width: bytes.readUInt32BE(16), height: bytes.readUInt32BE(20) };
  if (starts('GIF')) return { width: bytes.readUInt16LE(6), height: bytes.readUInt16LE(8) };
  for (let at = 2; starts('\xff\xd8') && at + 9 <= bytes.length; at += 2 + bytes.readUInt16BE(at + 2)) {
    const isFrameHeader = [0xc0, 0xc1, 0xc2].includes(bytes[at + 1]);
    if (isFrameHeader) return { width: bytes.readUInt16BE(at + 7), height: bytes.readUInt16BE(at + 5) };
  }
  throw new Error('unknown image format');
}

export default function image(phone) {
  let gate;

  async function load(uri) {
    await gate;
    if (uri.startsWith('data:')) return imageSize(Buffer.from(uri.slice(uri.indexOf(',') + 1), 'base64'));
    if (uri.startsWith('file:')) return imageSize(readFileSync(new URL(uri)));
    if (!uri.includes(':')) return { width: 24, height: 24 }; // a resource of the app
    const response = await phone.network.request(uri);
    const bytes = await buffer(response.body);
    if (response.status !== 200) throw new Error(`Unexpected HTTP code ${response.status}`);
    return imageSize(bytes);
  }

  class Image extends View {
    uri;
    /** `loading`, `loaded` or `failed`. */
    status;

    mounted() {
      super.mounted();
      const uri = (this.props.source ?? this.props.src)?.[0]?.uri;
      // ReactImageView requests nothing until it has a size.
      if (!uri || uri === this.uri || (this.frame.width === 0 && this.frame.height === 0)) return;
      Object.assign(this, { uri, status: 'loading' });
      this.#notify('topLoadStart');
      load(uri).then(
        (size) => this.#finish(uri, 'loaded', 'topLoad', { source: { uri, ...size } }),
        (error) => this.#finish(uri, 'failed', 'topError', { error: error.message }),
      );
    }

    #finish(uri, status, event, payload) {
      if (uri !== this.uri) return;
      this.status = status;
      this.#notify(event, payload);
      this.#notify('topLoadEnd');
    }

    #notify(event, payload) {
      if (this.props.shouldNotifyLoadEvents) this.emit(event, payload);
    }
  }

  return {
    views: { RCTImageView: Image },
    modules: {
      ImageLoader: {
        getConstants: () => ({}),
        getSize: load,
        getSizeWithHeaders: load,
        prefetchImage: async (uri) => Boolean(await load(uri)),
      },
    },
    controls: {
      /** Keeps images from loading until the returned function is called. */
      holdImages() {
        let release;
        gate = new Promise((resolve) => (release = resolve));
        return release;
      },
    },
  };
}
