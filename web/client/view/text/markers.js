// Decides whether *, _, ~, ` and \ are formatting or text. CommonMark's rules suit documents, whose authors escape
// these characters. In a chat they would alter file names, globs and formulas, so here a marker must stand at the edge
// of a word, and pair with an equal marker. Does not use the DOM.

// The number of characters before and after a marker that can affect its meaning.
const LOOK_BACK = 12;
const LOOK_AHEAD = 200;
// Bold text may touch the letters of other scripts, which attach particles to a word or have no spaces at all.
const SPACED = '\\p{sc=Latin}\\p{sc=Cyrillic}\\p{sc=Greek}\\d';
// Bold text that starts or ends with one of these letters or punctuation marks may touch anything there.
const CJK = '\\p{sc=Han}\\p{sc=Hangul}\\u3001-\\u30ff\\uff01-\\uff65“”…';
const POINTER = '\\b(?:char|int|void|const) \0';
const pattern = (/** @type {string[]} */ ...choices) => new RegExp(choices.join('|'), 'u');

// These patterns match the text around a marker, with \0 in place of the marker.
const SINGLE = {
  cannotOpen: pattern(
    '[\\p{L}\\p{N}/\\\\.=$^@)\\]\'"-]\0', // 2*3, lib/*, '*a*'
    '\0(?:[\\s./\\\\,;:=)?{[\\]-]|~(?!~)|$)', // *.txt, *[0-9], count(*)
    '\0(?!www\\.)\\w+(?:/|\\.[a-z]{2})', // _site/, *_test.go
    '\0[^*_]*\\n', // a list with one pattern per line
    POINTER,
    '(?:\\s--?[a-z]+|\\b(?:ls|rm|cp|mv|grep|locate)) \0', // ls -l *log*
    '\0[*_]+(?:\\s|$)', // *_*
    '^\0\\w+_[:,]', // _nick_: hello
    '\0[a-zA-Z\\d]+_[a-zA-Z\\d]', // _private_name
  ),
  cannotClose: pattern('[\\s/\\\\(=-]\0', '\0(?:[\\p{L}\\p{N}/\\\\(=]|[.-][\\w*])'), // lib/*, *test*.js
};
const DOUBLE = {
  cannotOpen: pattern(
    `(?:[${SPACED}\\\\)]|[^*]/)\0(?![${CJK}])`, // 2**3, src/**
    '\0(?:\\s|/\\*(?!\\*)|$)', // **/*.js
    `${POINTER}\\w+[,;)]`,
  ),
  cannotClose: pattern('[\\s/\\\\]\0', `[^:${CJK}]\0(?:[${SPACED}\\\\]|\\.\\w|/(?!\\*\\*))`),
};
/** @type {Record<string, string[]>} The markers that each run consists of. __init__ is a name, so __ is absent. */
const RUNS = { '*': ['*'], _: ['_'], '**': ['**'], '~~': ['~~'], '***': ['*', '**'] };

/**
 * Replaces markdown-it's test of whether a run of markers starts or ends bold, italic or struck text.
 * @param {import('./markdown_it.js').MarkdownIt} md
 */
export function configureEmphasis(md) {
  md.inline.State = class extends md.inline.State {
    /** @type {Set<string>} */
    #open = new Set();

    /** @param {number} start */
    scanDelims(start) {
      const { src } = this;
      let end = start;
      while (src[end] === src[start]) end++;
      const markers = RUNS[src.slice(start, end)] ?? [];
      const followsLink = !this.pending && this.tokens.at(-1)?.type === 'link'; // its last slash starts no glob
      const before = followsLink ? 'a' : src.slice(Math.max(0, start - LOOK_BACK), start);
      const around = `${before}\0${src.slice(end, end + LOOK_AHEAD)}`;
      const { cannotOpen, cannotClose } = end - start === 1 ? SINGLE : DOUBLE;
      const closes = markers.length > 0 && markers.every((one) => this.#open.has(one)) && !cannotClose.test(around);
      const opens = markers.length > 0 && !closes && !cannotOpen.test(around);
      for (const one of markers) {
        if (opens) this.#open.add(one);
        if (closes) this.#open.delete(one);
      }
      return { can_open: opens, can_close: closes, length: end - start };
    }
  };
}

const ESCAPED_PAIR = /^((?:\\[*_~`]){1,3})([\p{L}\p{N}](?:[^\\\n]*[^\\\s])?)\1(?![\w/\\]|\.\w)/u;
const IN_WORD = pattern(`(?:[${SPACED}=$]|(?:^|[^\`])[/-])$`); // don`t, linux-`uname -r`
const OLD_QUOTE = /^`[^`]*\s`\w/; // `a' and `b'

/**
 * If the backslash or backtick at `at` starts plain text, returns that text as typed and as shown. Backslashes are
 * hidden only around a phrase, as in \*this\*, so that C:\_old\_new stays intact.
 * @param {string} text
 * @param {number} at
 * @returns {{typed: string, shown: string} | undefined}
 */
export function literalAt(text, at) {
  const before = text.slice(Math.max(0, at - 2), at);
  const rest = text.slice(at, at + LOOK_AHEAD);
  const pair = !/[\w:.\\/]$/.test(before) && ESCAPED_PAIR.exec(rest)?.[0];
  if (pair) return { typed: pair, shown: pair.replaceAll('\\', '') };
  const isBacktick = /^`(?!`)/.test(rest) && (IN_WORD.test(before) || OLD_QUOTE.test(rest));
  const typed = isBacktick ? '`' : /^\\[*_~`]/.exec(rest)?.[0];
  return typed ? { typed, shown: typed } : undefined;
}
