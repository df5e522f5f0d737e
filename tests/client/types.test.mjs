// Checks the package's types with TypeScript and against the protocol schema.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const here = dirname(fileURLToPath(import.meta.url));
const read = (path) => readFileSync(join(here, '../..', path), 'utf8');

test('the client passes strict type checking', async () => {
  const tsc = join(here, 'node_modules/typescript/bin/tsc');
  await promisify(execFile)(process.execPath, [tsc, '-p', here]).catch((error) => assert.fail(error.stdout));
});

test('protocol.d.ts has every field that the server sends', () => {
  const camel = (name) => name.replace(/_([a-z])/g, (_, letter) => letter.toUpperCase());
  const plain = (text) => text.replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, '');
  const types = new Map(
    [...plain(read('web/client/protocol.d.ts')).matchAll(/interface (\w+) \{([^}]*)\}/g)].map(([, name, body]) => [
      name,
      [...body.matchAll(/(\w+)\??:/g)].map(([, field]) => field),
    ]),
  );
  const ofRequest = { ChatRules: ['chat', 'clientMsgId', 'noSlow', 'noDisappear'] }; // fields used only in requests
  let n = 0;
  for (const [, name, body] of plain(read('proto/client.proto')).matchAll(/^message (\w+) \{([^}]*)\}/gm)) {
    const fields = types.get(name);
    if (!fields) continue; // request types are covered by method signatures
    const sent = [...body.matchAll(/(\w+) = \d+;/g)]
      .map(([, field]) => camel(field))
      .filter((field) => !ofRequest[name]?.includes(field));
    assert.deepEqual(
      sent.filter((field) => !fields.includes(field)),
      [],
      `${name} in protocol.d.ts is missing fields`,
    );
    n++;
  }
  assert.ok(n >= 30, `${n} types`);
});

test('the errors of the README are those of the protocol and of index.d.ts', () => {
  const rows = (text) =>
    new Map(
      [...text.matchAll(/^\| `?(\w+)`? \| `?(\w+)`? \|/gm)]
        .map(([, one, other]) => (/^\d/.test(one) ? [other, one] : [one, other]))
        .filter(([, code]) => /^\d+$/.test(code)),
    );
  const [, table] = /### Errors\n([\s\S]*?)\n## /.exec(read('web/client/README.md'));
  const [, ofServer] = /\n## Errors\n([\s\S]*?)\n## /.exec(read('docs/reference/errors.md'));
  const [, type] = /type ErrorName =([^;]*);/.exec(read('web/client/index.d.ts'));
  // Errors that the application never sees, because the SDK prevents them or handles them itself.
  const unseen = ['hello_first', 'hello_twice', 'ack_beyond', 'resync'];
  const told = rows(table);
  assert.deepEqual(
    [...told.keys()],
    [...type.matchAll(/'(\w+)'/g)].map(([, name]) => name),
  );
  assert.deepEqual(
    [...told].filter(([, code]) => code !== '0'),
    [...rows(ofServer)].filter(([name]) => !unseen.includes(name)),
  );
});
