// The requests that set only the fields in their list `changed` (sdk/conformance/README.md).
import { toCamel } from './codec.js';

/** @typedef {Record<string, any>} Fields */

/** @type {Record<string, string[]>} */
const NAMES = {
  settings: ['hide_read', 'requests', 'push.zone', 'push.locale', 'push.previews', 'push.preview_choice', 'push.quiet'],
  audience: ['online', 'last_seen'],
  status: ['show', 'text', 'until_ms'],
  'card.set': ['avatar', 'large_avatar', 'locale', 'zone'],
};

/**
 * Returns the list for a request of such a type. An empty status has none, and so clears the status.
 * @param {string} type
 * @param {Fields} fields
 */
export function changedOf(type, fields) {
  const names = NAMES[type]?.filter(
    (name) => name.split('.').reduce((object, key) => object?.[toCamel(key)] ?? object?.[key], fields) != null,
  );
  if (names?.length !== 0) return names;
  return type === 'status' ? undefined : ['none'];
}

/**
 * Predicts the server's merge for the local view: returns a request's fields together with the known values of the
 * others. The result has `push` only if the request does.
 * @param {string} type
 * @param {Fields} fields
 * @param {Fields} me
 * @param {number} now
 * @returns {Fields}
 */
export function withKnown(type, fields, me, now) {
  // A user without push settings has not chosen whether to see previews.
  const { push = { previewChoice: 'default' }, ...known } = me[type] ?? {};
  if (!changedOf(type, fields) || (known.untilMs && known.untilMs <= now)) return fields;
  // A user who becomes invisible does not inherit an expiry, or the text that was to expire.
  if (known.untilMs && fields.untilMs == null && fields.show === 'invisible' && known.show !== 'invisible')
    return fields;
  if (!fields.push) return { ...known, ...fields };
  const { previews, previewChoice, ...others } = push; // these two are one value
  return {
    ...known,
    ...fields,
    push: { ...('previews' in fields.push || 'previewChoice' in fields.push ? others : push), ...fields.push },
  };
}
