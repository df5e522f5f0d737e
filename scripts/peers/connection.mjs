// The part of a client connection that both protocols share. Neither client parses whole messages: each searches the
// received text for the few strings that it needs, so the generator does similar work for both servers.
import { connect } from 'node:net';

const STEP_MS = 120000; // timeout of one step of a login or a join
const MARKER = /~(\d+)~/g;

/** @type {(id: number) => string} Returns a 64-byte message body that contains the message's ID. */
export const bodyOf = (id) => `~${id}~ Are we still meeting for lunch at noon, or has the plan changed?`.slice(0, 64);

export class Connection {
  /** @type {(id: number) => void} Called for each message body that arrives. */
  onMessage = () => {};
  /** @type {(id: number) => void} Called if the server asks the client to send a message again. */
  onRetry = () => {};
  /** @type {{ pattern: RegExp, text: string, done: (match: RegExpExecArray) => void } | null} */
  #expected = null;

  /**
   * @param {number} port
   * @param {string} user
   * @param {(error: Error) => void} fail Called if the connection ends or the server reports an error.
   */
  constructor(port, user, fail) {
    this.user = user;
    this.fail = (/** @type {string} */ reason) => fail(new Error(`${user}: ${reason}`));
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true });
    this.socket.setEncoding('latin1');
    this.socket.on('data', (chunk) => this.receive(String(chunk)));
    this.socket.on('error', (error) => this.fail(error.message));
    this.socket.on('end', () => this.fail('the server closed the connection'));
  }

  /**
   * Handles bytes from the socket. A subclass removes its framing, and passes whole messages to this method.
   * @param {string} text
   */
  receive(text) {
    const expected = this.#expected;
    if (expected) {
      expected.text += text;
      const match = expected.pattern.exec(expected.text);
      if (match) {
        this.#expected = null;
        expected.done(match);
      }
    }
    for (const match of text.matchAll(MARKER)) this.onMessage(Number(match[1]));
  }

  /**
   * Writes bytes. All writes of one event loop callback share a system call.
   * @param {string} bytes
   */
  write(bytes) {
    if (!this.socket.writableCorked) {
      this.socket.cork();
      process.nextTick(() => this.socket.uncork());
    }
    this.socket.write(bytes, 'latin1');
  }

  /**
   * Resolves when the text that arrives from now on matches the pattern.
   * @param {RegExp} pattern
   * @returns {Promise<RegExpExecArray>}
   */
  expect(pattern) {
    const timer = setTimeout(() => this.fail(`timed out waiting for ${pattern}`), STEP_MS).unref();
    return new Promise((done) => {
      this.#expected = { pattern, text: '', done };
    }).finally(() => clearTimeout(timer));
  }

  close() {
    this.socket.destroy();
  }
}
