// An external store for useFile(): the URL of one sent or pending file.
import { ParleyError } from '../errors.js';
import { Retry } from '../view/retry.js';

/**
 * @typedef {import('../index.js').Client & Partial<Pick<PhoneClient, FileMethod>>} Client
 * @typedef {'fileDataUrl' | 'pendingFileUrl' | 'hasFileStore' | 'localFile'} FileMethod
 * @typedef {import('../react-native/index.js').Client} PhoneClient
 * @typedef {import('./index.js').FileSource} Source
 * @typedef {Omit<import('./index.js').FileUrl, 'retry'>} State
 * @typedef {typeof loadFile} Loader
 */

/** @param {Source | null | undefined} source */
function keyOf(source) {
  if (!source) return '';
  return 'attachment' in source ? `${source.chat} ${source.seq} ${source.attachment.ref}` : source.id;
}

/** @param {Omit<import('../index.js').Attachment, 'ref'>} file */
const descriptionOf = ({ name, contentType, size, width, height }) =>
  JSON.stringify([name || '', contentType, size, width || 0, height || 0]);

/** @param {Client} client @param {Source} source */
async function urlOf(client, source) {
  if (!('attachment' in source)) {
    if (client.pendingFileUrl) return client.pendingFileUrl(source.id);
    throw new ParleyError({ name: 'unsupported', message: 'only the offline client has pending files' });
  }
  const { chat, seq, attachment } = source;
  if (client.fileDataUrl) return client.fileDataUrl(chat, seq, attachment.ref);
  // An object URL has the page's origin. Only a decrypted file is sure to have a type that cannot run scripts.
  if (!attachment.key) return client.fileUrl(chat, seq, attachment.ref);
  return URL.createObjectURL(await client.file(chat, seq, attachment.ref));
}

/**
 * @param {Client} client @param {Source} source @param {import('../react-native/index.js').DownloadOptions} [options]
 * @returns {Promise<{uri: string, release?: () => void}>}
 */
export async function loadFile(client, source, options) {
  if (client.hasFileStore && client.localFile) return client.localFile(source, options);
  const uri = await urlOf(client, source);
  return uri.startsWith('blob:') ? { uri, release: () => URL.revokeObjectURL(uri) } : { uri };
}

export class FileUrlStore {
  #client;
  #source;
  #loader;
  #retry;
  /** @type {State} */
  #state;
  /** @type {(() => void) | undefined} */
  #release;
  #changed = () => {};
  /** @type {AbortController | undefined} A later load, or the end of the subscription, cancels a running load. */
  #loading;

  /**
   * @param {Client} client @param {Source | null | undefined} source @param {Loader} [loader]
   * @param {string} [url] If it is already known.
   */
  constructor(client, source, loader = loadFile, url) {
    this.#loader = loader;
    this.#retry = new Retry(client);
    this.#client = client;
    this.#source = source;
    this.#state = { url, loading: Boolean(source) && !url, error: null };
    this.initial = this.#state;
  }

  /**
   * Returns the store for a source, which is this one if the file is the same. An attachment takes over the URL of the
   * pending file that it replaces.
   * @param {Client} client @param {Source | null | undefined} source
   */
  storeFor(client, source) {
    if (client !== this.#client) return new FileUrlStore(client, source, this.#loader);
    const old = this.#source;
    if (keyOf(source) === keyOf(old)) return this;
    const isSent =
      old &&
      !('attachment' in old) &&
      source &&
      'attachment' in source &&
      descriptionOf(old) === descriptionOf(source.attachment);
    return new FileUrlStore(client, source, this.#loader, isSent ? this.#state.url : undefined);
  }

  snapshot = () => this.#state;

  /** Supports one subscriber at a time. @param {() => void} changed */
  subscribe = (changed) => {
    this.#changed = changed;
    const off = this.#client.on('connection', ({ state }) => {
      if (state !== 'closed' && this.#state.error?.name === 'closed') this.retry();
    });
    if (!this.#state.url) this.retry();
    else if (this.#state.url.startsWith('file:')) this.#load(); // a sent file has left the outbox's folder
    return () => {
      off();
      this.#retry.cancel();
      this.#loading?.abort();
      if (!this.#release) return;
      this.#release();
      this.#release = undefined;
      this.#state = this.initial;
    };
  };

  retry = async () => {
    if (this.#source && !this.#state.loading) this.#set({ url: undefined, loading: true, error: null });
    await this.#load();
  };

  async #load() {
    const source = this.#source;
    if (!source) return;
    this.#loading?.abort();
    this.#loading = new AbortController();
    const { signal } = this.#loading;
    const onProgress = (/** @type {State['progress']} */ progress) => {
      if (this.#state.loading) this.#set({ ...this.#state, progress });
    };
    try {
      const { uri, release } = await this.#loader(this.#client, source, { signal, onProgress });
      if (!signal.aborted) this.#set({ url: uri, loading: false, error: null }, release);
      else release?.();
    } catch (error) {
      if (signal.aborted || this.#isAboutToBeReplaced()) return;
      this.#retry.schedule(() => this.#state.error && this.retry(), error);
      this.#set({ url: undefined, loading: false, error: /** @type {import('../index.js').ParleyError} */ (error) });
    }
  }

  /** A confirmed message stays pending for a moment after its files have moved to the cache. */
  #isAboutToBeReplaced() {
    const id = keyOf(this.#source);
    return this.#client.pending.some(({ sent, files }) => sent && files?.some((file) => file.id === id));
  }

  /** @param {State} state @param {() => void} [release] */
  #set(state, release) {
    this.#release?.();
    this.#release = release;
    this.#state = state;
    this.#changed();
  }
}
