// Adds up the pages of `tenant.usage`.

/**
 * @param {import('./backend.js').Backend} backend
 * @param {import('./index.js').CallOptions} [options]
 * @returns {Promise<import('./index.js').Usage>}
 */
export async function usageOf(backend, options) {
  const usage = { users: 0, activeDay: 0, activeMonth: 0, chats: 0 };
  let after;
  do {
    const page = await backend.call('tenant.usage', { after }, options);
    for (const name of /** @type {(keyof typeof usage)[]} */ (Object.keys(usage))) usage[name] += page[name] ?? 0;
    after = page.next;
  } while (after);
  return usage;
}
