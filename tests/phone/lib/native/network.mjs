// The phone's link, which all sockets and requests share, and NetInfo. It reaches only 127.0.0.1.
import { request as httpRequest } from 'node:http';
import { pipeline } from 'node:stream/promises';

const SENT_BYTES = 1024 * 1024;

function* piecesOf(body) {
  for (let at = 0; at < body.length; at += SENT_BYTES) yield body.subarray(at, at + SENT_BYTES);
}

export default function network(phone) {
  const { options, engine } = phone;
  const connections = new Set();
  let gate;
  let bytesUntilCut = Infinity;

  /** Throws what OkHttp would if the address is out of reach. */
  function checkReach(url) {
    const { hostname, protocol } = new URL(url);
    const isLocal = hostname === '127.0.0.1' && ['http:', 'ws:'].includes(protocol);
    if (!isLocal) engine.report(`the app has tried to reach ${url}, which is no server of the test`);
    if (!isLocal || !options.isOnline || engine.isStopped) throw new Error(`Unable to resolve host "${hostname}"`);
  }

  /** Registers a function that breaks a connection. Returns the function that forgets it. */
  function track(cut) {
    connections.add(cut);
    return () => connections.delete(cut);
  }

  async function* receive(response, record) {
    for await (const chunk of response) {
      await gate;
      const piece = chunk.subarray(0, bytesUntilCut);
      bytesUntilCut -= piece.length;
      record.received += piece.length;
      yield piece;
      if (piece.length < chunk.length) {
        bytesUntilCut = Infinity;
        throw new Error('unexpected end of stream');
      }
    }
  }

  /** Resolves with the head of the response. Its `body` yields the bytes. */
  async function request(url, { method = 'GET', headers = [], body, signal, onSent } = {}) {
    checkReach(url);
    const sent = Object.fromEntries(Array.from(headers, ([name, value]) => [name.toLowerCase(), value]));
    const record = { method, url, headers: sent, sent: body?.length ?? 0, received: 0 };
    phone.requests.push(record);
    const response = await new Promise((resolve, reject) => {
      const outgoing = httpRequest(url, { method, headers: sent, signal, agent: false }, resolve).on('error', reject);
      const forget = track(() => outgoing.destroy(new Error('Software caused connection abort')));
      outgoing.on('close', forget);
      if (!body?.length) return outgoing.end(body, onSent);
      outgoing.setHeader('Content-Length', body.length);
      pipeline(piecesOf(body), outgoing).then(onSent, reject);
    });
    response.on('error', () => {}); // receive() throws it
    await gate;
    record.status = response.statusCode;
    const { statusCode: status, statusMessage: statusText } = response;
    return { status, statusText, headers: response.headers, body: receive(response, record) };
  }

  function state() {
    const { isOnline } = options;
    const details = isOnline ? { isConnectionExpensive: false } : null;
    return { type: isOnline ? 'wifi' : 'none', isConnected: isOnline, isInternetReachable: isOnline, details };
  }

  const cutAll = () => [...connections].forEach((cut) => cut());
  return {
    modules: { RNCNetInfo: { configure() {}, getCurrentState: async () => state() } },
    controls: {
      network: { checkReach, track, request, whenOpen: async () => gate },
      /** `{method, url, headers, sent, status, received}` for each HTTP request that has left the phone. */
      requests: [],
      /** Turns flight mode off or on. */
      setOnline(isOnline) {
        options.isOnline = isOnline;
        if (!isOnline) cutAll();
        phone.emit('netInfo.networkStatusDidChange', state());
        return phone.frame();
      },
      /** Holds back everything that the phone receives, until the returned function is called. */
      holdNetwork() {
        let release;
        gate = new Promise((resolve) => (release = resolve));
        return release;
      },
      /** Breaks one HTTP response, once this many more bytes of response bodies have arrived. */
      cutDownloadAfter(bytes) {
        bytesUntilCut = bytes;
      },
    },
    stop: cutAll,
  };
}
