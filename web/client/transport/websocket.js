// WebSocket transport. By default it uses the runtime's own WebSocket class.

const INFLATED_MAX = 8 * 1024 * 1024;

/** @type {import('../internal.js').Inflate} */
async function inflateStream(bytes, size) {
  const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw')).getReader();
  const output = new Uint8Array(size);
  let length = 0;
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    output.set(piece.value, length); // throws beyond `size`
    length += piece.value.length;
  }
  return new TextDecoder().decode(output.subarray(0, length));
}

/** Returns the runtime's decompressor. React Native and older browsers have none. */
export function builtInInflate() {
  try {
    new DecompressionStream('deflate-raw');
    return 'stream' in Blob.prototype ? inflateStream : undefined;
  } catch {
    return undefined;
  }
}

/** @param {ArrayBuffer} message @param {import('../internal.js').Inflate} [inflate] */
function unpack(message, inflate) {
  const size = new DataView(message).getUint32(0);
  if (!inflate || size > INFLATED_MAX) throw new RangeError(`cannot decompress ${size} bytes`);
  return inflate(new Uint8Array(message, 4), size);
}

/**
 * @param {string} url
 * @param {import('../internal.js').TransportEvents} events
 * @param {new (url: string, protocols: string[]) => any} [Socket]
 * @param {import('../internal.js').Inflate} [inflate]
 * @returns {import('../internal.js').Transport}
 */
export function openSocket(url, events, Socket = WebSocket, inflate = undefined) {
  const socket = new Socket(url, ['parley.v1.json']);
  let isClosed = false;
  socket.onopen = () => isClosed || events.opened();
  socket.binaryType = 'arraybuffer';
  /** @type {(ArrayBuffer | (() => void))[]} Events wait here while an earlier message is being decompressed. */
  const queue = [];
  const end = (/** @type {number} */ code, /** @type {string} */ reason) => {
    if (!isClosed) events.closed(code, reason);
    isClosed = true;
  };
  let isInflating = false;
  const decompress = async (/** @type {ArrayBuffer} */ message) => {
    isInflating = true;
    try {
      const text = await unpack(message, inflate);
      queue.unshift(() => events.text(text));
    } catch {
      end(1007, 'the server sent an invalid compressed message');
      socket.close();
    }
    isInflating = false;
    deliver();
  };
  const deliver = (/** @type {typeof queue} */ ...added) => {
    if (!isClosed) queue.push(...added);
    while (queue.length > 0 && !isInflating && !isClosed) {
      const [next] = queue.splice(0, 1);
      if (typeof next === 'function') next();
      else decompress(next);
    }
  };
  socket.onmessage = (/** @type {{data: string | ArrayBuffer}} */ { data }) =>
    deliver(typeof data === 'string' ? () => events.text(data) : data);
  let failure = ''; // outside browsers, the error event says why the connection failed
  socket.onerror = (/** @type {{message?: string}} */ { message }) => {
    failure = message ?? '';
  };
  socket.onclose = (/** @type {{code?: number, reason?: string}} */ { code, reason }) =>
    deliver(() => end(code ?? 1006, reason || failure));
  return {
    isSocket: true,
    inflates: Boolean(inflate),
    send: (text) => socket.send(text),
    close() {
      isClosed = true;
      socket.close();
    },
    get buffered() {
      return socket.bufferedAmount ?? 0; // React Native does not report it
    },
  };
}
