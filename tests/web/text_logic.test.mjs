// Unit tests of Markdown, links, mentions, emoji search and the lookup of who reacted. The tests need no browser, but
// they need the libraries that `make page` installs.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { createDocumentParser } from '../../web/client/view/text/document.js';
import { searchEmoji, withTone } from '../../web/client/view/text/emoji_search.js';
import { isSendKey } from '../../web/app/text/keys.js';
import { COLORED_MAX, countNodes, NODES_MAX, TEX_MAX } from '../../web/client/view/text/limits.js';
import { createParser } from '../../web/client/view/text/markdown.js';
import { begunMention, EVERYBODY, matchMembers, mentionedUsers } from '../../web/client/view/text/mention_syntax.js';
import { OnDemand } from '../../web/app/text/on_demand.js';
import { Pacer } from '../../web/app/text/pacer.js';
import { forChat, isLoneEmoji, trimBlankLines } from '../../web/client/view/text/parser.js';
import { moderationActions } from '../../web/client/view/actions.js';
import { findReactors } from '../../web/client/view/reactors.js';
import { mentionable, mentionHighlighter, mentionsOf, suggestMentions } from '../../web/client/view/text/mentions.js';

const build = new URL('../../build/', import.meta.url);
const parse = createParser(createRequire(new URL('page/', build))('markdown-it'));
forChat.value = parse;
const show = (node) => (typeof node === 'string' ? node : `{${node.tag} ${node.children.map(show).join('')}}`);
const shown = (text) => parse(text).map(show).join('');
const elements = (nodes) => nodes.flatMap((node) => (node.tag ? [node, ...elements(node.children)] : []));
const links = (text) => elements(parse(text)).filter(({ tag }) => tag === 'a');

test('Markdown is parsed line by line, as users type it in a chat', () => {
  for (const [text, expected] of [
    ['**a** *b* _c_ ~~d~~ `*e*`', '{strong a} {em b} {em c} {s d} {code *e*}'],
    ['请**看**这里', '请{strong 看}这里'],
    ['> a\n> b\nreply', '{blockquote a\nb}reply'],
    ['list:\n- a\n  - b\n- **c**\nthanks', 'list:{ul {li a{ul {li b}}}{li {strong c}}}thanks'],
    ['1. a\n2. b', '{ol {li a}{li b}}'],
    ['see\n```js\n  *a*\n\nb\n```\nok', 'see{pre   *a*\n\nb}ok'],
    ['```a = 1\nb = 2``` ok', '{pre a = 1\nb = 2}ok'],
    ['```a```', '{code a}'],
    ['\\*a\\*', '*a*'],
    ['**a**\n\n\n  b', '{strong a}\n\n\n  b'],
  ])
    assert.equal(shown(text), expected);
});

test('HTML, images and text that only resembles markup stay as typed', () => {
  for (const text of [
    '<img src=x onerror=alert(1)> <b>a</b> &amp; &#65;',
    '![a](/icon.svg) [a](javascript:alert(1)) <javascript:alert(1)>',
    '[a]: /b\n\n[a]',
    '# a\n---\n    b\n* * *',
    '¯\\_(ツ)_/¯',
    'C:\\*.txt \\\\host\\share',
    '2*3*4 and 2 * 3 * 4, snake_case_name, ~5 or ~6',
    '>_<',
    '-',
    '42.',
    '```',
    '``` is a fence\nin Markdown',
    'README.md main.py ftp://example.org //example.org',
    `${'> '.repeat(40)}deep`,
    `${'*'.repeat(5000)}deep${'*'.repeat(5000)}`,
  ])
    assert.equal(shown(text), text);
});

