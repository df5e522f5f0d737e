// The language-neutral description of the models of the native SDKs. It gives them the same types under the same names.
import { readFileSync } from 'node:fs';
import { camel, parseProto } from './proto_reader.mjs';

/**
 * @typedef {object} Field
 * @property {string} key The JSON key.
 * @property {string} name The key in camelCase.
 * @property {'string' | 'bool' | 'uint32' | 'uint64' | 'fixed64' | 'metadata' | 'enum' | 'message'} kind
 * @property {string} type For an enum or message, its name in the SDKs.
 * @property {boolean} repeated
 * @property {string} doc
 *
 * @typedef {{name: string, doc: string, values: {key: string, doc: string}[]}} Enum The first value is the default.
 * @typedef {{name: string, doc: string, fields: Field[]}} Model
 * @typedef {Model & {type: string, response: string}} Request `response` is the name of a model.
 * @typedef {{enums: Enum[], messages: Model[], requests: Request[]}} Models
 */

/** Names that Dart, Flutter, Kotlin or Android already use. */
const RENAMED = {
  Activity: 'UserActivity',
  Cursor: 'SyncCursor',
  Error: 'ErrorFrame',
  Link: 'FileLink',
  Page: 'MessagePage',
  Picture: 'ChatPicture',
  Summary: 'ChatSummary',
  Switch: 'Toggle',
};

/** @param {string} path */
const source = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
/** @param {string} name @returns {string} */
const renamed = (name) => RENAMED[name] ?? name;

/** Maps each member of Request.body to the member of Event.body that responds to it. */
function readResponses() {
  const rows = source('edge/auth/request_types.h').matchAll(/^ +X\(\w+, (\w+),[^"]+"([\w.]+)"/gm);
  return new Map([...rows].map(([, request, response]) => [request, response.replace('.', '_')]));
}

/** @returns {Models} */
export function readModels() {
  const definitions = new Map(parseProto(source('proto/client.proto')).map((one) => [one.name, one]));
  /** @param {string} name */
  const partsOf = (name) => definitions.get(name).members.filter(({ type }) => definitions.has(type));
  /** @param {string} type @returns {any} */
  const kindOf = (type) =>
    !definitions.has(type) ? type.toLowerCase() : definitions.get(type).isEnum ? 'enum' : 'message';
  /** @param {import('./proto_reader.mjs').Definition} definition @returns {Model} */
  const modelOf = ({ name, doc, members }) => ({
    name: renamed(name),
    doc,
    fields: members.map(({ name: key, type, ...rest }) => ({
      ...rest,
      key,
      name: camel(key),
      kind: kindOf(type),
      type: renamed(type),
    })),
  });

  const events = partsOf('Event');
  const used = new Set([...events, ...partsOf('Request').flatMap(({ type }) => partsOf(type))].map(({ type }) => type));
  for (const name of used) for (const { type } of partsOf(name)) used.add(type);
  const data = [...definitions.values()].filter(({ name }) => used.has(name));
  const responses = readResponses();
  return {
    enums: data
      .filter(({ isEnum }) => isEnum)
      .map(({ name, doc, members }) => ({
        name: renamed(name),
        doc,
        values: members.map((value) => ({ key: value.name, doc: value.doc })),
      })),
    messages: data.filter(({ isEnum }) => !isEnum).map(modelOf),
    requests: partsOf('Request').map(({ name, type }) => ({
      ...modelOf(definitions.get(type)),
      name: camel(`_${name}_request`),
      type: name.replace('_', '.'),
      response: renamed(events.find((event) => event.name === responses.get(name)).type),
    })),
  };
}
