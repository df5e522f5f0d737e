// Loads the Markdown library with the first text that may contain markup or a link. Until then, and if the download
// fails, the text is shown as typed.
import { forChat, forDocuments } from '../../client/view/text/parser.js';
import { importModule, OnDemand } from './on_demand.js';

/** @typedef {import('../../client/view/text/parser.js').Parser} Parser */
/** @typedef {import('../../client/view/text/markdown_it.js').Constructor} MarkdownIt */

/** @type {typeof import('./markup_view.js') | undefined} Renders the parsers' elements, and loads with them. */
export let markupView;

/** @type {Set<OnDemand<Parser>>} The parsers that a text needs, and that have not loaded yet. */
const wanted = new Set();
/** @type {Set<() => void>} */
const waiting = new Set();

/**
 * @param {import('../../client/view/text/parser.js').Dialect} dialect
 * @param {(query: string) => Promise<(library: MarkdownIt) => Parser>} load
 */
function loadOnRequest(dialect, load) {
  const parser = new OnDemand(async (query) => {
    const [create, library, view] = await Promise.all([
      load(query),
      importModule(() => import('../../lib/markdown.js'), query),
      importModule(() => import('./markup_view.js'), query),
    ]);
    markupView = view;
    dialect.value = create(library.default);
    return dialect.value;
  });
  dialect.request = () => {
    wanted.add(parser);
    loadParser();
  };
}
loadOnRequest(
  forChat,
  async (query) => (await importModule(() => import('../../client/view/text/markdown.js'), query)).createParser,
);
loadOnRequest(
  forDocuments,
  async (query) => (await importModule(() => import('./document_view.js'), query)).createDocumentParser,
);

/**
 * Enables formatting.
 * @param {() => void} listener Called when a parser has loaded, to render the texts again.
 * @returns {() => void} Removes the listener.
 */
export function startParser(listener) {
  waiting.add(listener);
  return () => waiting.delete(listener);
}

/** Loads the parsers that the texts so far have needed. Call this function again after a reconnect, to retry. */
export async function loadParser() {
  for (const parser of wanted)
    if (waiting.size > 0 && (await parser.load()) && wanted.delete(parser)) for (const listener of waiting) listener();
}