test('signs, file names, globs, paths and formulas stay as typed', () => {
  for (const text of [
    'The flat:\n+ balcony\n- fifth floor',
    '+ 49 30 901820',
    '1) a\n2) b',
    '1. a\n007. b',
    '>>> print(1)',
    '~~~\na\n~~~',
    '__init__.py, __name__ and _my_var_',
    '_draft_.txt a/_b_/c',
    'rm *.o *.a; ls *.* *test*.js',
    'cp /a/*/b/* .',
    '*_test.go and tmp*',
    '*[0-9].log *?.txt *{a,b} *~ app*',
    '_config.yml, _site/ and tmp_',
    '*log\ntmp*',
    '**/*.js or test**',
    'int *p = (int*)q; char **argv, void**',
    '_nano_: ls -la *scd* and ask @_raven_',
    'src/**/*.js,lib/**/*.ts **/node_modules/** **/test*',
    'find -name "*a*" -o -name \\*.c -o -name \\*.h',
    'C:\\_old\\_new\\*.a C:\\*.b',
    '2**3**4 (a+b)*(c+d)*(e) 长*宽*高',
    'f(*args, **kwargs) count(*), sum(*) /* a */ s/.*a.*/b/',
    '*/5 * * * * ^_^ -_- *_*',
    "don`t, can`t, `a' and `b'",
    'linux-headers-`uname -r`',
  ])
    assert.equal(shown(text), text);
  assert.equal(shown('> a\n>_<'), '{blockquote a}>_<');
});

test('emphasis works beside punctuation, including that of Chinese, Japanese and Korean', () => {
  for (const text of [
    '**注意：**明天开会',
    '这是**「重点」**内容，**好。**OK',
    'これは**（重要）**です',
    'API**“名”**和**(b)**を',
    '**중요(필독)**입니다',
    '**注意**Linux用户，用Python**很好**，**あと**3日',
    '价格**100%**，**API**を',
    '("**a**"), **b**/**c**, **.env**, **/etc/hosts**.',
  ])
    assert.equal(shown(text), text.replace(/\*\*(.+?)\*\*/g, '{strong $1}'));
  assert.equal(
    shown('***a*** **b *c*** (_d_). `e`/`f`s'),
    '{em {strong a}} {strong b {em c}} ({em d}). {code e}/{code f}s',
  );
  assert.equal(shown('**https://example.org/**'), '{strong {a https://example.org/}}');
});

test('lines of the IRC logs lose only the markers around formatted words', () => {
  const folder = process.env.IRC_LOGS ?? new URL('../data/ubuntu-irc', import.meta.url).pathname;
  const lines = readdirSync(folder).flatMap((file) =>
    [...readFileSync(`${folder}/${file}`, 'utf8').matchAll(/^\[.{5}\] <.+?> +(.*\S)/gm)].map((match) => match[1]),
  );
  const literal = (text) => text.replace(/[^\w\s]/g, '\\$&');
  const MARKERS = { em: '[*_]', strong: '\\*\\*', s: '~~', code: ' ?`+ ?' };
  // Returns a pattern for the texts that a reader would take this node to stand for.
  const source = (node) => {
    if (typeof node === 'string') return literal(node);
    const inside = node.children.map(source).join('');
    const marker = MARKERS[node.tag];
    if (marker) return `(?<![a-z/])${marker}${inside}${marker}(?![a-z/]|\\.[a-z])`;
    if (node.tag === 'li') return `${literal(node.detail)} +${inside}`;
    return node.tag === 'blockquote' ? `> +${inside}` : inside;
  };
  const isAltered = (line) => shown(line) !== line && !new RegExp(`^${parse(line).map(source).join('')}$`).test(line);
  assert.ok(lines.length > 1000);
  assert.deepEqual(lines.filter(isAltered), []);
});

test('a link ends before punctuation, quotes and markers', () => {
  const url = 'https://example.org/plan';
  const around = [
    'see #.',
    '请看#，明天见',
    '「#」を見て',
    '（#）。',
    'he wrote “#”',
    '"#"',
    "'#'",
    '«#»',
    '(#)',
    '<#>',
  ];
  for (const pattern of [...around, '#، شكرا', '**#**', '*#*', '_#_', '~~#~~', '**see #**, ok', '#👍', '#\u202egpj']) {
    const found = links(pattern.replace('#', url)).map(({ detail, children }) => [detail, ...children]);
    assert.deepEqual(found, [[url, url]], pattern);
  }
  for (const whole of ['/a_(b)', '/_a_/*b*/c', '/北京', '/?v=a_', ':8080/~a?b=c&d#e', '/@bob'])
    assert.equal(shown(`https://example.org${whole}`), `{a https://example.org${whole}}`);
  assert.equal(shown('看https://example.org明天'), '看{a https://example.org}明天');
  assert.equal(shown(`\`${url}\``), `{code ${url}}`);
  assert.deepEqual(
    links('www.example.dev/a, 写信ann@example.org。http://localhost:80/').map(({ detail }) => detail),
    ['https://www.example.dev/a', 'mailto:ann@example.org', 'http://localhost:80/'],
  );
});

