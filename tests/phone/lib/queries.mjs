// Finds views, and describes the screen.
import { inspect } from 'node:util';
import { View } from './view.mjs';

const fits = (value, wanted) =>
  wanted instanceof RegExp ? typeof value === 'string' && wanted.test(value) : value === wanted;

export const describeQuery = (query) =>
  query instanceof View ? describeView(query) : inspect(query, { depth: 0, breakLength: Infinity });

function matches(view, query) {
  const fields = { label: view.label, role: view.role, testID: view.testID, type: view.type };
  if (typeof query === 'string' || query instanceof RegExp)
    return [view.label, view.ownText, view.props.placeholder].some((value) => fits(value, query));
  const { text, where, within, hidden, ...wanted } = query;
  for (const name in wanted) if (!(name in fields)) throw new TypeError(`a query has no field named ${name}`);
  if (!Object.entries(wanted).every(([name, value]) => fits(fields[name], value))) return false;
  // On its own, `text` selects the Text, and not all its ancestors too.
  if (text !== undefined && !fits(Object.keys(wanted).length > 0 ? view.text : view.ownText, text)) return false;
  return !where || where(view);
}

const descendants = (view) => view.readingOrder.flatMap((child) => [child, ...descendants(child)]);

/** Returns the matching views under `top`, in reading order. */
export function select(top, query) {
  if (query instanceof View) return query.isVisible ? [query] : [];
  const scopes = query.within ? select(top, query.within) : [top];
  const views = new Set(scopes.flatMap(descendants));
  return [...views].filter((view) => matches(view, query) && (query.hidden || view.isVisible));
}

export function describeView(view) {
  const { x, y, width, height } = view.box;
  const parts = [
    view.role ?? view.type.replace(/^(RCT|Android)/, ''),
    view.testID && `#${view.testID}`,
    view.label && `[${view.label}]`,
    view.ownText !== undefined && JSON.stringify(view.ownText.slice(0, 200)),
    ...Object.keys(view.state).filter((name) => view.state[name]),
    `at ${x},${y} ${width}x${height}`,
    view.offset.y !== 0 && `scrolled by ${view.offset.y}`,
  ];
  return parts.filter(Boolean).join(' ');
}

/** Returns a line for each visible view that a query could name. */
export function outline(view, indent = '') {
  const isNamed = view.role || view.testID || view.label || view.ownText || /Scroll|Input|Image|Modal/.test(view.type);
  const isShown = isNamed && view.isVisible;
  const children = view.ownText === undefined ? view.readingOrder : [];
  const below = children.flatMap((child) => outline(child, isShown ? `${indent}  ` : indent));
  return isShown ? [indent + describeView(view), ...below] : below;
}
