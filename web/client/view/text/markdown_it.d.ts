// The parts of markdown-it and linkify-it that the parsers use. The library is an optional peer dependency.
export interface Token {
  type: string;
  tag: string;
  nesting: number;
  level: number;
  content: string;
  info: string;
  markup: string;
  block: boolean;
  map: [number, number] | null;
  children: Token[] | null;
  hidden: boolean;
  meta: string | null;
  attrGet(name: string): string | null;
}

/** What the app passes to its own rules. */
export interface Env {
  hasSigns?: boolean;
  isPartial?: boolean;
  isOpen?: boolean;
  hasFormulas?: boolean;
}

export interface BlockState {
  src: string;
  bMarks: number[];
  eMarks: number[];
  tShift: number[];
  sCount: number[];
  blkIndent: number;
  parentType: string;
  line: number;
  env: Env;
  getLines(begin: number, end: number, indent: number, keepLastLineFeed: boolean): string;
  push(type: string, tag: string, nesting: number): Token;
}

export interface InlineState {
  src: string;
  pos: number;
  posMax: number;
  pending: string;
  env: Env;
  tokens: Token[];
  scanDelims(start: number, canSplitWord: boolean): { can_open: boolean; can_close: boolean; length: number };
  push(type: string, tag: string, nesting: number): Token;
}

export type BlockRule = (state: BlockState, line: number, end: number, silent: boolean) => boolean;

export interface Linkify {
  add(schema: string, definition: null): Linkify;
  set(options: { fuzzyLink: boolean }): Linkify;
  tlds(list: string[]): Linkify;
  match(text: string): { schema: string; index: number; lastIndex: number }[] | null;
}

export interface MarkdownIt {
  linkify: Linkify;
  enable(rules: string[]): MarkdownIt;
  parseInline(text: string, env: object): Token[];
  parse(text: string, env: object): Token[];
  normalizeLink(url: string): string;
  validateLink(url: string): boolean;
  core: {
    ruler: {
      before(next: string, name: string, rule: (state: { tokens: Token[]; env: Env }) => void): void;
    };
  };
  block: {
    State: new () => { push(type: string, tag: string, nesting: number): Token };
    parse(text: string, md: MarkdownIt, env: object, tokens: Token[]): void;
    ruler: {
      getRules(chain: string): BlockRule[];
      at(name: string, rule: BlockRule, options: { alt: string[] }): void;
      before(next: string, name: string, rule: BlockRule, options: { alt: string[] }): void;
    };
  };
  inline: {
    State: new () => InlineState;
    ruler: {
      at(name: string, rule: (state: InlineState) => boolean): void;
      before(next: string, name: string, rule: (state: InlineState, silent: boolean) => boolean): void;
    };
  };
}

export type Constructor = new (preset: 'zero' | 'default', options: { maxNesting: number }) => MarkdownIt;
