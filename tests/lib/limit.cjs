// Preloaded by scripts/run-tests.sh. Fails a test file that runs longer than FILE_SECONDS. Node 18 has no
// --test-timeout.
const seconds = Number(process.env.FILE_SECONDS ?? 480);

if (process.env.NODE_TEST_CONTEXT) {
  // Applies to the test file only, not to the runner or to child processes.
  delete process.env.NODE_OPTIONS;
  setTimeout(() => {
    process.stderr.write(`error: timed out after ${seconds} s\n`);
    process.exit(1);
  }, seconds * 1000).unref();
}
