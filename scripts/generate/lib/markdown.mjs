// Formats the tables of the generated reference pages.

/**
 * Escapes text for a Markdown table cell. Inside code spans, only `|` is escaped.
 * @param {string} text
 */
export const cell = (text) =>
  text
    .split(/(`[^`]*`)/)
    .map((part, i) => (i % 2 ? part : part.replace(/[*<]/g, '\\$&')))
    .join('')
    .replaceAll('|', '\\|');

/** @param {string[]} columns @param {string[][]} rows cells in Markdown */
export function table(columns, rows) {
  const [head, ...body] = [columns, ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  return [head, `|${'---|'.repeat(columns.length)}`, ...body].join('\n');
}
