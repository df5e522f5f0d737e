// Makes a test process exit shortly after its last test, even if a failed test left handles open. cluster.mjs imports
// this module. Other test files that start servers must import it themselves.
import { after } from 'node:test';

const GRACE_MS = 3000;

function endSoon() {
  setTimeout(() => {
    console.error(`still open ${GRACE_MS} ms after the last test: ${process.getActiveResourcesInfo().join(' ')}`);
    process.exit(1); // the exit handler of cluster.mjs cleans up
  }, GRACE_MS).unref();
}

// setImmediate() delays the registration until the test file has loaded, so this hook runs after the file's own `after`
// hooks.
if (process.argv[1]?.endsWith('.test.mjs')) setImmediate(() => after(endSoon));
