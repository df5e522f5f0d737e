// The generated models and tables of the SDKs. These tests need no toolchain.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { membersOf, readFieldSets } from '../../scripts/generate/lib/message_fields.mjs';
import { camel } from '../../scripts/generate/lib/proto_reader.mjs';
import { readTraits } from '../../scripts/generate/lib/request_traits.mjs';
import { generateMessageFields } from '../../scripts/generate/message-fields.mjs';
import { generateSdkModels } from '../../scripts/generate/sdk-models.mjs';
import { generateSearchTables } from '../../scripts/generate/sdk-search.mjs';
import { generateRequestTraits } from '../../scripts/generate/sdk-traits.mjs';
import { contentOf } from '../../web/client/encryption/content.js';

test("the SDKs have the schema's models, and the server's search tables, request traits and field table", () => {
  const files = {
    ...generateSdkModels(),
    ...generateSearchTables(),
    ...generateRequestTraits(),
    ...generateMessageFields(),
  };
  for (const [path, text] of Object.entries(files))
    assert.ok(
      readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8') === text,
      `${path} is out of date; run make generate`,
    );
});

test('the terminal client lists every request that has a client_msg_id', () => {
  const source = readFileSync(new URL('../../command/talk/chat/json_mode.c', import.meta.url), 'utf8');
  const listed = source.match(/(?<=return &r->)\w+(?=->client_msg_id)/g).map((member) => member.replace('_', '.'));
  assert.deepEqual(listed.sort(), readTraits('WITH_CLIENT_MSG_ID')[0].items);
});

const namesOf = (type) => membersOf(type).map(({ name }) => name);
const [SEALED, POSITION, IMPORTED, LOST] = readFieldSets('CIPHERTEXT_FIELDS', 'POSITION_FIELDS', 'IMPORTED', 'LOST');

test('an encrypted payload has the sealed fields of the table, with all fields of a file and an origin', () => {
  const valueOf = ({ type, repeated }) => {
    const value = { string: 'a', bool: true, Metadata: { a: 1 } }[type] ?? (/^[A-Z]/.test(type) ? sampleOf(type) : 1);
    return repeated ? [value] : value;
  };
  const sampleOf = (type) => Object.fromEntries(membersOf(type).map((field) => [camel(field.name), valueOf(field)]));
  const message = sampleOf('Message');
  const sealed = SEALED.items.filter((name) => name !== 'patched_keys'); // only a backend writes annotations
  assert.deepEqual(contentOf(message), Object.fromEntries(sealed.map(camel).map((name) => [name, message[name]])));
  assert.ok(SEALED.items.includes('patched_keys'));

  const rust = readFileSync(new URL('../../sdk/crypto/src/messages/payload.rs', import.meta.url), 'utf8');
  const listed = (name) => new RegExp(`const ${name}:[^;]*`).exec(rust)[0].match(/(?<=\(")\w+/g);
  assert.deepEqual([...listed('CONTENT'), 'attachments', 'forwarded'].sort(), sealed.sort());
  assert.deepEqual(listed('FORWARDED').sort(), namesOf('Forwarded').sort());
  assert.deepEqual(listed('FILE').sort(), [...namesOf('Attachment'), 'key'].sort());
});

test('a cleared message keeps what orders and counts it', () => {
  assert.deepEqual(POSITION.items, ['chat', 'seq', 'message_id', 'ts_ms', 'sender', 'count', 'chat_deleted', 'silent']);
});

test('undo imports every field that an import accepts unchanged, and loses none of them', () => {
  const translated = ['client_msg_id', 'attachments', 'thread_only'];
  const accepted = namesOf('Message').filter((name) => namesOf('OldMessage').includes(name));
  assert.deepEqual(
    IMPORTED.items,
    accepted.filter((name) => !translated.includes(name)),
  );
  assert.deepEqual(
    LOST.items.filter((name) => accepted.includes(name)),
    [],
  );
});
