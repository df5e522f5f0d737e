// Migrates a legacy outbox. On pages without Web Locks, such as plain HTTP, earlier clients stored each tab's unsent
// mutations in sessionStorage.

/**
 * Sends the mutations left in sessionStorage, and removes each one when it has a result.
 * @param {string} name
 * @param {(item: import('../internal.js').OutboxItem) => Promise<unknown>} write Adds an item to the outbox. It
 *   must be idempotent.
 */
export async function sendLegacyOutbox(name, write) {
  try {
    /** @type {[string, any][]} */
    const rows = JSON.parse(sessionStorage.getItem(name) ?? '[]');
    const left = new Set(rows.filter(([key]) => key.startsWith('o/')));
    const keep = () =>
      left.size > 0 ? sessionStorage.setItem(name, JSON.stringify([...left])) : sessionStorage.removeItem(name);
    keep();
    const done = (/** @type {[string, any]} */ row) => void (left.delete(row) && keep());
    await Promise.all(
      [...left].map((row) =>
        write(row[1]).then(
          () => done(row),
          () => done(row),
        ),
      ),
    );
  } catch {
    return; // the browser blocks storage for this site
  }
}
