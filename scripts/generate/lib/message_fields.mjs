// The sets of message fields that clients treat alike, from mesh/msg/entry_fields.h and proto/client.proto.
import { readFileSync } from 'node:fs';
import { parseProto } from './proto_reader.mjs';

/** @typedef {{doc: string, of: string, column?: string, cells?: string}} Rule Selects fields of the type `of`. */

/** @type {Record<string, Rule>} */
const RULES = {
  DELETED_FIELDS: { doc: 'A deletion removes these fields of a message.', of: 'Message', column: 'del', cells: 'xh' },
  DELETED_QUOTE_FIELDS: {
    doc: 'A deletion removes these fields from the quotes of the message.',
    of: 'Quote',
    column: 'del',
    cells: 'xh',
  },
  EDITED_FIELDS: { doc: 'An edit replaces these fields.', of: 'Message', column: 'edit', cells: 'xe' },
  STREAMED_FIELDS: { doc: 'The end of a stream replaces these fields.', of: 'Message', column: 'edit', cells: 'xsh' },
  CIPHERTEXT_FIELDS: {
    doc: 'An encrypted message gets these fields only from its ciphertext.',
    of: 'Message',
    column: 'seal',
    cells: 'x',
  },
  POSITION_FIELDS: { doc: 'A cleared message keeps only these fields.', of: 'Message', column: 'clr', cells: 'x' },
  ORIGIN_FIELDS: { doc: 'A forward copies these fields of its original into `forwarded`.', of: 'Forwarded' },
  IMPORTED: { doc: '`chat.import` accepts these unchanged.', of: 'Message', column: 'undo', cells: 'I' },
  TRANSLATED: {
    doc: 'copy_chats.py translates these, or reports why it cannot.',
    of: 'Message',
    column: 'undo',
    cells: 'T',
  },
  ASSIGNED: {
    doc: 'The live cluster assigns these, or derives them from the others.',
    of: 'Message',
    column: 'undo',
    cells: 'A',
  },
  LOST: { doc: 'An import cannot set these.', of: 'Message', column: 'undo', cells: 'L' },
};

/** @param {string} path */
const read = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

/** @param {string} type A message of client.proto. */
export const membersOf = (type) =>
  parseProto(read('proto/client.proto')).find(({ name }) => name === type)?.members ?? [];

/** Returns a function that gives the cell for a field's public name and a column's heading. */
function readTable() {
  const header = read('mesh/msg/entry_fields.h');
  const columns = /\/\* +(del .*?) *\*\//.exec(header)?.[1].split(/ +/) ?? [];
  const renamed = new Map([...header.matchAll(/X\((\w+), (\w+)\)/g)].map(([, name, shown]) => [name, shown]));
  const rows = new Map(
    [...header.matchAll(/X\((\w+), +"(.*)"\)/g)].map(([, name, cells]) => [
      renamed.get(name) ?? name,
      cells.split(/ +/),
    ]),
  );
  return (/** @type {string} */ field, /** @type {string} */ column) => {
    const cell = rows.get(field)?.[columns.indexOf(column)];
    if (!cell) throw new Error(`entry_fields.h has no cell for the field ${field} in the column ${column}`);
    return cell;
  };
}

/** @param {string[]} names Keys of RULES. @returns {import('./set_formats.mjs').NamedSet[]} */
export function readFieldSets(...names) {
  const cellOf = readTable();
  return names.map((name) => {
    const { doc, of, column, cells = '' } = RULES[name];
    const fields = membersOf(of).map((member) => member.name);
    return { name, doc, items: fields.filter((field) => !column || cells.includes(cellOf(field, column))) };
  });
}
