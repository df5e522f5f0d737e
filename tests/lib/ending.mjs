// ending.mjs: the process of a test file ends soon after its last test, whatever a test that failed has left behind.
// A file that imports cluster.mjs has it; any other one that starts something imports this.
import { after } from 'node:test';

const GRACE_MS = 3000;

function endSoon() {
  setTimeout(() => {
    console.error(`still open ${GRACE_MS} ms after the last test: ${process.getActiveResourcesInfo().join(' ')}`);
    process.exit(1); // cluster.mjs then takes away what it knows
  }, GRACE_MS).unref();
}

// setImmediate: behind the hooks of the file itself, which are made while it is loaded.
if (process.argv[1]?.endsWith('.test.mjs')) setImmediate(() => after(endSoon));
