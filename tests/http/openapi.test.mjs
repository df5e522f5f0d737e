// Tests that the OpenAPI and AsyncAPI documents are usable by readers and code generators. Also tests that unknown
// fields are rejected.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import Ajv from 'ajv/dist/2020.js';
import generateTypes, { astToString } from 'openapi-typescript';
import ts from 'typescript';
import { startServer } from '../lib/server.mjs';
import { validatorOf } from '../lib/traffic_check.mjs';

let server, openapi, asyncapi;

before(async () => {
  server = await startServer();
  const load = async (name) => (await server.call(null, `${name}.json`)).frame;
  [openapi, asyncapi] = await Promise.all([load('openapi'), load('asyncapi')]);
});

after(() => server.stop());

// Returns the paths of all properties and parameters below `node` that have no description.
function undescribed(node, path) {
  if (typeof node !== 'object' || node === null) return [];
  const own = Object.entries(node.properties ?? {}).filter(([, schema]) => !schema.description);
  return [
    ...own.map(([name]) => `${path}.${name}`),
    ...(typeof node.in === 'string' && !node.description ? [`${path}.${node.name}`] : []),
    ...Object.entries(node).flatMap(([key, child]) => undescribed(child, `${path}.${key}`)),
  ];
}

test('every field has a description', () => {
  assert.deepEqual(undescribed({ properties: { a: {} } }, 'x'), ['x.a']);
  const missing = [...undescribed(asyncapi.components.schemas, 'asyncapi'), ...undescribed(openapi, 'openapi')];
  assert.deepEqual(missing, [], `add a comment to these fields in proto/client.proto:\n${missing.join('\n')}`);
  const { chat, client_msg_id, forward } = openapi.components.schemas.Send.properties;
  assert.match(chat.description, /exactly one of chat and to\.$/);
  assert.match(client_msg_id.description, /^Idempotency key/);
  assert.match(forward.description, /^The message to forward/);
});

test('every operation has one declared tag', () => {
  const declared = openapi.tags.map(({ name }) => name);
  const operations = Object.values({ ...openapi.paths, ...openapi.webhooks }).flatMap(Object.values);
  for (const { operationId, tags } of operations) assert.equal(tags?.length, 1, operationId);
  assert.deepEqual([...new Set(operations.map(({ tags }) => tags[0]))].sort(), declared.sort());
  assert.deepEqual(openapi.paths['/v1/send'].post.tags, ['Messages']);
});

test('the types from openapi-typescript reject incomplete requests', async () => {
  const file = join(server.data, 'usage.ts');
  const usage = `
    type Body<T extends 'send' | 'history' | 'read_all'> = NonNullable<operations[T]['requestBody']>['content']['application/json'];
    export const valid: Body<'send'>[] = [
      { to: 'bob', client_msg_id: 'm', body: 'hi' },
      { chat: 'c', client_msg_id: 'm', attachments: [{ ref: 'r' }], as: 'ann', strict: true },
    ];
    export const noKind: components['schemas']['ChatCreate'] = {};
    export const onlyAs: Body<'read_all'> = { as: 'ann' };
    // @ts-expect-error
    export const noBody: Pick<operations['send'], 'requestBody'> = {};
    // @ts-expect-error
    export const empty: Body<'send'> = {};
    // @ts-expect-error
    export const noId: Body<'send'> = { to: 'bob', body: 'hi' };
    // @ts-expect-error
    export const noRecipient: Body<'send'> = { client_msg_id: 'm', body: 'hi' };
    // @ts-expect-error
    export const noRef: Body<'send'> = { to: 'bob', client_msg_id: 'm', attachments: [{}] };
    // @ts-expect-error
    export const noChat: Body<'history'> = {};`;
  writeFileSync(file, astToString(await generateTypes(structuredClone(openapi))) + usage);
  const program = ts.createProgram([file], { strict: true, lib: ['lib.es5.d.ts'], types: [], skipLibCheck: true });
  const errors = ts.getPreEmitDiagnostics(program).map(({ file: source, start, messageText }) => {
    return `${ts.flattenDiagnosticMessageText(messageText, '\n')} ${source?.text.slice(start, start + 100)}`;
  });
  assert.deepEqual(errors, []);
});

