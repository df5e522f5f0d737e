// Runs in the documentation site. Consecutive code blocks that each follow a bold label, such as **Swift**, become
// tabs. Without this script, a page shows all blocks with their labels, as the Markdown does.

const STORAGE_KEY = 'parley-docs-language';

/** @typedef {{ tab: HTMLButtonElement, panel: HTMLElement }} Sample */
/** @type {Sample[][]} */
const groups = [];

/** @param {Element | null} element */
const isLabel = (element) =>
  element?.matches('p:has(+ .highlight)') && element.querySelector('strong')?.textContent === element.textContent;

/** Selects a language in each group that has it. @param {string | null} language */
function select(language) {
  for (const group of groups) {
    if (group.some(({ tab }) => tab.textContent === language)) show(group, language);
  }
}

/** @param {Sample[]} group @param {string | null} language */
function show(group, language) {
  for (const { tab, panel } of group) {
    const isSelected = tab.textContent === language;
    tab.setAttribute('aria-selected', String(isSelected));
    tab.tabIndex = isSelected ? 0 : -1;
    panel.hidden = !isSelected;
  }
}

/** @param {HTMLButtonElement} tab */
function choose(tab) {
  const { top } = tab.getBoundingClientRect();
  select(tab.textContent);
  scrollBy(0, tab.getBoundingClientRect().top - top); // the samples above have changed their height
  tab.focus();
  try {
    localStorage.setItem(STORAGE_KEY, tab.textContent);
  } catch {
    // The browser blocks storage, so the choice applies only to this page.
  }
}

/** @param {Sample[]} group @param {KeyboardEvent} event */
function moveWithKey(group, event) {
  const current = group.findIndex(({ tab }) => tab === event.target);
  const next = { ArrowLeft: current - 1, ArrowRight: current + 1, Home: 0, End: -1 }[event.key];
  if (next === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  choose(group.at(next % group.length).tab);
}

/** @param {string} language @param {HTMLElement} panel @param {string} id @returns {Sample} */
function createSample(language, panel, id) {
  const tab = Object.assign(document.createElement('button'), { id: `${id}-tab`, textContent: language });
  tab.setAttribute('role', 'tab');
  tab.setAttribute('aria-controls', id);
  tab.addEventListener('click', () => choose(tab));
  Object.assign(panel, { id, tabIndex: 0 });
  panel.setAttribute('role', 'tabpanel');
  panel.setAttribute('aria-labelledby', tab.id);
  return { tab, panel };
}

/** Replaces the labels with a row of tabs. @param {Element[]} labels */
function createGroup(labels) {
  const group = labels.map((label, i) => {
    const panel = /** @type {HTMLElement} */ (label.nextElementSibling);
    return createSample(label.textContent, panel, `sample-${groups.length}-${i}`);
  });
  const list = document.createElement('div');
  list.setAttribute('role', 'tablist');
  list.setAttribute('aria-label', 'Language');
  list.append(...group.map(({ tab }) => tab));
  list.addEventListener('keydown', (event) => moveWithKey(group, event));
  labels[0].before(list);
  show(group, labels[0].textContent);
  for (const label of labels) label.remove();
  groups.push(group);
}

for (const paragraph of document.querySelectorAll('article p')) {
  const labels = [];
  for (let next = /** @type {Element} */ (paragraph); isLabel(next); next = next.nextElementSibling.nextElementSibling)
    labels.push(next);
  if (labels.length > 1) createGroup(labels);
}
try {
  select(localStorage.getItem(STORAGE_KEY));
} catch {
  // The browser blocks storage, so each group shows its first language.
}
