// The engine's side of the methods that only the offline client has.
import { newMe } from '../chat_cache.js';
import { ParleyError } from '../errors.js';
import { rowOf } from '../mutations.js';
import { filesOf, readChunks } from './copies.js';

export class Methods {
  #context;
  #engine;
  #options;

  /**
   * @param {import('../internal.js').OfflineContext} context
   * @param {import('../engine.js').Engine} engine
   * @param {import('../internal.js').OfflineOptions} options
   */
  constructor(context, engine, options) {
    this.#context = context;
    this.#engine = engine;
    this.#options = options;
  }

  /** @param {import('../index.js').Connection} connection */
  connected({ live }) {
    if (live) this.finishLogout().catch(() => {}); // the next connection tries again
  }

  logout() {
    const { url, user, logouts, emit } = this.#options;
    return this.#engine.erase(async ({ login }) => {
      await logouts.begin({ url, user, ...login });
      for (const event of /** @type {const} */ (['reset', 'chats', 'pending'])) emit(event, []);
      emit('me', newMe());
    });
  }

  finishLogout() {
    return this.#options.logouts.finish(this.#context.rows);
  }

  /** @param {string} id */
  async pendingFileUrl(id) {
    const file = this.#context.mutations.items.flatMap(filesOf).find(({ local }) => local.id === id);
    if (!file) throw new ParleyError({ name: 'not_found', message: `no pending message has the file ${id}` });
    return `data:${file.contentType};base64,${(await readChunks(this.#context.rows, file)).join('')}`;
  }

  /** @param {string} id */
  async retry(id) {
    const { mutations, changes, persist } = this.#context;
    const item = [...changes.rejected, ...mutations.items].find((one) => one.id === id && one.error);
    if (!item) return false;
    const problem = mutations.validate(item.type, item.fields);
    if (problem) throw new ParleyError(problem);
    mutations.outbox.remove(item);
    mutations.write(item.type, item.fields, id, item.type === 'send' ? [rowOf(item)] : changes.remove([item]));
    await persist({});
    return true;
  }

  /** @param {string} id @param {string} body */
  async editPending(id, body) {
    const { mutations, persist } = this.#context;
    const problem = mutations.validate('send', { body });
    if (problem) throw new ParleyError(problem);
    const item = mutations.items.find((one) => one.id === id && one.type === 'send' && (one.error || !one.tried));
    if (!item) return false;
    item.fields = { ...item.fields, body };
    await persist({ put: [rowOf(item, item)] });
    mutations.notify();
    return true;
  }
}