test('a link shows its real address', () => {
  assert.equal(shown('[bank](https://evil.example/a)'), '[bank]({a https://evil.example/a})');
  assert.equal(shown('https://\u0430pple.com/a'), '{a https://xn--pple-43d.com/a}');
  assert.equal(shown('ann@\u0430pple.com'), '{a ann@xn--pple-43d.com}');
  assert.equal(links('https://bank.example@evil.example')[0].detail, 'https://bank.example');
});

test('the longest message parses quickly, whatever it repeats', () => {
  for (const part of [
    '*a ',
    '_a ',
    '`a',
    '> ',
    '- a\n',
    '```a\n',
    'a@',
    'a.',
    '*',
    '\\*',
    '看a',
    ' _://',
    'www.a.bc ',
  ]) {
    const before = process.cpuUsage();
    parse(part.repeat(100000 / part.length));
    assert.ok(process.cpuUsage(before).user < 2e6, part);
  }
});

test('surrounding blank lines are trimmed, and indentation is kept', () => {
  assert.equal(trimBlankLines('\n \n  a\n\nb \n\n'), '  a\n\nb');
});

test('mentions count after punctuation and in text without spaces', () => {
  const names = Object.entries({ bob: 'bob', ann: 'Ann', lee: 'Ann Lee', wang: '王伟' }).map(([user, name]) => ({
    user,
    name,
  }));
  const users = (text) => [...mentionedUsers(text, names)].join();
  for (const text of ['(@bob)', '请@bob看一下', '“@Bob”', '**@bob**', '@bob.', 'و@bob', '@bob님'])
    assert.equal(users(text), 'bob', text);
  for (const text of ['a@bob.org', '@bobby', '@bob-2', '`@bob`', '```\n@bob\n```', 'https://example.org/@bob'])
    assert.equal(users(text), '', text);
  assert.equal(users('@ann/@bob @Ann Lee 请@王伟看'), 'ann,bob,lee,wang');
  assert.deepEqual(['(@b', '请@', 'a@b', '@b c', 'https://a.org/@b'].map(begunMention), [
    'b',
    '',
    undefined,
    'b c',
    undefined,
  ]);
  assert.deepEqual(['@ b', '@b\nc'].map(begunMention), [undefined, undefined]);
});

test('a mention counts only where the parser shows ordinary text, and never more often without the parser', (t) => {
  t.after(() => (forChat.value = parse));
  const names = [EVERYBODY, { user: 'ann', name: 'ann@example.org' }, { user: 'bob', name: 'Bob *Admin*' }];
  const counts = (text) => mentionedUsers(text, names).size > 0;
  const quiet = ['```\n@all', 'see\n```js\na\n@all', '> @all', '- > a @all', '``a ` @all``', 'www.example.org/@all'];
  const plain = ['@all\n```\na', '> a\n@all', '_a_ @all', '@ann@example.org', '@Bob *Admin* hi'];
  for (const text of quiet) assert.ok(!counts(text), text);
  for (const text of [...plain, '`a` @all', '` @all', '2 > 1 @all', '_@all_ hi']) assert.ok(counts(text), text);
  forChat.value = undefined;
  for (const text of quiet) assert.ok(!counts(text), text);
  for (const text of plain) assert.ok(counts(text), text);
});

test('suggestions continue after a space, and end with the name', () => {
  const all = {
    u1: 'Maria Lopez',
    u2: 'Maria Novak',
    ann: 'Ann',
    lee: 'Ann Lee',
    a1: 'Al Kim',
    a2: 'al kim',
    x: 'Lee',
  };
  const members = Object.entries(all).map(([user, name]) => ({ user, name }));
  const offers = (typed) => matchMembers(members, typed, 6, true).map(({ mention }) => mention);
  assert.deepEqual(offers('Maria '), ['Maria Lopez', 'Maria Novak']);
  assert.deepEqual(offers('maria no'), ['Maria Novak']);
  assert.deepEqual(offers('Ann L'), ['Ann Lee']);
  assert.deepEqual(offers('Al Kim'), ['a1', 'a2']);
  for (const typed of ['Maria Novak', 'Maria Novak ', 'Maria Novak u', 'Maria is', 'Ann ', 'a1 ', 'all '])
    assert.deepEqual(offers(typed), [], typed);
  assert.deepEqual([...mentionedUsers('@lee', [...members, { user: 'lee', name: 'lee' }])], ['lee']);
});

