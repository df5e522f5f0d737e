// WebSocketModule.kt.
import { WebSocket } from '../packages.mjs';

const ABNORMAL = 1006;

export default function websocket(phone) {
  // Android knows a socket only once it is open, so close() does not stop one that is still connecting.
  const open = new Map();

  function connect(url, protocols, { headers } = {}, id) {
    let queue = Promise.resolve();
    const emit = (name, payload) => {
      queue = queue.then(phone.network.whenOpen).then(() => phone.emit(name, { id, ...payload }));
    };
    try {
      phone.network.checkReach(url);
    } catch ({ message }) {
      emit('websocketFailed', { message });
      return;
    }
    const origin = new URL(url).origin.replace(/^ws/, 'http');
    const socket = new WebSocket(url, [...(protocols ?? [])], { headers: { origin, ...headers } });
    const forget = phone.network.track(() => socket.terminate());
    let message = 'Connection reset';
    socket.on('error', (error) => (message = error.message));
    socket.on('open', () => {
      open.set(id, socket);
      emit('websocketOpen', { protocol: socket.protocol });
    });
    socket.on('message', (data, isBinary) =>
      emit('websocketMessage', {
        type: isBinary ? 'binary' : 'text',
        data: data.toString(isBinary ? 'base64' : 'utf8'),
      }),
    );
    socket.on('close', (code, reason) => {
      forget();
      open.delete(id);
      if (code === ABNORMAL) emit('websocketFailed', { message });
      else emit('websocketClosed', { code, reason: reason.toString() });
    });
  }

  function send(data, id) {
    if (open.has(id)) open.get(id).send(data);
    else phone.network.whenOpen().then(() => phone.emit('websocketFailed', { id, message: 'client is null' }));
  }

  return {
    modules: {
      WebSocketModule: {
        connect,
        send,
        sendBinary: (base64, id) => send(Buffer.from(base64, 'base64'), id),
        ping: (id) => send(Buffer.alloc(0), id),
        close: (code, reason, id) => void open.get(id)?.close(code, reason),
      },
    },
  };
}
