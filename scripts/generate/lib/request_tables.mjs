// Renders the tables of docs/reference/requests.md from edge/auth/request_types.h and proto/client.proto.
import { readFileSync } from 'node:fs';
import { cell, table } from './markdown.mjs';
import { parseProto } from './proto_reader.mjs';

/** @typedef {Map<string, import('./proto_reader.mjs').Definition>} Schema */

const ROW = /\bX\(\w+, (?<name>\w+),(?<traits>[^"]+)"(?<response>[\w.]+)", "[^"]*", "(?<summary>[^"]+)"\)/g;
// The page describes these fields once, under "Identifying a message".
const SHARED_FIELDS = ['message_id', 'reply_to_id', 'cursor_era'];

/** @param {string} text */
const code = (text) => `\`${text}\``;

/**
 * Returns a field's name, with the values of an enum, or the largest page or list that its comment states.
 * @param {import('./proto_reader.mjs').Member} field @param {Schema} schema
 */
function describeField({ name, type, doc, repeated }, schema) {
  if (schema.get(type)?.isEnum) {
    const values = schema.get(type).members.filter((value) => value.name !== 'none');
    return `${code(name)} (${values.map((value) => value.name).join('/')})`;
  }
  const max = (repeated ? /(?:at most |^1\.\.)([\d,]*\d)/ : /^1\.\.(\d+)/).exec(doc)?.[1];
  return max ? `${code(name)} (up to ${max})` : code(name);
}

/** @param {Record<string, string>} request the groups of ROW @param {Schema} schema */
function row({ name, traits, response, summary }, schema) {
  const { type } = schema.get('Request').members.find((member) => member.name === name);
  const fields = schema.get(type).members.filter((field) => !SHARED_FIELDS.includes(field.name));
  return [
    code(name.replace('_', '.')),
    cell(summary) + (traits.includes('EDGE_REQUEST_PUBLIC') ? ' Public.' : ''),
    fields.map((field) => describeField(field, schema)).join(', '),
    code(response.replace('_', '.')),
  ];
}

/**
 * Replaces the table below each `<!-- generated: GROUP -->`, where GROUP is a heading in request_types.h.
 * @param {string} page
 */
export function withRequestTables(page) {
  const schema = new Map(parseProto(readFileSync('proto/client.proto', 'utf8')).map((one) => [one.name, one]));
  const header = readFileSync('edge/auth/request_types.h', 'utf8').replace(/\s*\\\n\s*/g, ' ');
  let text = page;
  for (const group of header.split('/* ---- ').slice(1)) {
    const marker = `<!-- generated: ${group.split(' ----')[0]} -->`;
    if (!text.includes(marker)) throw new Error(`the request reference needs a section with ${marker}`);
    const rows = [...group.matchAll(ROW)].map(({ groups }) => row(groups, schema));
    const block = `${marker}\n\n${table(['Type', 'Purpose', 'Fields', 'Response'], rows)}`;
    text = text.replace(new RegExp(`${marker}(\n+\\|.*)*`), () => block);
  }
  return text;
}
