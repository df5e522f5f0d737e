// Reads the messages and enums of a protobuf schema, with their comments, for the code generators.

/**
 * @typedef {{name: string, number: number, type: string, repeated: boolean, required: boolean, doc: string}} Member
 *   A field or an enum value.
 * @typedef {{name: string, isEnum: boolean, doc: string, members: Member[]}} Definition
 */

const COMMENT_ABOVE = '(?<above>(?:^ *//.*\\n)*)';
const DEFINITION = new RegExp(
  `${COMMENT_ABOVE}^(?<keyword>message|enum) (?<name>\\w+) \\{(?<body>[^/\\n]*\\}|[^]*?^\\})`,
  'gm',
);
const MEMBER = new RegExp(
  `${COMMENT_ABOVE} *(?<repeated>repeated )?(?:(?<type>\\w+) )?(?<name>\\w+) = (?<number>\\d+); *(?<beside>//.*)?`,
  'gm',
);

/** @param {string} text */
export const camel = (text) => text.replace(/_([a-z])/g, (_, letter) => letter.toUpperCase());

/**
 * Returns the text of `//` comment lines, without section headings.
 * @param {string} [lines]
 */
const textOf = (lines = '') =>
  lines
    .replace(/^ *\/\/( ----.*)?/gm, '')
    .replace(/\s+/g, ' ')
    .trim();

/** @param {string} schema @returns {Definition[]} */
export function parseProto(schema) {
  return [...schema.matchAll(DEFINITION)].map(({ groups: { above, keyword, name, body } }) => {
    const isEnum = keyword === 'enum';
    const prefix = `${name.replace(/\B[A-Z]/g, '_$&')}_`;
    const always = new RegExp(`^// - ${name}: (.*)`, 'm').exec(schema)?.[1].split(' ') ?? [];
    const members = [...body.matchAll(MEMBER)].map(({ groups: member }) => ({
      name: isEnum ? member.name.slice(prefix.length).toLowerCase() : member.name,
      number: Number(member.number),
      type: /^(if_)?metadata(_patch)?$/.test(member.name) && member.type === 'string' ? 'Metadata' : member.type,
      repeated: Boolean(member.repeated),
      required: always.includes(member.name),
      doc: [member.beside, member.above].map(textOf).filter(Boolean).join('. '),
    }));
    return { name, isEnum, doc: textOf(above), members };
  });
}
