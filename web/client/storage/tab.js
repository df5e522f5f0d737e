// Where a browser gives no locks, as on a plain http address, a tab used to keep what it had not sent yet in its own storage. The
// first page that a new server gives it sends that.

/** @param {string} name @param {(item: import('../internal.js').OutboxItem) => Promise<unknown>} write has it in the outbox at once, and once */
export async function writeLeft(name, write) {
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
    return; // the browser forbids the site to keep anything
  }
}
