// Makes a test process exit shortly after its last test, even if a failed test left handles open. cluster.mjs imports
// this module. Other test files that start servers must import it themselves.
import { after } from 'node:test';
import { pathToFileURL } from 'node:url';

const GRACE_MS = 3000;

function endSoon() {
  setTimeout(() => {
    console.error(`still open ${GRACE_MS} ms after the last test: ${process.getActiveResourcesInfo().join(' ')}`);
    process.exit(1); // the exit handler of cluster.mjs cleans up
  }, GRACE_MS).unref();
}

// import() settles when the test file has been evaluated, including any top-level `await`. This hook therefore runs
// after the file's own `after` hooks, which may take longer than GRACE_MS.
const register = () => after(endSoon);
if (process.argv[1]?.endsWith('.test.mjs')) import(pathToFileURL(process.argv[1]).href).then(register, register);
