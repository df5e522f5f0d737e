// NetworkingModule.kt, which carries XMLHttpRequest.
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { mimeTypeOf, onDisk } from './file_system.mjs';

export default function xhr(phone) {
  const running = new Map();

  /** Returns the bytes to send, and adds the default type of a blob to the headers. */
  function bodyOf(method, data, headers) {
    if (/^(GET|HEAD)$/i.test(method)) return undefined;
    const hasType = headers.some(([name]) => name.toLowerCase() === 'content-type');
    if (data.blob) {
      if (!hasType) headers.push(['Content-Type', 'application/octet-stream']);
      return phone.blobs.read(data.blob);
    }
    if (data.formData) phone.engine.report('a request with FormData has no substitute');
    if ((data.string ?? data.base64 ?? data.uri) === undefined) return Buffer.alloc(0);
    if (!hasType) throw new Error('Payload is set but no content-type header specified');
    phone.bodyKinds.push(['uri', 'base64', 'string'].find((kind) => data[kind] !== undefined));
    if (data.uri) return onDisk(data.uri);
    return data.base64 === undefined ? Buffer.from(data.string) : Buffer.from(data.base64, 'base64');
  }

  async function perform({ method, url, id, headers, data, responseType, signal }) {
    if (url.startsWith('file:') && responseType === 'blob') {
      const blob = phone.blobs.store(readFileSync(new URL(url)));
      phone.emit('didReceiveNetworkResponse', [id, 200, {}, url]);
      phone.emit('didReceiveNetworkData', [id, { ...blob, type: mimeTypeOf(url) ?? '', name: url.split('/').at(-1) }]);
      return;
    }
    const body = bodyOf(method, data, headers);
    const onSent = () => body?.length > 0 && phone.emit('didSendNetworkData', [id, body.length, body.length]);
    const response = await phone.network.request(url, { method, headers, body, signal, onSent });
    phone.emit('didReceiveNetworkResponse', [id, response.status, { ...response.headers }, url]);
    const bytes = await buffer(response.body);
    const encoding = responseType === 'base64' ? 'base64' : 'utf8';
    phone.emit('didReceiveNetworkData', [
      id,
      responseType === 'blob' ? phone.blobs.store(bytes) : bytes.toString(encoding),
    ]);
  }

  function sendRequest(method, url, id, headers, data, responseType, _isIncremental, timeoutMs) {
    const controller = new AbortController();
    const timer = timeoutMs > 0 ? setTimeout(() => controller.abort(), timeoutMs).unref() : undefined;
    const complete = (...result) => {
      clearTimeout(timer);
      if (running.delete(id)) phone.emit('didCompleteNetworkResponse', [id, ...result]);
    };
    running.set(id, controller);
    perform({ method, url, id, headers: [...headers], data, responseType, signal: controller.signal }).then(
      () => complete(null),
      ({ message }) => {
        phone.logs.push(`${method} ${url} failed: ${message}`);
        complete(message, controller.signal.aborted);
      },
    );
  }

  function abortRequest(id) {
    running.get(id)?.abort();
    running.delete(id);
  }

  return {
    modules: { Networking: { sendRequest, abortRequest } },
    controls: {
      /** How each request's body has left JavaScript: as `uri`, `base64` or `string`. */
      bodyKinds: [],
    },
  };
}
