// Preloaded by scripts/run-tests.sh. Logs the start and end of each test, so that the runner can name the tests in which
// a file timed out. The writes are synchronous, because the reporter's output is lost if the event loop is blocked.
const { writeSync } = require('node:fs');
const { beforeEach } = require('node:test');
const { isMainThread } = require('node:worker_threads');

if (isMainThread) {
  beforeEach((t) => {
    writeSync(2, `# start: ${t.name}\n`);
    t.after(() => void writeSync(2, `# end: ${t.name}\n`));
  });
}
