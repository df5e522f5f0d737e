// Fails the test file if any process that it starts has a sanitizer report, even after the last test. cluster.mjs
// imports this module.
//
// ASan and LeakSanitizer write their reports to a private directory, so they are found however a process was started,
// and whatever the test does with its output and exit status. With gcc, UBSan writes to standard error instead, which
// Server and Cluster pass to checkLog().
//
// A failure sets the exit status instead of throwing. An exception in an `after` hook would skip the remaining cleanup.
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const REPORT = /^.*([A-Za-z]Sanitizer|runtime error|Assertion).*$/m;
const REPORT_CHARACTERS = 20000;

const directory = mkdtempSync(join(tmpdir(), 'parley-sanitizer-'));
chmodSync(directory, 0o1777); // some tests run the server as another user
process.env.ASAN_OPTIONS = `${process.env.ASAN_OPTIONS ?? ''}:log_exe_name=1:log_path=${directory}/report`;

let failed = false;

/**
 * Makes the test file fail when it exits. scripts/run-tests.sh copies `problem` into its summary.
 * @param {string} problem One line.
 * @param {string} details
 */
export function failFile(problem, details) {
  failed = true;
  writeSync(2, `${details.slice(0, REPORT_CHARACTERS)}\nprocess failed: ${problem}\n`);
}

/**
 * Makes the test file fail if a process has written a report or a failed assertion to its log.
 * @param {string} name
 * @param {string} log
 */
export function checkLog(name, log) {
  const found = REPORT.exec(log);
  if (found) failFile(`${name}: ${found[0]}`, log.slice(found.index));
}

process.on('exit', () => {
  for (const name of readdirSync(directory)) checkLog(name, readFileSync(join(directory, name), 'utf8'));
  rmSync(directory, { recursive: true, force: true });
  if (failed) process.exitCode ||= 1;
});