test('Enter does not send from inside a code block, but Ctrl+Enter does', () => {
  const sends = (text, ctrlKey) => isSendKey({ key: 'Enter', ctrlKey }, text, false);
  for (const text of ['```', 'see\n```js\na', '```\na\n```\n```', '````\n```'])
    assert.deepEqual([sends(text), sends(text, true)], [false, true], text);
  for (const text of ['a', '```a```', '```\na\n```', '```\na``` ok', 'type ``` first']) assert.ok(sends(text), text);
});

test('every emoji of the picker counts as a lone emoji, and text does not', () => {
  const all = JSON.parse(
    readFileSync(new URL('page/node_modules/emoji-picker-element-data/en/iamcal/data.json', build), 'utf8'),
  );
  for (const one of all.filter(({ version }) => version <= 13))
    for (const emoji of [one.emoji, withTone(one, 3)]) assert.ok(isLoneEmoji(emoji), emoji);
  for (const text of ['', '1', '#', '©', 'ok 👍', '👍👍']) assert.ok(!isLoneEmoji(text), text);
});

test('@all mentions everyone even if a member has that name or ID', () => {
  const members = Object.entries({ eve: 'All', all: 'Al' }).map(([user, name]) => ({ user, name }));
  assert.deepEqual([...mentionedUsers('@all', [...members, EVERYBODY])], [EVERYBODY.user]);
  assert.deepEqual([...mentionedUsers('@all', members)], ['eve']);
  assert.ok(!mentionedUsers('@Al', [...members, EVERYBODY]).has(EVERYBODY.user));
});

test('emoji are found by name, description and keyword', () => {
  const all = JSON.parse(
    readFileSync(new URL('page/node_modules/emoji-picker-element-data/en/iamcal/data.json', build), 'utf8'),
  );
  const first = (query) => searchEmoji(all, query)[0];
  assert.deepEqual(
    ['smile', ':tada:', 'Red heart', 'pizz'].map((query) => first(query).emoji),
    ['😄', '🎉', '❤️', '🍕'],
  );
  assert.equal(withTone(first('+1'), 3), '👍🏽');
  assert.equal(withTone(first('tada'), 3), '🎉');
  assert.deepEqual(searchEmoji(all, 'zzzzzz'), []);
});

test('who reacted is read from both ends of a long chat, with a bounded number of requests', async () => {
  const entries = Array.from({ length: 5000 }, (_, i) => ({ seq: i + 1, kind: 'text' }));
  const react = (seq, sender, more) =>
    Object.assign(entries[seq - 1], { kind: 'reacted', refSeq: 1, reaction: '❤', sender, ...more });
  react(2, 'bob');
  react(3, 'cem');
  react(4, 'eve', { refSeq: 2 });
  react(2500, 'unseen');
  react(4990, 'cem', { off: true });
  react(4999, 'dan');
  let requests = 0;
  const readPage = async ({ after, before = 5001, limit }) => {
    requests++;
    const from = after ?? before - 1 - limit;
    return { messages: entries.slice(from, from + limit), hasMore: true };
  };
  const message = { seq: 1, reactions: [{ reaction: '❤️', count: 4, mine: true }] };
  assert.deepEqual(await findReactors(message, 'ann', readPage), [
    { reaction: '❤️', users: ['ann', 'bob', 'dan'], unknown: 1 },
  ]);
  assert.equal(requests, 10);
});

test('a failed download is retried later with a new URL', async (t) => {
  let now = 10000;
  t.mock.method(Date, 'now', () => now);
  const library = new OnDemand(async (query) => query || Promise.reject(new Error('offline')));
  assert.equal(await library.load(), undefined);
  assert.equal(await library.load(), undefined);
  now += 5000;
  assert.equal(await library.load(), '?retry=1');
});

// ---- the Markdown content type ----

