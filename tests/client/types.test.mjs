// Checks the package's types with TypeScript and against the protocol schema.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { generateProtocolTypes } from '../../scripts/generate/protocol-types.mjs';

const here = dirname(fileURLToPath(import.meta.url));
const read = (path) => readFileSync(join(here, '../..', path), 'utf8');

test('the client passes strict type checking', async () => {
  const tsc = join(here, 'node_modules/typescript/bin/tsc');
  await promisify(execFile)(process.execPath, [tsc, '-p', here]).catch((error) => assert.fail(error.stdout));
});

test('protocol.d.ts is up to date', () => {
  assert.ok(
    read('web/client/protocol.d.ts') === generateProtocolTypes(read('proto/client.proto')),
    'protocol.d.ts is out of date; run make generate',
  );
});

test('a new response gets its types from the schema alone', () => {
  const schema = [
    'message Event {\n  oneof body {\n    Poll poll = 2;\n  }\n}',
    'message Vote { string choice = 1; }',
    'enum PollState { POLL_STATE_OPEN = 0; POLL_STATE_TIMED_OUT = 1; }',
    'message Choice { fixed64 choice_id = 1; PollState state = 2; }',
    'message Poll {\n  // Either {} or */*.\n  string metadata = 1;\n  repeated Choice choices = 2; // in order\n}',
  ];
  const types = generateProtocolTypes(schema.join('\n')).replace(/\s+/g, ' ');
  assert.deepEqual(types.trim().split(' export ').slice(-3), [
    "type PollState = | 'open' | 'timed_out';",
    'interface Choice { choiceId?: LongNumber; state?: PollState; }',
    'interface Poll<M = Metadata> { /** Either {} or *\\/*. */ metadata?: M; /** in order */ choices?: Choice[]; }',
  ]);
  assert.doesNotMatch(types, /Vote/);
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
  const unseen = ['hello_first', 'hello_twice', 'ack_beyond', 'resync', 'out_of_order'];
  // A new member of the union would break an application's Record<ErrorName, T>.
  const untyped = ['suspended'];
  const told = rows(table);
  assert.deepEqual([...told.keys()], [...type.matchAll(/'(\w+)'/g)].map(([, name]) => name).concat(untyped));
  assert.deepEqual(
    [...told].filter(([, code]) => code !== '0'),
    [...rows(ofServer)].filter(([name]) => !unseen.includes(name)),
  );
});

test('every public method and function has a description', () => {
  for (const { types } of Object.values(JSON.parse(read('web/client/package.json')).exports)) {
    const lines = read(`web/client/${types}`).split('\n');
    const signature = /^( {2}(?!constructor|[A-Z])(static )?|export (declare )?function )\w+\??[<(]/;
    const missing = lines.filter((line, i) => signature.test(line) && !lines[i - 1].endsWith('*/'));
    assert.deepEqual(missing, [], `${types} has no description for:\n${missing.join('\n')}`);
  }
});
