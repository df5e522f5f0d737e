// Freezes browser tabs, for the tests of failover between tabs.

// Runs in the page. Keeps the number of unfinished IndexedDB transactions in window.openTransactions.
export function countTransactions() {
  const { transaction } = IDBDatabase.prototype;
  window.openTransactions = 0;
  IDBDatabase.prototype.transaction = function (...args) {
    const started = transaction.apply(this, args);
    window.openTransactions++;
    for (const type of ['complete', 'abort']) started.addEventListener(type, () => window.openTransactions--);
    return started;
  };
}

// Freezes a tab, as a phone does with background tabs, and returns a function that resumes it. The tab is frozen
// between IndexedDB transactions, because an unfinished transaction would lock all other tabs out of the database.
export async function freeze(page) {
  const session = await page.context().newCDPSession(page);
  await session.send('Debugger.enable');
  const paused = new Promise((done) => session.once('Debugger.paused', done));
  // Not awaited yet: if the tab freezes before it sends the result, this promise resolves only after the tab resumes.
  const scheduled = page.evaluate(() => {
    const timer = setInterval(() => {
      if (window.openTransactions > 0) return;
      clearInterval(timer);
      // biome-ignore lint/suspicious/noDebugger: this statement freezes the tab
      debugger;
    }, 20);
  });
  await paused;
  return () => Promise.all([session.send('Debugger.disable'), scheduled]);
}
