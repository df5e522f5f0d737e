// The driver's fake HTTP for uploads and downloads, and its view of the files in the storage.

/** @typedef {import('../runner/match.mjs').Json} Json */

export class FakeHttp {
  #report;
  /** @type {Map<number, (command: Json) => void>} */
  #running = new Map();
  #requests = 0;

  /** @param {(effect: Json) => void} report */
  constructor(report) {
    this.#report = report;
  }

  /** @param {Json} command */
  receive(command) {
    const listener = this.#running.get(command.id);
    if (command.end) this.#running.delete(command.id);
    listener?.(command);
  }

  /** @param {Json} request @param {AbortSignal} signal @param {(command: Json) => void} listener */
  #start(request, signal, listener) {
    const id = ++this.#requests;
    this.#running.set(id, listener);
    this.#report({ is: 'http', id, ...request });
    signal.addEventListener('abort', () => {
      if (this.#running.has(id)) this.#report({ is: 'http_abort', id });
      this.receive({ id, end: 'failed' });
    });
  }

  put = (url, bytes, { method, headers, signal, onSent }) =>
    new Promise((resolve, reject) => {
      this.#start({ method, url, headers, base64: Buffer.from(bytes).toString('base64') }, signal, (command) => {
        const offset = command.headers?.['upload-offset'];
        const text = Buffer.from(command.base64 ?? '', 'base64').toString();
        if (command.sent) onSent(command.sent);
        if (command.end === 'failed') reject(new Error('the connection failed'));
        else if (command.end) resolve({ status: command.status, text, offset: offset && Number(offset) });
      });
    });

  fetch = (url, options) =>
    new Promise((resolve, reject) => {
      if (url.startsWith('data:')) return resolve({ blob: async () => Buffer.from(url.split(',')[1], 'base64') });
      const { headers, signal } = options;
      const pieces = [];
      let wake = () => {};
      const read = async () => {
        if (pieces.length === 0) await new Promise((done) => (wake = () => done(undefined)));
        if (pieces[0] === 'failed') throw new Error('the connection failed');
        return pieces[0] === 'complete' ? { done: true } : { value: pieces.shift() };
      };
      this.#start({ method: 'GET', url, headers }, signal, ({ status, base64, end }) => {
        if (status)
          resolve({ status, headers: new Map(), text: async () => '', body: { getReader: () => ({ read }) } });
        if (base64) pieces.push(Buffer.from(base64, 'base64'));
        if (end) pieces.push(end);
        if (end === 'failed') reject(new Error('the connection failed'));
        if (pieces.length > 0) wake();
      });
    });
}

/** Returns the content of each file in base64. @param {import('../../../web/client/storage/memory.js').MemoryRows} [rows] */
export function filesIn(rows) {
  const files = new Map();
  for (const [key, chunk] of rows?.values ?? []) {
    const [, file] = /^([bf]\/.+)\/\d+$/.exec(key) ?? [];
    if (file) files.set(file, [...(files.get(file) ?? []), Buffer.from(chunk, 'base64')]);
  }
  return [...files.values()].map((chunks) => Buffer.concat(chunks).toString('base64'));
}
