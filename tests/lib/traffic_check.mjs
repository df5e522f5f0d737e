// Validates the responses and webhooks that traffic.cjs has recorded against the OpenAPI document of PARLEY.
//
// usage: traffic_check.mjs DIRECTORY
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startServer } from './server.mjs';

const Ajv = createRequire(new URL('../http/', import.meta.url))('ajv/dist/2020.js');

// Inlines the references of a schema and forbids undeclared fields. The published schemas allow future fields, but this
// version must send only documented ones. A member of allOf or oneOf stays open, because it has only some of the fields.
function closed(schema, named, isPart = false) {
  const copy = { ...(schema.$ref ? named[schema.$ref.split('/').at(-1)] : schema) };
  copy.items &&= closed(copy.items, named);
  for (const key of ['allOf', 'oneOf']) copy[key] &&= copy[key].map((part) => closed(part, named, true));
  copy.properties &&= Object.fromEntries(
    Object.entries(copy.properties).map(([key, one]) => [key, closed(one, named)]),
  );
  return !isPart && (copy.properties || copy.allOf) ? { ...copy, unevaluatedProperties: false } : copy;
}

// Returns a function that lists the violations of one recorded exchange.
export function validatorOf({ paths, webhooks, components }) {
  const ajv = new Ajv({ strict: false, formats: { int64: true }, allErrors: true, validateSchema: false });
  const compiled = new Map();
  function definitionOf({ webhook, path, status, body }) {
    if (webhook) return webhooks['before' in JSON.parse(body) ? 'before' : 'events'].post.requestBody;
    if (status >= 400 && path.startsWith('/v1/')) return components.responses.Error;
    return paths[path]?.post?.responses[status];
  }
  return (exchange) => {
    const schema = exchange.body && definitionOf(exchange)?.content['application/json']?.schema;
    if (!schema) return []; // a HEAD request, or a file such as openapi.json
    if (!compiled.has(schema)) compiled.set(schema, ajv.compile(closed(schema, components.schemas)));
    const validate = compiled.get(schema);
    if (validate(JSON.parse(exchange.body))) return [];
    return validate.errors.map(({ instancePath, message, params }) =>
      `${instancePath.replace(/\d+/g, 'N')} ${message} ${params.unevaluatedProperty ?? ''}`.trim(),
    );
  };
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const server = await startServer();
  const violationsOf = validatorOf(await (await fetch(`${server.url}/v1/openapi.json`)).json());
  await server.stop();
  const examples = new Map();
  const counts = { responses: 0, webhooks: 0 };
  for (const file of readdirSync(process.argv[2])) {
    for (const line of readFileSync(join(process.argv[2], file), 'utf8').split('\n').slice(0, -1)) {
      const exchange = JSON.parse(line);
      counts[exchange.webhook ? 'webhooks' : 'responses']++;
      for (const text of violationsOf(exchange)) examples.set(`${exchange.path ?? 'webhook'}: ${text}`, exchange);
    }
  }
  for (const [text, { test, body }] of examples) console.log(`${text}\n  ${test}: ${body.slice(0, 500).trim()}`);
  console.log(`${counts.responses} responses, ${counts.webhooks} webhooks, ${examples.size} violations`);
  process.exit(examples.size > 0 ? 1 : 0);
}
