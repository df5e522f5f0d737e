// Keeps a server from passing off its own text or files as end-to-end encrypted.

/** @typedef {import('../protocol.js').Message} Message */

const FILE_KEYS_MAX = 10000;

/** @param {unknown} list @returns {Record<string, any>[]} */
const objectsIn = (list) => (Array.isArray(list) ? list.filter((one) => one && typeof one === 'object') : []);

/**
 * Removes the fields that only decryption may set from the messages of a response.
 * @param {Record<string, any>} response
 */
export function removeForgedFields({ messages, last, chats, reports }) {
  const reporters = objectsIn(reports).flatMap((report) => objectsIn(report.reporters));
  const all = [
    ...objectsIn(messages),
    last,
    ...objectsIn(chats).map((summary) => summary.last),
    ...objectsIn(reports).map((report) => report.message),
    ...reporters.flatMap((reporter) => objectsIn(reporter.versions)),
  ];
  for (const message of objectsIn(all)) {
    delete message.encrypted;
    delete message.undecryptable;
    delete message.unverifiedSender;
    for (const file of objectsIn(message.attachments)) delete file.key;
  }
}

/**
 * Remembers the keys of files. A download fetches its message again unless the device has stored it, and the server
 * could then return a plaintext message with the same `ref`.
 */
export class FileKeys {
  /** @type {Map<string, string>} By chat, seq and ref, oldest first. */
  #keys = new Map();

  /** @param {Message[]} messages The result of a decryption. */
  apply(messages) {
    for (const { chat, seq, attachments, encrypted, unverifiedSender } of messages) {
      for (const file of objectsIn(attachments)) {
        const id = `${chat} ${seq} ${file.ref}`;
        const known = this.#keys.get(id);
        if (known && (!encrypted || unverifiedSender)) file.key = known;
        else if (!encrypted) delete file.key;
        else if (file.key) this.#keys.set(id, file.key);
        if (this.#keys.size > FILE_KEYS_MAX) this.#keys.delete(this.#keys.keys().next().value ?? '');
      }
    }
    return messages;
  }
}
