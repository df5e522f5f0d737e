// Everything around the SDK in one scenario: the clock, the socket, the token backend and the server.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FileServer } from './file_server.mjs';
import { Library } from './library.mjs';
import { encode } from './match.mjs';
import { Server } from './server.mjs';

/**
 * @typedef {import('./match.mjs').Json} Json
 * @typedef {{frame: Json, writes: number, message: Json[]}} Sent A frame, the number of storage writes that had
 *   completed before it, and all frames of its WebSocket message.
 */

export const USER = 'ann';
export const START_MS = 1800000000000;
const ROUNDS_MAX = 500; // automatic responses without any time passing

export class World {
  server = new Server();
  fileServer = new FileServer();
  library = new Library();
  now = START_MS; // the server's clock
  settings = {
    clock_ahead_ms: 0,
    random: 0.5,
    in_background: false,
    token_s: 86400,
    token_fails: false,
    token_ends: false,
    token_user: USER,
    token_tenant: '',
    token_issuer: '',
    tenant: '',
    threads: false,
    features: [],
    unanswered: [],
    canary: '',
  };
  /** @type {'closed' | 'opening' | 'open'} */
  socket = 'closed';
  /** @type {Sent[]} The frames of the last socket that no step has matched yet. */
  sent = [];
  /** @type {Map<number, Json>} By call ID. */
  results = new Map();
  /** @type {Json} */
  variables = {};
  /** @type {Json} */
  view = {};
  /** @type {string[]} The capabilities that the scenario needs. */
  needs = [];
  /** @type {Json[]} The `put` and `abort` effects that no step has matched yet. */
  transfers = [];
  /** @type {boolean[]} The `rejected` of each effect `token` that no step has checked yet. */
  tokenCalls = [];
  /** @type {string | undefined} The error with which the last client has failed to open its storage. */
  startError;
  written = 0; // the total size of all storage writes
  /** @type {string | undefined} */
  #directory;
  #driver;
  #writes = 0;
  #tokens = 0;

  /** @param {import('./driver.mjs').Driver} driver */
  constructor(driver) {
    this.#driver = driver;
  }

