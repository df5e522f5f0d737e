// The sets of request types that clients treat alike, from edge/auth/request_types.h and proto/client.proto.
import { readFileSync } from 'node:fs';
import { readModels } from './sdk_models.mjs';

/**
 * @typedef {{type: string, isRead: boolean, fields: string[]}} Row
 * @typedef {{doc: string, matches: (row: Row) => boolean, also?: string[]}} Rule `also` lists the types for which the
 *   server's table has no column.
 */

/** @type {Record<string, Rule>} */
const RULES = {
  LOW_PRIORITY: {
    doc: 'A busy server may reject these requests while it still accepts messages.',
    matches: ({ isRead }) => isRead,
    also: ['chat.event', 'typing', 'watch'],
  },
  SLOW_RESPONSE: {
    doc: 'The requests whose response may be large, and `refresh`, which holds later requests.',
    matches: ({ type }) => type.startsWith('keys.'),
    also: ['history', 'chats', 'search', 'members', 'threads', 'refresh'],
  },
  WITH_CLIENT_MSG_ID: {
    doc: 'The requests that the server deduplicates by `client_msg_id`.',
    matches: ({ fields }) => fields.includes('client_msg_id'),
  },
  WITH_TARGET: {
    doc: 'The requests that identify a message by `message_id`, or else by `cursor_era`.',
    matches: ({ fields }) => fields.includes('message_id') && fields.includes('cursor_era'),
  },
  WITH_CONTENT: {
    doc: "The requests that put the user's content into a chat.",
    matches: ({ fields }) => fields.includes('chat') && fields.includes('body'),
    also: ['stream.append', 'upload'],
  },
};

/** @returns {Row[]} */
export function readRows() {
  const table = readFileSync(new URL('../../../edge/auth/request_types.h', import.meta.url), 'utf8');
  return readModels().requests.map(({ type, fields }) => {
    const row = new RegExp(`X\\(\\w+, ${type.replace('.', '_')},[^"]+`).exec(table)?.[0] ?? '';
    const [, , , , requestClass] = row.replace(/[\s\\]/g, '').split(',');
    if (!/^(READ|WRITE|CONNECTION)$/.test(requestClass)) throw new Error(`request_types.h has no class for ${type}`);
    return { type, isRead: requestClass === 'READ', fields: fields.map(({ key }) => key) };
  });
}

/** @param {string[]} names Keys of RULES. @returns {import('./set_formats.mjs').NamedSet[]} */
export function readTraits(...names) {
  const rows = readRows();
  return names.map((name) => {
    const { doc, matches, also = [] } = RULES[name];
    const types = rows.filter((row) => also.includes(row.type) || matches(row)).map(({ type }) => type);
    const unknown = also.find((type) => !types.includes(type));
    if (unknown) throw new Error(`${name} lists ${unknown}, which is not a request type`);
    return { name, doc, items: types.sort() };
  });
}
