// Holds downloaded photos in memory. An <img> with the server's URL would leave them in the browser's HTTP cache, which
// a logout cannot erase. Does not use the DOM.
import { isCleared } from '../../client/view/deleted_chats.js';

/** @typedef {{chat: string, seq: number, bytes: number, url: Promise<string>}} Photo */

export const PHOTO_BYTES_MAX = 100000000;
// Any other type is replaced, so that no file can run scripts in this origin. An <img> detects the format by itself.
const SAFE_TYPE = /^image\/(avif|gif|jpeg|png|webp)$/;

export class PhotoCache {
  /** @type {Map<string, Photo>} The most recently used one is last. */
  #photos = new Map();
  #client;

  /** @param {import('../view_model.js').Model} model */
  constructor(model) {
    this.#client = model.client;
    model.listen('changed', ({ chat, seq, deleted }) => {
      if (deleted) this.#drop((photo) => photo.chat === chat && photo.seq === seq);
    });
    model.listen('gap', () => this.#drop((photo) => isCleared(model.client, photo)));
    model.listen('connection', ({ erased }) => void (erased && this.#drop(() => true)));
  }

  /**
   * Returns a URL for the file, or undefined if it is no photo.
   * @param {string} chat @param {number} seq @param {import('../../client/index.js').Attachment} [file]
   */
  url(chat, seq, file) {
    if (!file?.contentType?.startsWith('image/')) return undefined;
    const key = `${chat} ${seq} ${file.ref}`;
    const photo = this.#photos.get(key) ?? {
      chat,
      seq,
      bytes: file.size ?? 0,
      url: this.#download(chat, seq, file.ref),
    };
    this.#photos.delete(key);
    let excess = [...this.#photos.values()].reduce((sum, { bytes }) => sum + bytes, photo.bytes - PHOTO_BYTES_MAX);
    this.#drop(({ bytes }) => {
      const isDropped = excess > 0;
      excess -= bytes;
      return isDropped;
    });
    this.#photos.set(key, photo);
    const forget = () => this.#drop((one) => one === photo);
    photo.url.then((url) => url.startsWith('blob:') || forget(), forget);
    return photo.url;
  }

  /** @param {string} chat @param {number} seq @param {string} ref */
  async #download(chat, seq, ref) {
    const link = await this.#client.fileUrl(chat, seq, ref);
    const blob = await this.#client.file(chat, seq, ref).catch(() => undefined);
    if (blob)
      return URL.createObjectURL(
        blob.slice(0, blob.size, SAFE_TYPE.test(blob.type) ? blob.type : 'application/octet-stream'),
      );
    if (new URL(link).origin !== location.origin) return link; // the bucket may lack a CORS rule for GET
    throw Object.assign(new Error('the download failed'), { name: 'offline' }); // its upload may still be running
  }

  /** @param {(photo: Photo) => boolean} isUnused Called for the oldest photo first. */
  #drop(isUnused) {
    for (const [key, photo] of this.#photos) {
      if (!isUnused(photo)) continue;
      this.#photos.delete(key);
      photo.url.then(URL.revokeObjectURL, () => {});
    }
  }
}
