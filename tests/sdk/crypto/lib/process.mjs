// Runs an instance of the encryption library in a process of its own, through host.c.
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { tempDir } from '../../../lib/cluster.mjs';
import { library } from '../../lib/crypto.mjs';

const { now } = Date;
let program;

function build() {
  const folder = tempDir('crypto-host');
  symlinkSync(library(), join(folder, 'libparley_crypto.so'));
  const link = ['-rdynamic', '-pthread', `-L${folder}`, `-Wl,-rpath,${folder}`, '-lparley_crypto'];
  execFileSync('gcc', ['-D_GNU_SOURCE', '-I.', '-o', join(folder, 'host'), 'tests/sdk/crypto/lib/host.c', ...link]);
  return join(folder, 'host');
}

export class LibraryProcess {
  #child;
  #lines;
  #last = Promise.resolve();

  /** @param {string} [fault] See host.c. */
  constructor(fault) {
    program ??= build();
    this.#child = spawn(program, { stdio: ['pipe', 'pipe', 'inherit'], env: fault ? { FAULT: fault } : {} });
    this.#child.stdin.on('error', () => {}); // the process was killed
    this.#lines = createInterface(this.#child.stdout)[Symbol.asyncIterator]();
    /** Resolves with the signal that has ended the process, or with null. */
    this.ended = new Promise((done) => this.#child.on('close', (_, signal) => done(signal)));
  }

  /** Runs `work` while no step runs. */
  between(work) {
    const result = this.#last.then(work);
    this.#last = result.catch(() => {});
    return result;
  }

  /** The library sees the time of a replaced Date.now(). @param {string | Buffer} input Has no line break. */
  step(input) {
    return this.between(async () => {
      const offset = Math.round((Date.now() - now()) / 1000);
      for (const part of [`${offset} `, input, '\n']) this.#child.stdin.write(part);
      const { value, done } = await this.#lines.next();
      if (done) throw new Error(`the library's process has ended with ${await this.ended}`);
      return value;
    });
  }

  /** Returns the memory that no other process shares, in bytes. */
  privateMemory() {
    return 1024 * /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${this.#child.pid}/status`, 'utf8'))[1];
  }

  /** Returns the user and system time of all threads. */
  cpuMs() {
    const [user, system] = readFileSync(`/proc/${this.#child.pid}/stat`, 'utf8').split(' ').slice(13, 15);
    return 10 * (Number(user) + Number(system));
  }

  close() {
    this.#child.stdin.end();
    return this.ended;
  }

  kill() {
    this.#child.kill('SIGKILL');
    return this.ended;
  }
}

/**
 * Returns a native module for @parley/client/react-native/encryption.
 * @param {() => Pick<LibraryProcess, 'step' | 'close'>} create
 */
export function cryptoModule(create = () => new LibraryProcess()) {
  const instances = [];
  return {
    create: async () => instances.push(create()) - 1,
    step: (handle, input) => instances[handle].step(input),
    close: (handle) => instances[handle].close(),
  };
}