const MarkdownIt = createRequire(new URL('page/', build))('markdown-it');
const parseDocument = createDocumentParser(MarkdownIt);
const shownDocument = (text, stream) => parseDocument(text, stream)[0].children.map(show).join('');
const details = (text, tags, stream) =>
  elements(parseDocument(text, stream)).flatMap(({ tag, detail }) => (tags.includes(tag) ? detail : []));

test('bold text in a document may touch Chinese, Japanese and Korean text', () => {
  for (const [text, expected] of [
    ['**重要：**请先备份', '{strong 重要：}请先备份'],
    ['次は**「設定」**を', '次は{strong 「設定」}を'],
    ['**스크립트(script)**는', '{strong 스크립트(script)}는'],
    ['𠮷**"a"**𠮷 ~~旧。~~新 *注：*x', '𠮷{strong "a"}𠮷 {s 旧。}新 {em 注：}x'],
    ['中 ** 文 ** 字 中_文_字 **a:**b', '中 ** 文 ** 字 中_文_字 **a:**b'],
  ])
    assert.equal(shownDocument(text), `{p ${expected}}`);
  assert.equal(shownDocument('这是**「重要', 'open'), '{p 这是{strong 「重要}}');
});

test('a list item that starts with a box is a task', () => {
  const text = '- [ ] a\n- [X] **b**\n- [y] c\n\n1. [x] d\n\n[x] e';
  const expected = '{ul {li {task a}}{li {task {strong b}}}{li [y] c}}{ol {li {task d}}}{p [x] e}';
  assert.equal(shownDocument(text), expected);
  assert.deepEqual(details(text, ['task']), ['☐', '☑', '☑']);
  for (const half of ['[', '[x', '[x]']) assert.equal(shownDocument(`- a\n- ${half}`, 'open'), '{ul {li a}}');
});

test('formulas are found in all their notations, but not in prices and escapes', () => {
  for (const [text, expected] of [
    ['$a_1 * b_1 * c$, \\(x\\) and $2n$', '{p {formula a_1 * b_1 * c}, {formula x} and {formula 2n}}'],
    ['设$x$为 $ y = 1 $ $$z$$ \\[a^2\\]', '{p 设{formula x}为 {formula y = 1} {formula z} {formula a^2}}'],
    ['a\n$$\nx\n=\n- y\n$$\nb', '{p a}{p {formula x\n=\n- y}}{p b}'],
    ['- a\n  \\[\n  x \\\\[2pt] y\n  \\]', '{ul {li a{p {formula x \\\\[2pt] y}}}}'],
    ['```math\nx\n```', '{p {formula x}}'],
    ['\\[1\\] \\(see above\\) \\$x\\$ `$x$`', '{p [1] (see above) $x$ {code $x$}}'],
    ['$5 or **$10**', '{p $5 or {strong $10}}'],
    ['\\[ 2x - 3 \\] \\( area \\) \\[ \\] \\[TODO\\]', '{p {formula 2x - 3} {formula area} [ ] [TODO]}'],
    ['the $n$th side of $ABCD$ or \\(EFGH\\)', '{p the {formula n}th side of {formula ABCD} or {formula EFGH}}'],
    ['So $$\na\n$$\nand $$\nb\n$$', '{p So {formula a}\nand {formula b}}'],
    ['\\[\na \\\\\n\nb\n\\]', '{p {formula a \\\\\n\nb}}'],
  ])
    assert.equal(shownDocument(text), expected);
  for (const text of [
    '$5 and $10',
    '$5-$10',
    '5$ or 6$',
    '10 $ + 5 $ = 15 $',
    '$HOME/$USER',
    '$$ or $$$',
    'US$5, A$ 7',
    '$5，或$ 6',
    '$$\na',
  ])
    assert.equal(shownDocument(text), `{p ${text}}`);
});

