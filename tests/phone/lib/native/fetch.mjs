// ExpoFetchModule.kt, which carries the global fetch() in Expo and streams its responses.
import { readFileSync } from 'node:fs';
import { SharedObject } from '../shared_object.mjs';

export default function fetch(phone) {
  const { engine } = phone;
  // Expo's JavaScript subclasses NativeResponse, so the native state is kept apart from it.
  const transfers = new WeakMap();

  // The states are those of NativeResponse.kt: started, received, streaming, canceled, completed and failed.
  class Transfer {
    state = 'started';
    head = { status: -1, statusText: '', url: '', headers: [] };
    controller = new AbortController();
    #chunks = [];
    #response;
    #complete;
    completed = new Promise((resolve) => (this.#complete = resolve));

    constructor(response) {
      this.#response = response;
    }

    emit(event, payload) {
      engine.post(() => this.#response.emit(event, engine.copyIn(payload)));
    }

    takeBytes() {
      return Buffer.concat(this.#chunks.splice(0));
    }

    fail(message) {
      if (this.state === 'streaming') this.emit('didFailWithError', message);
      this.state = 'failed';
    }

    async pump(body) {
      this.state = 'received';
      try {
        for await (const chunk of body) {
          if (this.state === 'received') this.#chunks.push(chunk);
          else if (this.state === 'streaming') this.emit('didReceiveResponseData', chunk);
          else break;
        }
      } catch (error) {
        this.fail(error.message);
      }
      if (this.state === 'streaming') this.emit('didComplete');
      // Android gets here after an error too, so text() and arrayBuffer() return a truncated body without failing.
      this.state = 'completed';
      this.#complete();
      this.emit('readyForJSFinalization');
    }
  }

  class NativeResponse extends SharedObject {
    constructor() {
      super();
      transfers.set(this, new Transfer(this));
    }

    get _rawHeaders() {
      return engine.copyIn(transfers.get(this).head.headers);
    }

    get status() {
      return transfers.get(this).head.status;
    }

    get statusText() {
      return transfers.get(this).head.statusText;
    }

    get url() {
      return transfers.get(this).head.url;
    }

    get redirected() {
      return false;
    }

    async startStreaming() {
      const transfer = transfers.get(this);
      if (transfer.state === 'completed') return transfer.takeBytes();
      if (transfer.state === 'received') {
        transfer.state = 'streaming';
        transfer.emit('didReceiveResponseData', transfer.takeBytes());
      }
      return null;
    }

    async cancelStreaming() {
      const transfer = transfers.get(this);
      if (transfer.state === 'streaming') transfer.state = 'canceled';
    }

    async arrayBuffer() {
      await transfers.get(this).completed;
      return new Uint8Array(transfers.get(this).takeBytes()).buffer;
    }

    async text() {
      await transfers.get(this).completed;
      return transfers.get(this).takeBytes().toString();
    }
  }

  function readLocal(url) {
    try {
      return { status: 200, statusText: 'OK', headers: {}, body: [readFileSync(new URL(url))] };
    } catch {
      return { status: 404, statusText: 'File not found', headers: {}, body: [] };
    }
  }

  class NativeRequest extends SharedObject {
    #transfer;

    constructor(response) {
      super();
      this.#transfer = transfers.get(response);
    }

    async start(url, { method, headers }, bytes) {
      const transfer = this.#transfer;
      const options = {
        method,
        headers,
        body: bytes ? Buffer.from(bytes) : undefined,
        signal: transfer.controller.signal,
      };
      const { body, ...head } = url.startsWith('file:') ? readLocal(url) : await phone.network.request(url, options);
      transfer.head = { ...head, url, headers: Object.entries(head.headers) };
      transfer.pump(body);
    }

    async cancel() {
      this.#transfer.controller.abort();
      this.#transfer.fail('Fetch request has been canceled');
    }
  }

  const unstable_createBlobData = async (bytes) => phone.blobs.store(bytes).blobId;
  return { expoModules: { ExpoFetchModule: { NativeRequest, NativeResponse, unstable_createBlobData } } };
}