test('the schemas state the defaults of omitted enums', () => {
  for (const { components } of [openapi, asyncapi]) {
    assert.equal(components.schemas.Error.properties.retry.default, 'no');
    assert.equal(components.schemas.ListedChat.properties.kind.default, 'group');
  }
});

test('integers that can exceed 31 bits have the format int64', () => {
  const { Message, Attachment, History } = openapi.components.schemas;
  assert.equal(Message.properties.ts_ms.format, 'int64');
  assert.equal(Attachment.properties.width.format, 'int64');
  assert.equal(History.properties.limit.format, undefined);
});

const call = (type, fields) => server.call(server.token('ann'), type, fields);

test('the schemas reject an empty ID where the server does', () => {
  const { components, paths } = openapi;
  const ajv = new Ajv({ strict: false, formats: { int64: true } });
  const isValid = ajv.compile({ ...paths['/v1/send'].post.requestBody.content['application/json'].schema, components });
  const send = { chat: 'c', to: '', client_msg_id: 'm', as: 'ann' };
  assert.ok(isValid(send));
  for (const field of ['chat', 'client_msg_id', 'as', 'as_name']) assert.ok(!isValid({ ...send, [field]: '' }), field);
  const chat = paths['/v1/history'].get.parameters.find(({ name }) => name === 'chat');
  for (const { schema } of [chat, components.parameters.as]) assert.ok(!ajv.validate(schema, ''));
});

test('a query holds an array as a repeated parameter', async () => {
  const ids = [];
  for (const client_msg_id of ['first', 'second'])
    ids.push((await call('chat.create', { client_msg_id, members: ['bob'] })).frame.chat);
  const heads = async (query) => (await call(`heads?${query}`)).frame.chats.map(({ chat }) => chat).sort();
  assert.deepEqual(await heads(`chats=${ids[0]}`), [ids[0]]);
  assert.deepEqual(await heads(`chats=${ids[0]}&strict=true&chats=${ids[1]}`), ids.sort());
});

test("PHP's 1 and 0 are booleans in a query, and its [] is empty metadata", async () => {
  const status = async (value) => (await call(`chats?unknown=x&strict=${value}`)).status;
  assert.deepEqual([await status(1), await status(0)], [400, 200]);
  assert.match((await call('chats?strict=2')).text, /must be true or false/);

  const send = (client_msg_id, metadata) => call('send', { to: 'php', client_msg_id, body: 'hi', metadata });
  assert.equal((await send('empty', [])).status, 200);
  assert.match((await send('list', [1])).text, /must be an object/);
  const { chat, seq } = (await send('full', { a: 1 })).frame;
  await call('message.edit', { chat, seq, client_msg_id: 'clear', body: 'edited', metadata: [] });
  const { body, metadata = {} } = (await call(`history?chat=${chat}&messages_only=1`)).frame.messages.at(-1);
  assert.deepEqual([body, metadata], ['edited', {}]);
});

test('the flat document differs only in the union of events', async () => {
  const expected = structuredClone(openapi);
  const event = expected.webhooks.events.post.requestBody.content['application/json'].schema.properties.events.items;
  assert.ok(event.oneOf.length > 1);
  delete event.oneOf;
  const response = await fetch(`${server.url}/v1/openapi-flat.json`);
  assert.equal(response.headers.get('Access-Control-Allow-Origin'), '*');
  assert.deepEqual(await response.json(), expected);
});

