// A text that is parsed as it grows has the same nodes as one that is parsed at once.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { blocksOf, GrowingText } from '../../web/client/view/text/growing.js';
import { installParsers } from '../../web/client/view/text/install.js';
import { forChat, forDocuments, parse } from '../../web/client/view/text/parser.js';
import { ROOT } from './lib/bundle.mjs';

execFileSync('scripts/phone.sh', ['install'], { cwd: ROOT });
installParsers(createRequire(`${ROOT}/examples/phone/`)('markdown-it'));

const BLOCKS = [
  '# Top',
  '### Deep\nText below',
  '## Middle',
  'Underlined\n---',
  '**Bold** and `code` at https://a.example/x',
  'An *open marker',
  '- one\n\n- two\n\n  more',
  '1. one\n\n2. two',
  '> quoted\nlazy',
  '```sh\na\n\nb\n# c\nd\n```',
  '    indented\n\n    code',
  'a | b\n--|--\n1 | 2',
  '\\[\nx\n\ny = 1\n\\]',
  'See [this]',
  '[this]: https://a.example',
  '+ 5 degrees',
  '日本語の文',
];
const DIALECTS = { 'text/markdown': forDocuments, 'text/plain': forChat };

/** Adjacent strings look like one. */
function joined(nodes) {
  const result = [];
  for (const node of nodes)
    result.push(typeof node === 'string' && typeof result.at(-1) === 'string' ? result.pop() + node : node);
  return result;
}

for (const [type, dialect] of Object.entries(DIALECTS)) {
  test(`${type}: each pair of blocks has the nodes of the whole text at each step`, () => {
    for (const [i, first] of BLOCKS.entries()) {
      for (const [j, second] of BLOCKS.entries()) {
        const text = [first, 'Plain', second, BLOCKS[(i + j) % BLOCKS.length], 'End'].join('\n\n');
        const growing = new GrowingText(type);
        for (let end = 1; end <= text.length; end += 1 + ((i + j + end) % 7)) {
          const part = text.slice(0, end);
          assert.deepEqual([part, joined(growing.parse(part))], [part, joined(blocksOf(parse(part, type, 'open')))]);
        }
      }
    }
  });

  test(`${type}: a word parses only the last block, and a replaced text starts again`, (t) => {
    const growing = new GrowingText(type);
    const text = `${'**Some** words\n\n- one\n- two\n\n'.repeat(50)}The *end*`;
    const before = growing.parse(text);
    const { mock } = t.mock.method(dialect, 'value');
    assert.equal(growing.parse(`${text} follows`)[0], before[0]);
    assert.deepEqual(
      mock.calls.map((call) => call.arguments[0]),
      ['The *end* follows'],
    );
    assert.deepEqual(growing.parse('*New*'), blocksOf(parse('*New*', type, 'open')));
  });
}
