// One SDK's driver in live mode: a process with a real connection and a storage file.
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { withoutOptional } from '../../../sdk/conformance/runner/expected.mjs';
import { mismatches } from '../../../sdk/conformance/runner/match.mjs';
import { run, sleep, tempDir, until } from '../../lib/cluster.mjs';

export class LiveDriver {
  results = new Map(); // call ID -> its `result` effect
  threads = false; // turns the option on from the next start
  env = {}; // further variables for the next start
  #command;
  #child;
  #view;
  #calls = 0;

  // `library` is the path of the encryption library, which turns encryption on.
  constructor(command, cluster, user, file = join(tempDir('sdk'), 'storage'), library = undefined) {
    this.file = file;
    const url = `ws://127.0.0.1:${cluster.port}/v1/ws`;
    this.#command = [...command, 'live', url, user, cluster.token(user), this.file, ...(library ? [library] : [])];
    this.user = user;
  }

  start() {
    const [program, ...args] = this.#command;
    const env = { ...process.env, ...this.env, ...(this.threads && { PARLEY_THREADS: '1' }) };
    this.#child = run(program, args, { env, stdio: ['pipe', 'pipe', 'inherit'] });
    const lines = createInterface({ input: this.#child.stdout });
    lines.on('line', (line) => {
      for (const effect of JSON.parse(line)) {
        if (effect.is === 'view') this.#view = { ...effect.value, messages: withoutOptional(effect.value.messages) };
        else this.results.set(effect.id, effect);
      }
    });
  }

  async kill() {
    if (!this.#child || this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    process.kill(-this.#child.pid, 'SIGKILL'); // the whole group, because the command may be a launcher
    this.#child.stdout.destroy(); // its last line may be incomplete
    await this.#child.ended;
  }

  // Closes the client, after which the process exits.
  async close() {
    this.#child.stdin.end();
    await this.#child.ended;
  }

  // Starts a call and returns its ID.
  begin(method, args) {
    this.#write({ do: 'call', id: ++this.#calls, method, args });
    return this.#calls;
  }

  async call(method, args) {
    const id = this.begin(method, args);
    const { value, error } = await until(`${this.user} ends ${method}`, () => this.results.get(id));
    if (error) throw new Error(`${this.user}: ${method} failed with ${error}`);
    return value;
  }

  // Waits until the visible state matches a pattern, or the pattern that a function returns for that state.
  async shows(pattern) {
    let found;
    const matches = async () => {
      if (found) await sleep(200);
      this.#view = undefined;
      this.#write({ do: 'view' });
      const view = await until(`${this.user} reports its state`, () => this.#view);
      found = mismatches(typeof pattern === 'function' ? pattern(view) : pattern, view);
      return found.length === 0;
    };
    await until(`${this.user} shows the expected state`, matches, undefined, () => found.join('\n').slice(0, 2000));
  }

  supports(capability) {
    return this.#view.capabilities?.includes(capability) ?? false;
  }

  async history(chat) {
    const all = [];
    for (let page = { has_more: true }; page.has_more; all.unshift(...(page.messages ?? [])))
      page = await this.call('history', { chat, limit: 200, before: all[0]?.seq });
    return withoutOptional(all);
  }

  #write(command) {
    this.#child.stdin.write(`${JSON.stringify(command)}\n`);
  }
}