test('no two components have the same name in Go', () => {
  const { schemas, parameters, responses } = openapi.components;
  const names = [schemas, parameters, responses]
    .flatMap(Object.entries)
    .map(([name, component]) => (component['x-go-name'] ?? name).toLowerCase());
  assert.deepEqual(
    names.filter((name, i) => names.indexOf(name) !== i),
    [],
  );
});

test('the query parameters that need POST are deprecated', async () => {
  for (const [path, operations] of Object.entries(openapi.paths)) {
    for (const { name, schema, deprecated = false } of operations.get?.parameters ?? []) {
      if (!['array', 'object'].includes(schema?.type)) continue;
      assert.equal(
        /use POST/.test((await call(`${path.slice('/v1/'.length)}?${name}=x`)).text),
        deprecated,
        `${path} ${name}`,
      );
    }
  }
});

test('the errors of long polls and event streams have a documented content type', async () => {
  for (const [method, path] of Object.entries({ post: '/v1/poll', get: '/v1/events' })) {
    const { status, headers } = await fetch(`${server.url}${path}?device=`, { method });
    const { content } = openapi.components.responses[openapi.paths[path][method].responses.default.$ref.split('/')[3]];
    assert.ok(status >= 400 && headers.get('Content-Type') in content, path);
  }
});

test('a long poll or an event stream with the wrong method gets 405', async () => {
  const allowed = async (method, path) => {
    const { status, headers } = await fetch(server.url + path, { method });
    return [status, headers.get('Allow')];
  };
  assert.deepEqual(await allowed('GET', '/v1/poll'), [405, 'POST, OPTIONS']);
  assert.deepEqual(await allowed('POST', '/v1/events'), [405, 'GET, OPTIONS']);
});

test('every page size states its maximum', () => {
  for (const [name, { properties }] of Object.entries(openapi.components.schemas))
    if (properties.limit) assert.ok(properties.limit.maximum <= (name === 'Threads' ? 500 : 200), name);
});

test('the validation of recorded traffic finds missing and undeclared fields', () => {
  const validate = validatorOf(openapi);
  const check = (exchange, body) => validate({ ...exchange, body: JSON.stringify(body) }).join();
  const page = (message) =>
    check({ path: '/v1/history', status: 200 }, { type: 'page', chat: 'c', messages: [message] });
  assert.equal(page({ chat: 'c', ts_ms: 1, metadata: { any: 1 } }), '');
  assert.match(page({ chat: 'c' }), /ts_ms/);
  assert.match(page({ chat: 'c', ts_ms: 1, colour: 1 }), /colour/);
  const call = { hook: 'h', tenant: 't', chat: 'c', kind: 'group', era: '1' };
  assert.equal(check({ webhook: true }, { ...call, events: [{ type: 'read', seq: 1, user: 'ann' }] }), '');
  assert.match(check({ webhook: true }, { ...call, events: [{ type: 'read', seq: 1 }] }), /'user'/);
});

test('a number that is too large is reported as such', async () => {
  for (const number of ['99999999999999999999', '-99999999999999999999', '1e400']) {
    const { frame } = await call('chats', `{"before":${number}}`);
    assert.match(
      frame.message,
      number === '1e400' ? /number near byte \d+ is too large/ : /before must be an integer from 0 to/,
    );
  }
});

test('unknown fields are rejected unless the request opts out', async () => {
  const send = async (fields) => {
    const { status, frame } = await call('send', {
      to: 'bob',
      client_msg_id: 'm',
      body: 'hi',
      colour: 'red',
      ...fields,
    });
    return [status, frame.ignored_fields, frame.dup];
  };
  assert.deepEqual(await send({ strict: false }), [200, ['colour'], undefined]);
  assert.deepEqual(await send({ client_msg_id: 'n' }), [400, ['colour'], undefined]);
  assert.deepEqual(await send({ client_msg_id: 'n', colour: undefined }), [200, undefined, undefined]);
  assert.equal((await call('chats?limt=1')).status, 400);
});
