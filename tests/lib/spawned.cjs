// Preloaded by scripts/run-tests.sh. Creates the file SPAWN_MARKER when a test file starts a background process, such as a
// server or a browser. Only such a test file may be rerun after a failure. spawnSync and execFileSync do not count.
const { channel } = require('node:diagnostics_channel');
const { writeFileSync } = require('node:fs');

const marker = process.env.SPAWN_MARKER;

if (marker && process.env.NODE_TEST_CONTEXT) {
  // the test file's process, not the parent `node --test`
  module.exports = channel('child_process'); // Node 18 drops a channel that is not referenced
  module.exports.subscribe(() => writeFileSync(marker, ''));
}
