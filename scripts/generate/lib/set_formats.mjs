// Writes a named set of strings in each SDK's language.
import { camel } from './proto_reader.mjs';

/**
 * @typedef {{name: string, doc: string, items: string[]}} NamedSet `name` is in upper case, with underscores.
 * @typedef {(set: NamedSet) => string} Format
 */

/** @param {string[]} items @param {string} line The line for each item, which `%` stands for. */
export const list = (items, line) => `\n${items.map((item) => `${line.replace('%', item)},\n`).join('')}`;

/** @type {Format} */
export const javascript = ({ name, doc, items }) =>
  `/** ${doc} */\nexport const ${name} = new Set([${list(items, "  '%'")}]);`;
/** @type {Format} */
export const dart = ({ name, doc, items }) =>
  `/// ${doc}\nconst ${camel(name.toLowerCase())} = {${list(items, "  '%'")}};`;
/** @type {Format} */
export const kotlin = ({ name, doc, items }) =>
  `/** ${doc} */\ninternal val ${name} = setOf(${list(items, '    "%"')})`;
/** @type {Format} */
export const swift = ({ name, doc, items }) =>
  `/// ${doc}\nlet ${camel(name.toLowerCase())}: Set<String> = [${list(items, '  "%"')}]`;

/** @param {string[]} paragraphs */
export const file = (...paragraphs) => `${paragraphs.join('\n\n')}\n`;
