// Plays the encryption library (sdk/crypto/API.md), so that scenarios test an SDK's own part of
// encryption without it. Its "ciphertext" is a message's content in base64, or a file's bytes in reverse order.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';

/** @typedef {import('./match.mjs').Json} Json */

const TYPE = 'application/vnd.parley.encrypted';
const SESSION = `${'k'.repeat(43)}.`;
const FILE_KEY = 'file key';
const FILE_PARTS = 3;
const WAKE_MS = 200; // the library cannot speak first, so what a scenario adds waits for the SDK's timer
const CONTENT = ['body', 'content_type', 'attachments', 'metadata', 'forwarded'];
const WRONG_HASH = { error: { name: 'invalid', message: 'the hash is wrong' } };
const WITHOUT_KEY_FILE = [
  'has_key_file',
  'open',
  'connected',
  'disconnected',
  'decrypt',
  'erase',
  'log_out',
  'encrypt_file',
  'decrypt_file',
  'open_file',
  'read_file',
];

/** @param {Json} message */
const contentOf = (message) => Object.fromEntries(CONTENT.map((name) => [name, message[name]]));
const NO_CONTENT = contentOf({});
/** @param {Json} content */
const seal = (content) => SESSION + Buffer.from(JSON.stringify(content)).toString('base64').replace(/=/g, '');

/** Replaces `sealed` with the ciphertext of that content. @param {Json} entry */
export const withCiphertext = ({ sealed, ...entry }) =>
  sealed ? { ...entry, body: seal(sealed), ...(entry.kind !== 'edited' && { content_type: TYPE }) } : entry;

/** @param {Json} args @param {boolean} isAllowed */
function reverseFile({ from, to, data }, isAllowed) {
  if (!isAllowed) return WRONG_HASH;
  const bytes = (from ? readFileSync(from) : Buffer.from(data, 'base64')).reverse();
  const result = { size: bytes.length, key: FILE_KEY };
  if (!from) return { result: { ...result, data: bytes.toString('base64') } };
  writeFileSync(to, bytes);
  return { result };
}

export class Library {
  /** @type {Json[]} The inputs that no step has matched yet. `{closed: true}` stands for closing the key file. */
  inputs = [];
  /** @type {Json} */
  #settings = { undecryptable: null, holds: [], errors: {}, results: {} };
  /** @type {Json[]} */
  #outputs = [];
  /** @type {Json[]} */
  #held = [];
  /** @type {number | undefined} The instance that has the key file. */
  #main;
  /** @type {Map<number, Buffer[]>} By instance, the unread parts of its file. */
  #parts = new Map();

  /** @param {Json} change */
  update({ outputs = [], ...settings }) {
    Object.assign(this.#settings, structuredClone(settings));
    this.#outputs.push(...outputs, ...this.#held.splice(0).flatMap((input) => this.#answer(input)));
  }

  forgetInstances() {
    this.#main = undefined;
    this.#held = [];
    this.#parts.clear();
    this.inputs.length = 0;
  }

  /** Returns the commands that answer an effect. @param {Json} effect */
  take({ instance, input }) {
    const isMain = instance === this.#main;
    if (!input) {
      this.#parts.delete(instance);
      if (isMain) this.#main = undefined;
      if (isMain) this.inputs.push({ closed: true });
      return [];
    }
    const { call } = input;
    if (/_file$/.test(call)) assert.ok(!isMain, `${call} would block the instance that has the key file`);
    if (call === 'erase') assert.equal(this.#main, undefined, 'the key file is still open');
    if (call !== 'wake') this.inputs.push(input);
    if (call === 'erase' && this.#settings.holds.includes(call)) return []; // it takes one step, which never ends
    const isClosed = !isMain && !WITHOUT_KEY_FILE.includes(call);
    const refusal = isClosed ? { error: { name: 'closed' } } : undefined;
    const output = !call ? [] : this.#answer({ ...input, instance }, refusal);
    const opens = call === 'open' && output[0]?.result;
    if (opens) this.#main = instance;
    if (opens) writeFileSync(input.args.path, 'keys');
    if (call === 'erase' && output[0]?.result) rmSync(input.args.path, { force: true });
    if (opens) output.push({ event: 'status', detail: { state: 'ready', recovery: true } });
    if (opens || (isMain && call === 'wake')) output.push(...this.#outputs.splice(0), { wake_ms: WAKE_MS });
    return [{ do: 'crypto', instance, output }];
  }

  /** @param {Json} input @param {Json} [outcome] @returns {Json[]} */
  #answer(input, outcome) {
    const { id, call } = input;
    if (id === undefined) return [];
    if (!this.#settings.holds.includes(call)) return [{ id, ...(outcome ?? this.#outcomeOf(input)) }];
    this.#held.push(input);
    return [];
  }

  /** @param {Json} input */
  #outcomeOf({ instance, call, args }) {
    const { errors, results } = this.#settings;
    if (errors[call]) return { error: { name: errors[call], code: 0, message: 'as the scenario says' } };
    if (call === 'open_file') return this.#openFile(instance, args);
    if (call === 'read_file') return this.#readFile(instance);
    if (call === 'has_key_file') return { result: { exists: existsSync(args.path) } };
    if (/_file$/.test(call)) return reverseFile(args, call === 'encrypt_file' || args.key === FILE_KEY);
    if (call === 'decrypt') return { result: { entries: args.entries.map((entry) => this.#decrypt(entry)) } };
    if (call === 'encrypt') return { result: { fields: this.#encrypt(args) } };
    return { result: results[call] ?? (call === 'loaded' ? { state: 'ready' } : {}) };
  }

  /** @param {number} instance @param {Json} args */
  #openFile(instance, { from, key }) {
    if (key !== FILE_KEY) return WRONG_HASH;
    const bytes = readFileSync(from).reverse();
    const size = Math.ceil(bytes.length / FILE_PARTS);
    const parts = Array.from({ length: FILE_PARTS }, (_, i) => bytes.subarray(i * size, (i + 1) * size));
    this.#parts.set(instance, parts);
    return { result: {} };
  }

  /** @param {number} instance */
  #readFile(instance) {
    const parts = this.#parts.get(instance);
    assert.ok(parts, 'this instance has not opened a file');
    return { result: { data: parts.shift()?.toString('base64') ?? '' } };
  }

  /** @param {Json} entry */
  #decrypt(entry) {
    if (!entry.body?.startsWith(SESSION)) return entry;
    const undecryptable = this.#main === undefined ? 'waiting' : this.#settings.undecryptable;
    const content = undecryptable
      ? { content_type: TYPE, undecryptable }
      : JSON.parse(Buffer.from(entry.body.slice(SESSION.length), 'base64').toString());
    return { ...entry, ...NO_CONTENT, ...content, end_to_end: true };
  }

  /** @param {Json} args */
  #encrypt({ fields, edited }) {
    const sealed = { ...fields, ...NO_CONTENT, body: seal(contentOf({ ...edited, ...fields })), epoch: '1' };
    const attachments = fields.attachments?.map(({ ref, size }) => ({
      ref,
      size,
      content_type: 'application/octet-stream',
    }));
    return edited ? sealed : { ...sealed, content_type: TYPE, attachments };
  }
}
