// A copy of a native device's key file. It has no server, so only cryptography limits what it can read.
import { Host } from './host.mjs';
import { STORE_KEY } from './key_file.mjs';

export class NativeCopy {
  #file;
  #own;

  static async of(client, file) {
    const copy = new NativeCopy();
    copy.#file = file;
    [copy.#own] = (await client.request('keys.query')).members;
    file.sql('DELETE FROM megolm;'); // so that receive() can count the keys that it decrypts
    return copy;
  }

  async #run(mailbox, work) {
    const [{ user, login, device }] = this.#file.list('device');
    const messages = mailbox.map(({ by, body }) => ({ sender: by, body }));
    const host = new Host(async (type, { chat }) => {
      if (type === 'keys.query' && !chat) return { members: [this.#own] };
      if (type === 'keys.sync') return { messages: messages.splice(0), last: '1', count: 50 };
      return {};
    });
    try {
      await host.call('open', { user, login, path: this.#file.path, store_key: STORE_KEY });
      await host.call('connected');
      await host.call('sync');
      if (!(await host.call('devices')).devices.some(({ id, current }) => current && id === device))
        throw new Error('the copy has replaced its device');
      return await work?.(host);
    } finally {
      await host.close();
    }
  }

  /** Processes messages of Site.toDeviceMessages(), and returns the number of keys that it could decrypt. */
  async receive(messages) {
    const count = () => this.#file.sql('SELECT count(*) AS count FROM megolm;')[0].count;
    const before = count();
    await this.#run(messages);
    return count() - before;
  }

  /** Returns the text of a stored message, or the name of the JavaScript library's error. */
  async read(message) {
    const { entries } = await this.#run([], (host) => host.call('decrypt', { entries: [message] }));
    const [{ body, undecryptable }] = entries;
    return /^(no_key|waiting)$/.test(undecryptable) ? 'MissingRoomKey' : (undecryptable ?? body);
  }
}
