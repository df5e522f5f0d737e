// Preloaded by scripts/run-tests.sh. Creates the file SPAWN_MARKER when a test file starts a background process, such as a
// server or a browser. Only such a test file may be rerun after a failure. spawnSync and execFileSync do not count.
const { ChildProcess } = require('node:child_process');
const { writeFileSync } = require('node:fs');

// Node 18 publishes nothing on the diagnostics channel `child_process`.
const { spawn } = ChildProcess.prototype;
ChildProcess.prototype.spawn = function (options) {
  writeFileSync(process.env.SPAWN_MARKER, '');
  return spawn.call(this, options);
};
