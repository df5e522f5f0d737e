// limit.cjs: required by each file of tests that scripts/run-tests.sh starts, so that one that hangs ends and is named. Node 18 has
// no --test-timeout.
const seconds = Number(process.env.FILE_SECONDS ?? 480);

if (process.env.NODE_TEST_CONTEXT) {
  // not the runner itself, nor what tests start
  delete process.env.NODE_OPTIONS;
  setTimeout(() => {
    process.stderr.write(`error: it still ran after ${seconds} s\n`);
    process.exit(1);
  }, seconds * 1000).unref();
}
