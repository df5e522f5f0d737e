// Makes a test process exit shortly after its last test, even if a failed test left handles open. cluster.mjs imports
// this module. Other test files that start servers must import it themselves.
import { after } from 'node:test';
import { pathToFileURL } from 'node:url';

const GRACE_MS = 3000;
// The limit for the file's own `after` hooks. Cluster.stop() may wait 40 s for each of four roles.
const CLEANUP_MS = Number(process.env.CLEANUP_MS ?? 180000);

/** @param {number} ms */
function endIn(ms) {
  setTimeout(() => {
    console.error(`still open ${ms} ms after the last test: ${process.getActiveResourcesInfo().join(' ')}`);
    process.exit(1); // the exit handler of cluster.mjs cleans up
  }, ms).unref();
}

if (process.argv[1]?.endsWith('.test.mjs')) {
  let isEvaluated = false; // until then, a top-level `await` may delay further tests

  // This hook runs before the file's own. If one of those fails, node:test skips all later hooks.
  after(() => {
    if (isEvaluated) endIn(CLEANUP_MS);
  });

  // import() settles when the test file has been evaluated. This hook therefore runs after the file's own.
  const register = () => {
    isEvaluated = true;
    after(() => endIn(GRACE_MS));
  };
  import(pathToFileURL(process.argv[1]).href).then(register, register);
}
