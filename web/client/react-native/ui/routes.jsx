// Lets the screens' parameters pass through a URL, as in Expo Router, where each one becomes a string.

const NUMBERS = ['around', 'seq', 'thread'];

/** @type {typeof import('./index.js').toRouteParams} */
export function toRouteParams({ chat, ...others }) {
  const flat = { ...others, ...(typeof chat === 'object' ? chat : { chat }) };
  const given = Object.entries(flat).filter(([, value]) => value !== undefined);
  return /** @type {any} */ (Object.fromEntries(given.map(([name, value]) => [name, String(value)])));
}

/** A link can contain anything, so a string that is no number counts as absent. @param {Record<string, any>} given */
function fromRouteParams({ to, ...props }) {
  if (to !== undefined) props.chat ??= { to };
  if (props.chat === String({}))
    throw new TypeError('parley: the router has converted `chat` to a string; navigate with toRouteParams(params)');
  for (const name of NUMBERS) {
    if (typeof props[name] === 'string') props[name] = /^\d+$/.test(props[name]) ? Number(props[name]) : undefined;
  }
  return props;
}

/** Returns a screen that also accepts the result of toRouteParams(). @param {import('react').ComponentType<any>} Screen */
export const routed = (Screen) =>
  function Routed(/** @type {object} */ props) {
    return <Screen {...fromRouteParams(props)} />;
  };
