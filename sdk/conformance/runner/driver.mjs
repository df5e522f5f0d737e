// A driver process, which answers each command with a list of effects.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

/** @typedef {import('./match.mjs').Json} Json */

const TIMEOUT_MS = 60000;

export class Driver {
  #child;
  #lines;
  #trace;
  #failure = 'the driver has exited';

  /** @param {string[]} command @param {{trace?: (line: string) => void, env?: Json}} [options] */
  constructor([program, ...args], { trace, env } = {}) {
    this.#trace = trace;
    this.#child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'], env: { ...process.env, ...env } });
    this.#child.on('error', (error) => this.close(`the driver did not start: ${error.message}`));
    this.#child.stdin.on('error', () => {}); // execute() reports the exit
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  get pid() {
    return this.#child.pid;
  }

  /** @param {Json} command @returns {Promise<Json[]>} */
  async execute(command) {
    const line = JSON.stringify(command);
    this.#trace?.(`→ ${line}`);
    this.#child.stdin.write(`${line}\n`);
    const timer = setTimeout(() => this.close(`the driver did not respond within ${TIMEOUT_MS} ms`), TIMEOUT_MS);
    const { value, done } = await this.#lines.next();
    clearTimeout(timer);
    if (done) throw new Error(this.#failure);
    this.#trace?.(`← ${value}`);
    return JSON.parse(value);
  }

  close(reason = 'the driver was closed') {
    this.#failure = reason;
    this.#child.stdin.end();
    this.#child.kill('SIGKILL');
  }
}
