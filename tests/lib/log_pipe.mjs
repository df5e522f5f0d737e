// A pipe for a node's stderr, whose reader can stop.
import { execFileSync } from 'node:child_process';
import { appendFileSync, closeSync, constants, openSync, readSync, writeSync } from 'node:fs';

/** @param {() => void} step */
function repeatUntilBlocked(step) {
  try {
    for (;;) step();
  } catch (error) {
    if (error.code !== 'EAGAIN') throw error;
  }
}

export class LogPipe {
  #file;
  #fd;
  #isBlocked = false;
  #timer = setInterval(() => this.#isBlocked || this.#copy(), 50).unref();

  /** @param {string} file Receives what is read from the pipe. */
  constructor(file) {
    execFileSync('mkfifo', [`${file}.pipe`]);
    this.#file = file;
    this.#fd = openSync(`${file}.pipe`, constants.O_RDWR | constants.O_NONBLOCK);
    /** For `cluster.wrap[name]`. */
    this.wrap = ['sh', '-c', 'exec "$@" 2>"$0"', `${file}.pipe`];
  }

  /** Stops reading, and fills the pipe with empty lines. */
  block() {
    this.#isBlocked = true;
    repeatUntilBlocked(() => writeSync(this.#fd, '\n'.repeat(4096)));
  }

  heal() {
    this.#isBlocked = false;
  }

  close() {
    clearInterval(this.#timer);
    closeSync(this.#fd);
  }

  #copy() {
    const bytes = Buffer.allocUnsafe(65536);
    repeatUntilBlocked(() => appendFileSync(this.#file, bytes.subarray(0, readSync(this.#fd, bytes))));
  }
}
