// Keeps unfinished edits across a reload of the tab. Closing the tab still loses them, so the app warns in both cases.
import { model } from './model.js';
import { tabStorage } from './storage.js';

const KEY = 'edits';

// The text leaves the storage at once, even if the page then shows the login form or another user.
/** @type {{user?: string, edits?: [string, import('./view_model.js').Edit][]}} */
const { user, edits = [] } = JSON.parse(tabStorage.getItem(KEY) ?? '{}');
tabStorage.removeItem(KEY);

function keep() {
  const changed = [...model.edits].filter(([, { isChanged }]) => isChanged);
  if (changed.length > 0) tabStorage.setItem(KEY, JSON.stringify({ user: model.owner, edits: changed }));
}

export function startKeptEdits() {
  if (user === model.owner) for (const [key, edit] of edits) model.edits.set(key, edit);
  model.listen('connection', ({ erased }) => {
    if (erased) model.edits.clear();
  });
  addEventListener('pagehide', keep);
  addEventListener('pageshow', () => tabStorage.removeItem(KEY)); // the page is back from the back/forward cache
}