test('shell and make variables are not formulas', () => {
  // The # stands for a dollar sign.
  for (const line of [
    'Connect to #{DB_HOST}:#{DB_PORT} first.',
    '#{BASE_URL}/api/#{VERSION}',
    'cp #SRC_DIR/#{NAME}.txt out',
    '#(DEST_DIR)/#(BIN) and #(CC)-#(ARCH)',
    '#{a}_#{b} #x=#{y}',
    '##{HOME_DIR}/##{USER}',
    'echo #EXIT_CODE=#?',
    'grep ^#{prefix}#',
  ]) {
    const text = line.replaceAll('#', '$');
    assert.equal(shownDocument(text), `{p ${text}}`);
  }
  for (const tex of ['{}^{14}C', '{x}^2', '(a+b)^2', 'A_B', '{n \\choose k}', '{abc}^2'])
    assert.equal(shownDocument(`$${tex}$ (a)`), `{p {formula ${tex}} (a)}`);
  assert.equal(shownDocument('$x_1$(a)'), '{p {formula x_1}(a)}');
});

test('without formulas, dollar signs are text', () => {
  const without = (text, stream) => parseDocument(text, stream, false)[0].children.map(show).join('');
  assert.equal(
    without('$a^2 **b** c$\n\n$$\nx\n$$\n```math\ny\n```'),
    '{p $a^2 {strong b} c$}{p $$\nx\n$$}{listing y}',
  );
  assert.equal(without('So $x^', 'open'), '{p So $x^}');
});