  /** Starts the SDK from the first `writes` storage writes. */
  start(writes = this.#writes, without_tenant = false) {
    const { clock_ahead_ms, random, in_background, file_cache_bytes, encryption, required, store_key_locked } =
      this.settings;
    this.#writes = writes;
    this.startError = undefined;
    this.socket = 'closed';
    this.sent = [];
    this.transfers = [];
    this.fileServer.forgetRequests();
    this.library.forgetInstances();
    if (this.needs.some((name) => ['files', 'push_actions', 'encryption'].includes(name)))
      this.#directory ??= mkdtempSync(join(tmpdir(), 'parley-conformance-'));
    const options = { random, writes, in_background, file_cache_bytes, needs: this.needs, directory: this.#directory };
    return this.execute({
      do: 'start',
      user: USER,
      now_ms: this.now + clock_ahead_ms,
      ...options,
      encryption,
      required,
      store_key_locked,
      keep_sessions: this.settings.keep_sessions,
      asks_for_recovery_key: this.settings.asks_for_recovery_key,
      threads: this.settings.threads,
      tenant: this.settings.tenant || undefined,
      without_tenant,
    });
  }

  get directory() {
    return this.#directory;
  }

  close() {
    if (this.#directory) rmSync(this.#directory, { recursive: true, force: true });
  }

  /** @param {Json[]} frames */
  receive(frames) {
    assert.ok(this.socket === 'open', 'the SDK has no open socket');
    return this.execute(this.#receiveCommand(frames));
  }

  /**
   * Advances the clock by `ms`, or until `isDone` returns true. Queries are answered in between.
   * @param {number} ms
   * @param {() => boolean} [isDone]
   */
  async advance(ms, isDone = () => false) {
    for (let passed = 0; passed < ms && !isDone();) {
      const slice = Math.min(ms - passed, 25 + Math.floor(passed / 2), 1000);
      passed += slice;
      this.now += slice;
      await this.execute({ do: 'tick', ms: slice });
    }
    return isDone();
  }

  /** Executes a command, and then the automatic responses to its effects. @param {Json} first */
  async execute(first) {
    const queue = [first];
    for (const command of queue) {
      assert.ok(queue.length < ROUNDS_MAX, 'the SDK repeats requests without a pause');
      if (command.do === 'receive' && this.socket !== 'open') continue;
      for (const effect of await this.#driver.execute(command)) queue.push(...this.#apply(effect));
    }
  }

  /** @param {Json} effect @returns {Json[]} The commands that respond to it. */
  #apply(effect) {
    this.#checkCanary(effect);
    if (effect.is === 'crypto' || effect.is === 'crypto_close') return this.library.take(effect);
    if (effect.is === 'token') this.tokenCalls.push(Boolean(effect.rejected));
    if (effect.is === 'token') return this.settings.unanswered.includes('token') ? [] : [this.#tokenCommand()];
    if (effect.is === 'send') return this.#takeMessage(effect.text);
    if (effect.is === 'http' || effect.is === 'http_abort') return this.fileServer.take(effect, this.now);
    if (effect.is === 'open') {
      assert.ok(this.socket === 'closed', 'the SDK has opened a second socket');
      this.socket = 'opening';
      this.sent = [];
    } else if (effect.is === 'close') this.socket = 'closed';
    else if (effect.is === 'write') this.#countWrite(effect.size);
    else if (effect.is === 'result') this.results.set(effect.id, effect);
    else if (effect.is === 'put' || effect.is === 'abort') this.transfers.push(effect);
    else if (effect.is === 'start_failed') this.startError = effect.error;
    else if (effect.is === 'view') this.view = effect.value;
    else throw new Error(`unknown effect: ${JSON.stringify(effect)}`);
    return [];
  }

  /** @param {number} size */
  #countWrite(size) {
    this.#writes++;
    this.written += size;
  }

  /** @param {Json} effect */
  #checkCanary({ is, text, base64 = '', headers }) {
    const { canary } = this.settings;
    if (!canary || !['send', 'put', 'http'].includes(is)) return;
    const sent = [text, Buffer.from(base64, 'base64'), JSON.stringify(headers)].join(' ');
    assert.ok(!sent.includes(canary), `plaintext has left the device: ${sent}`);
  }

  /** @param {string} text */
  #takeMessage(text) {
    assert.ok(this.socket !== 'opening', `the SDK has sent before its socket opened: ${text}`);
    const lines = text.split('\n').filter(Boolean);
    const message = lines.map((line) => JSON.parse(line));
    this.sent.push(...message.map((frame) => ({ frame, writes: this.#writes, message })));
    const responses = message
      .filter(({ type }) => !this.settings.unanswered.includes(type))
      .flatMap((frame) => this.fileServer.answer(frame, this.now) ?? this.server.answer(frame));
    return responses.length > 0 ? [this.#receiveCommand(responses)] : [];
  }

  /** @param {Json[]} frames */
  #receiveCommand(frames) {
    return { do: 'receive', text: frames.map((frame) => encode(frame, this.variables)).join('\n') };
  }

  #tokenCommand() {
    if (this.settings.token_ends) return { do: 'token', ended: true };
    if (this.settings.token_fails) return { do: 'token', error: 'the backend is down' };
    const claims = {
      sub: this.settings.token_user,
      tenant: this.settings.token_tenant || undefined,
      iss: this.settings.token_issuer || undefined,
      exp: Math.floor(this.now / 1000) + this.settings.token_s,
      jti: `${++this.#tokens}`,
    };
    const parts = [{ alg: 'HS256' }, claims, 'signature'];
    const token = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    this.variables[`$token${this.#tokens}`] = token;
    return { do: 'token', token };
  }
}
