// Entry point of @parley/client/server/http. It is separate so that the rest loads in runtimes without node:http.
import http from 'node:http';
import https from 'node:https';
import { urlToHttpOptions } from 'node:url';
import { promisify } from 'node:util';
import { brotliDecompress, unzip } from 'node:zlib';

const MAX_CONNECTIONS = 100; // to one server
const IDLE_MS = 4000; // as in fetch; a proxy commonly closes an idle connection after 5 s

/** @type {Map<string | undefined, (bytes: Buffer) => Promise<Buffer>>} By Content-Encoding. */
const DECOMPRESSORS = new Map([
  ['gzip', promisify(unzip)],
  ['deflate', promisify(unzip)],
  ['br', promisify(brotliDecompress)],
]);
const utf8 = new TextDecoder();

/** @param {typeof http | typeof https} protocol */
function agentOf({ Agent, globalAgent }) {
  // Like fetch, the global agent has the proxies of the environment only if Node's proxy support is enabled.
  const proxyEnv = /** @type {any} */ (globalAgent).options?.proxyEnv;
  return new Agent({ keepAlive: true, maxSockets: MAX_CONNECTIONS, timeout: IDLE_MS, ...(proxyEnv && { proxyEnv }) });
}

/**
 * @param {string} url
 * @param {http.IncomingMessage} message
 * @param {Buffer} bytes The whole body.
 * @returns {import('./index.js').TransportResponse}
 */
function responseOf(url, { statusCode: status = 0, headers }, bytes) {
  const decompress = bytes.length > 0 && DECOMPRESSORS.get(headers['content-encoding']?.toLowerCase());
  return {
    ok: status >= 200 && status < 300,
    status,
    url,
    headers: { get: (name) => headers[name]?.toString() ?? null },
    text: async () => utf8.decode(decompress ? await decompress(bytes) : bytes),
  };
}

/** @param {string} url */
function targetOf(url) {
  const { hostname, port, path } = urlToHttpOptions(new URL(url));
  return { url, options: { hostname, port, path } };
}

/** @returns {import('./index.js').Transport} */
export function httpTransport() {
  const plain = agentOf(http);
  const secure = agentOf(https);
  /** @type {ReturnType<typeof targetOf> | undefined} A bulk job repeats one URL, so the last one stays parsed. */
  let target;
  return (url, { method, headers, body, signal }) =>
    new Promise((resolve, reject) => {
      const [protocol, agent] = url.startsWith('https:') ? [https, secure] : [http, plain];
      if (target?.url !== url) target = targetOf(url);
      // Some firewalls reject a request without User-Agent. This is the one of fetch.
      const all = { 'Accept-Encoding': 'gzip', 'User-Agent': 'node', ...headers };
      const request = protocol.request({ ...target.options, method, headers: all, agent }, (message) => {
        /** @type {Buffer[]} */
        const chunks = [];
        message.on('data', (chunk) => chunks.push(chunk));
        message.on('end', () => resolve(responseOf(url, message, Buffer.concat(chunks))));
        message.on('error', reject);
      });
      // If a host has several addresses, the error has no message, but a list of errors.
      request.on('error', (error) => reject(error instanceof AggregateError ? error.errors[0] : error));
      // The option `signal` would not fail a request while it waits for a connection.
      signal.addEventListener('abort', () => {
        reject(signal.reason);
        request.destroy();
      });
      request.end(body);
    });
}
