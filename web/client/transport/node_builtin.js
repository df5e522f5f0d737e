// Adapts the WebSocket that is built into Node 22.5 and later. That class does not report why a connection failed, and
// after close() it keeps the process alive until the server responds. To work around both problems, this module gets
// the error and the TCP socket from Node's diagnostics channels. It identifies each handshake there by its X-Request-Id
// header.
import { randomUUID } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import http from 'node:http';
import { CLOSE_MS, NodeWebSocket } from './node_websocket.js';

/** @typedef {{isCreated?: boolean, failure?: string, tcp?: import('node:net').Socket}} Handshake */

/** @type {Map<string, Handshake>} The handshakes in progress, by request ID. */
const handshakes = new Map();

/** @param {(message: any) => Handshake} read Returns what a diagnostics message says about its handshake. */
const record = (read) => (/** @type {any} */ message) => {
  const handshake = handshakes.get(/parley-[\da-f-]{36}/.exec(String(message.request?.headers))?.[0] ?? '');
  if (handshake) Object.assign(handshake, { ...read(message), ...handshake });
};

const LISTENERS = Object.entries({
  'undici:request:create': record(() => ({ isCreated: true })),
  'undici:client:sendHeaders': record(({ socket }) => ({ tcp: socket })),
  'undici:request:headers': record(({ response }) => ({
    failure: `the server responded with HTTP ${response.statusCode}`,
  })),
  // If a host has several addresses, the error is an AggregateError without a message.
  'undici:request:error': record(({ error }) => ({ failure: error.message || error.code })),
});

/** Records the events of a new handshake in `handshake`, and returns its request ID. @param {Handshake} handshake */
function watch(handshake) {
  const id = `parley-${randomUUID()}`;
  if (handshakes.size === 0) for (const [name, listener] of LISTENERS) subscribe(name, listener);
  handshakes.set(id, handshake);
  return id;
}

/** @param {string} id */
function unwatch(id) {
  if (handshakes.delete(id) && handshakes.size === 0)
    for (const [name, listener] of LISTENERS) unsubscribe(name, listener);
}

// Use http.WebSocket, because the application may have replaced the global WebSocket with a polyfill.
const builtIn = () => /** @type {any} */ (http).WebSocket;

class BuiltInWebSocket {
  /** @type {NodeWebSocket['onopen']} */ onopen = null;
  /** @type {NodeWebSocket['onmessage']} */ onmessage = null;
  /** @type {NodeWebSocket['onclose']} */ onclose = null;
  /** @type {Handshake} */
  #handshake = {};
  #id = watch(this.#handshake);
  /** @type {any} */
  #socket;

  /** @param {string} url @param {string[]} protocols */
  constructor(url, protocols) {
    try {
      this.#use(new (builtIn())(url, { protocols, headers: { 'X-Request-Id': this.#id } }));
    } catch (error) {
      unwatch(this.#id); // the URL or a protocol is invalid
      throw error;
    }
    // Node 22 emits no `close` event after a failed handshake, so report the close from the error handler.
    this.#socket.onerror = (/** @type {{message?: string}} */ { message = '' }) => {
      const isHandshake = handshakes.has(this.#id);
      const { isCreated, failure = message } = this.#handshake;
      this.#socket.onerror = this.#socket.onclose = null;
      unwatch(this.#id);
      // Node's WebSocket rejects the ports that browsers block, such as 6000, before it creates a request. In that
      // case, use this package's own WebSocket class instead.
      if (isHandshake && !isCreated) return this.#use(new NodeWebSocket(url, protocols));
      this.#handshake.tcp?.destroy();
      this.onclose?.({ code: 1006, reason: isHandshake ? failure : message });
    };
  }

  get bufferedAmount() {
    return this.#socket.bufferedAmount;
  }

  /** @param {string} text */
  send(text) {
    if (!handshakes.has(this.#id)) this.#socket.send(text);
  }

  close() {
    unwatch(this.#id);
    this.#socket.onerror = null;
    this.#socket.close(1000);
    setTimeout(() => this.#handshake.tcp?.destroy(), CLOSE_MS).unref();
  }

  /** @param {any} socket */
  #use(socket) {
    this.#socket = socket;
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => {
      unwatch(this.#id);
      this.onopen?.();
    };
    socket.onmessage = (/** @type {{data: string | ArrayBuffer}} */ event) => this.onmessage?.(event);
    socket.onclose = (/** @type {{code: number, reason: string}} */ event) => {
      unwatch(this.#id);
      this.onclose?.(event);
    };
  }
}

/**
 * Returns the WebSocket class for a URL. This package's own class is used if Node has no built-in WebSocket. It is also
 * used for a URL with credentials or a fragment, which the built-in class does not support.
 * @param {string} url
 */
export function nodeSocketClass(url) {
  const { username, password } = new URL(url);
  return builtIn() && !username && !password && !url.includes('#') ? BuiltInWebSocket : NodeWebSocket;
}
