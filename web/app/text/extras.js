// Enables formulas and colored code in Markdown messages. This module is also @parley/client/ui/markdown, so that only
// a page that imports it needs the libraries. Each library loads with the first text that needs it. Until then, and if
// it fails, the text is shown as typed.
import { importModule } from './on_demand.js';
import { extras } from './rich_text.js';

extras.formula = async (query) => {
  const [{ createPainter }, library] = await Promise.all([
    importModule(() => import('./formula.js'), query),
    importModule(() => import('../../lib/math.js'), query),
  ]);
  return createPainter(library.default);
};

extras.code = async (query) => {
  const [{ createPainter }, library] = await Promise.all([
    importModule(() => import('./highlight.js'), query),
    importModule(() => import('../../lib/highlight.js'), query),
  ]);
  return createPainter(library.default);
};
