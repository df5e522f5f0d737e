// Reads the server's OpenAPI document for the generators of the server SDKs.
import { startServer } from '../../../tests/lib/server.mjs';

export const nameOf = (schema) => schema.$ref.split('/').at(-1);
export const jsonOf = (body) => body?.content?.['application/json']?.schema;

/** Merges a schema with those that it references or combines. */
export function flatten(schemas, schema) {
  const parts = [...(schema.$ref ? [schemas[nameOf(schema)]] : []), ...(schema.allOf ?? [])];
  const all = [...parts.map((part) => flatten(schemas, part)), schema];
  return {
    properties: Object.assign({}, ...all.map(({ properties }) => properties)),
    required: all.flatMap(({ required = [] }) => required),
    anyOf: all.find(({ anyOf }) => anyOf)?.anyOf, // alternative required fields, such as either `chat` or `to`
  };
}

/** Lists the requests. Long polling and server-sent events have no JSON body, and are omitted. */
export const requestsOf = ({ paths }) =>
  Object.keys(paths)
    .sort()
    .map((path) => ({ type: path.slice('/v1/'.length), post: paths[path].post }))
    .filter(({ post }) => jsonOf(post?.requestBody));

/** Returns the document of a temporary `parley serve`. PARLEY selects the binary. */
export async function fetchDocument() {
  const server = await startServer();
  try {
    return await (await fetch(`${server.url}/v1/openapi.json`)).json();
  } finally {
    await server.stop();
  }
}
