// Pure functions that select a message's fields by the sets of message_fields.js.

/** @template {object} T @param {T} object @param {(name: string) => boolean} isKept @returns {T} */
const filter = (object, isKept) =>
  /** @type {T} */ (Object.fromEntries(Object.entries(object).filter(([name]) => isKept(name))));

/** @template {object} T @param {T} object @param {Set<string>} names */
export const onlyFields = (object, names) => filter(object, (name) => names.has(name));

/** @template {object} T @param {T} object @param {Set<string>} names */
export const withoutFields = (object, names) => filter(object, (name) => !names.has(name));

/**
 * Replaces these fields with those of `source`, and removes the ones that it lacks.
 * @template {object} T
 * @param {T} object
 * @param {object} source
 * @param {Set<string>} names
 * @returns {T}
 */
export const withFieldsOf = (object, source, names) => ({
  ...withoutFields(object, names),
  ...onlyFields(source, names),
});