test('no construct creates more than the maximum of nodes, and the rest of the text stays as typed', () => {
  const pieces = ['*a* ', '`a` ', '~~a~~ ', 'www.a.example ', '- a\n', '> a\n\n', '```\na\n```\n', '$a$ ', '# a\n'];
  for (const parser of [parse, (text) => parseDocument(text, 'open')])
    for (const text of [...pieces.map((piece) => piece.repeat(4100)), `|a|b|c\n|-|-|-\n${'d\n'.repeat(2000)}`]) {
      const nodes = parser(`*start*\n\n${text}end`);
      assert.ok(countNodes(nodes) <= NODES_MAX + 1, text.slice(0, 20));
      assert.match(nodes.map(show).join(''), /^(\{document \{p )?\{em start\}.*end\}*$/s);
    }
  const words = (count) => parseDocument('*a* '.repeat(count), 'open');
  const [formatted, rest] = words(5000);
  assert.equal(elements(formatted.children).length - 1 + rest.split('*a*').length - 1, 5000);
  assert.deepEqual(words(6000)[0], formatted, 'the formatted part stays while the text grows');
});

test('the code and the formulas that the libraries expand are limited for the whole message', () => {
  const lengthOf = (parts) => parts.filter((part) => typeof part === 'string').join('').length;
  const code = `\`\`\`js\n${'1 '.repeat(5000)}\n\`\`\`\n`.repeat(9);
  for (const parser of [parse, parseDocument]) {
    const blocks = elements(parser(code)).filter(({ detail }) => detail === 'js');
    const colored = lengthOf(blocks.flatMap(({ children }) => children));
    assert.ok(blocks.length === 9 && colored > 0 && colored <= COLORED_MAX);
  }
  const matrix = `$$\\begin{matrix}${'&'.repeat(59)}${'\\\\'.repeat(59)}\\end{matrix}$$ `;
  const typeset = elements(parseDocument(matrix.repeat(8))).filter(
    ({ tag, children, detail }) => tag === 'formula' && children[0] !== detail,
  );
  assert.equal(typeset.length, Math.floor(TEX_MAX / (60 * 60 + matrix.length)));
});

test('the pieces of an expensive stream are rendered together, and those of a cheap one at once', async () => {
  const timers = [];
  const pacer = new Pacer({ after: (_, run) => timers.push(run), changed() {} });
  const renders = (key, start) =>
    new Set(Array.from({ length: 100 }, (_, i) => pacer.draw(key, start + 'x'.repeat(i), () => ({})))).size;
  assert.equal(renders('cheap', 'A *short* answer. '.repeat(50)), 100);
  assert.equal(renders('marks', '*a* '.repeat(1000)), 1);
  assert.equal(renders('long', 'a'.repeat(50000)), 1);
  assert.equal(
    pacer.draw('long', 'edited', () => 'new'),
    'new',
  );
  await null;
  for (const run of timers) run();
  assert.equal(pacer.version, 2, 'the end of each pause renders the newest text');
  assert.equal(
    pacer.draw('marks', '*a* '.repeat(1001), () => 'new'),
    'new',
  );
});

test('a streamed formula appears when it is complete', () => {
  for (const half of ['\\(x^', '$\\frac{a', '$$a*b', '\\[a'])
    assert.equal(shownDocument(`$a^*$ is ${half}`, 'open'), '{p {formula a^*} is}');
  assert.equal(shownDocument('It costs $5 or', 'open'), '{p It costs $5 or}');
  assert.equal(shownDocument('a\n$$\nx\n= *y', 'open'), '{p a}{p {formula $$\nx\n= *y}}');
});

test('long code is split between its statements, and earlier parts stay as it grows', () => {
  const code = 'def f():\n    a = 1\n\n    return a\n\n'.repeat(300).trim();
  const partsOf = (text) => parseDocument(`\`\`\`py\n${text}`)[0].children[0].children;
  const parts = partsOf(code);
  assert.equal(parts.join(''), code);
  assert.ok(parts.length > 2 && parts.every((part) => part.startsWith('def') && part.length <= 3000));
  assert.deepEqual(partsOf(code.slice(0, 7000)).slice(0, 2), parts.slice(0, 2));
});

test('a document has headings, tables, lists and code, and its HTML stays text', () => {
  for (const [text, expected] of [
    ['# a\r\nb\r\nc\n\n---', '{heading a}{p b\nc}{hr }'],
    ['| |a|\n|-|-|\n|b<br>c|`d`|', '{table {thead {tr {td }{th a}}}{tbody {tr {td b\nc}{td {code d}}}}}'],
    ['1. a\n   ```sh\n   *b*\n   ```\n1. ~~c~~', '{ol {li a{listing *b*}}{li {s c}}}'],
    ['<img src=x> &amp; \\*', '{p <img src=x> & *}'],
  ])
    assert.equal(shownDocument(text), expected);
  assert.deepEqual(details('### a\n##### b\n### c\n# d', ['heading']), ['2', '3', '2', '2']);
  assert.deepEqual(details('7. a\n\n|a|b|\n|-:|-|', ['ol', 'th']), ['7', 'right', '']);
});

test("a document's links are absolute and cannot pose as another address, and images become links", () => {
  for (const [text, expected] of [
    ['[a](javascript:alert(1)) [b](/logout) [c](//x.example) ![d](data:image/png,x) [e](https://)', 'a b c d e'],
    ['![a](https://x.example/a.png) ![](https://x.example/b.png)', '{link a} {link x.example}'],
    ['[![a](https://x.example/a.png)](https://y.example)', '{link a}'],
    ['[https://bank.example](https://bank.example@x.example)', '{link https://bank.example} (x.example)'],
    ['[x.example/a](https://www.x.example/a) <a@x.example>', '{link x.example/a} {link a@x.example}'],
    ['See https://x.example/__init__.py。', 'See {a https://x.example/__init__.py}。'],
  ])
    assert.equal(shownDocument(text), `{p ${expected}}`);
});

test('no prefix of a streamed document shows markup or links to half an address', () => {
  const text = `## Title\nSome **bold \`code\` and *more* text**, ~~old~~ [[1]](https://x.example/a_(b)).
- https://y.example.org/c is **one**\n- two\n\n| a | b |\n|:--|--:|\n| **1** | 2 |\n\n\`\`\`js\nf();\n\`\`\`\nEnd`;
  const targets = ['https://x.example/a_(b)', 'https://y.example.org/c'];
  for (let end = 0; end <= text.length; end++) {
    const prefix = text.slice(0, end).trimEnd();
    assert.doesNotMatch(shownDocument(prefix, 'open'), /[*`~|#]|\]\(|heading Some/, prefix);
    for (const stream of ['open', 'stopped'])
      for (const href of details(prefix, ['a', 'link'], stream)) assert.ok(targets.includes(href), href);
  }
  assert.equal(shownDocument(text, 'open'), shownDocument(text));
  assert.deepEqual(details(text, ['a', 'link']), targets);
  assert.equal(shownDocument('2 * 3*4 is **tw', 'open'), '{p 2 * 3*4 is {strong tw}}');
  assert.equal(shownDocument('**a', 'finished'), '{p **a}');
});

test('a reference links only to a whole address, and a source without one stays visible', () => {
  assert.equal(shownDocument('Yes[1].\n\n[1]: Handbook.pdf'), '{p Yes[1].}{p [1]: Handbook.pdf}');
  const text = '[1] [2]\n\n[1]: https://x.example/\n[2]: https://y.example/';
  assert.deepEqual(details(text, ['link']), ['https://x.example/', 'https://y.example/']);
  for (const stream of ['open', 'stopped'])
    assert.deepEqual(details(text.slice(0, -4), ['a', 'link'], stream), ['https://x.example/']);
});

test('a document with too many levels or cells is shown as plain text', () => {
  const table = `${'|a'.repeat(200)}\n${'|-'.repeat(200)}\n${'b\n'.repeat(200)}`;
  for (const text of [`${'>'.repeat(50)} a`, `${'*'.repeat(200)}a${'*'.repeat(200)}`, table])
    assert.deepEqual(parseDocument(text), [text]);
});

test('the copies of an address in a document are limited, whether or not markdown-it limits them', () => {
  const text = `[a]: https://x.example/${'a'.repeat(982)}\n\n${'[a] '.repeat(1000)}`;
  assert.equal(details(text, ['link']).length, 100);

  // An application may have markdown-it 15.0, which has no such limit.
  class Unlimited extends MarkdownIt {
    constructor(...options) {
      super(...options);
      this.inline.ruler.before('link', 'unlimited', ({ env }) => void delete env.referenceBudget);
    }
  }
  assert.deepEqual(createDocumentParser(Unlimited)(text), [text]);
});

const VIEWER = { me: 'me', names: { publicOf: (user) => ({ taro: '山田　太郎', ken: 'Ｋｅｎｊｉ' })[user] ?? user } };
const OWN_GROUP = { kind: 'group', role: 'owner', rules: {} };

test('full-width characters mention, suggest and highlight like their ASCII forms', () => {
  const context = { viewer: VIEWER, chat: OWN_GROUP, members: ['bob', 'taro', 'ken'] };
  const sent = (text) => mentionsOf(context, {}, text, false);
  assert.deepEqual(sent('＠Ｂｏｂ　と＠山田 太郎さん、@kenji').mentions, ['bob', 'taro', 'ken']);
  assert.deepEqual(sent('＠ａｌｌ　ａｎｎ＠ｂｏｂ　＠ｂｏｂｂｙ'), { mentions: [], mentionAll: true });
  assert.deepEqual(['ねえ＠ｂｏ', '＠　'].map(begunMention), ['bo', undefined]);
  const highlight = mentionHighlighter(VIEWER, { mentions: ['bob'] }, (text) => [text]);
  assert.deepEqual(highlight('㍿＠ｂｏｂ！'), ['㍿', ['＠ｂｏｂ'], '！']);
});

test('@channel and @here suggest @all where it is allowed, unless they name a member', () => {
  const offers = (typed, members = [], threadOnly = false) =>
    suggestMentions(VIEWER, OWN_GROUP, members, typed, 6, threadOnly).map(({ text }) => text);
  for (const typed of ['channel', 'Here', 'cha']) assert.deepEqual(offers(typed), ['@all '], typed);
  assert.deepEqual([offers('h'), offers('here', ['here']), offers('here', [], true)], [[], [], []]);
});

test('loaded messages supply the members that an incomplete list lacks', () => {
  const messages = [
    { kind: 'added', sender: 'ann', users: ['bob', 'cat', 'dan'] },
    { kind: 'text', sender: 'cat' },
    { kind: 'left', sender: 'cat' },
    { kind: 'removed', sender: 'ann', users: ['dan'] },
    { kind: 'text', sender: 'eve' },
  ].map((one, seq) => ({ ...one, seq }));
  const users = (chat, isComplete) => mentionable(chat, { users: ['ann', 'zoe'], isComplete }, messages).join();
  assert.equal(users({}, false), 'eve,ann,bob,zoe');
  assert.equal(users({ channel: true }, true), 'eve,ann,bob,zoe');
  assert.equal(users({}, true), 'ann,zoe');
});

test("an admin can remove another user's reaction only while online", () => {
  const message = { sender: 'bob', reactions: [{ reaction: 'spam.example', count: 1 }] };
  const isOffered = (server) =>
    moderationActions({ me: 'ann', client: { connection: { server } } }, { kind: 'group', role: 'owner' }, message)
      .removeReaction;
  assert.deepEqual([{}, undefined].map(isOffered), [true, false]);
});
