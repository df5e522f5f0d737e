// Fails the test file if any process that it starts has a sanitizer report, even after the last test. cluster.mjs
// imports this module.
//
// The sanitizers write their reports to a private directory, so they are found however a process was started, and
// whatever the test does with its output and exit status. With gcc, only UBSan's summary goes there. Server and Cluster
// also pass each exit to checkExit(), which finds crashes in a build without sanitizers too.
//
// A failure sets the exit status instead of throwing. An exception in an `after` hook would skip the remaining cleanup.
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const REPORT = /^.*([A-Za-z]Sanitizer|runtime error|Assertion).*$/m;
const CRASHES = ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL', 'SIGFPE'];
const REPORT_CHARACTERS = 20000;
const TAIL_CHARACTERS = 4000;

const directory = mkdtempSync(join(tmpdir(), 'parley-sanitizer-'));
chmodSync(directory, 0o1777); // some tests run the server as another user
for (const name of ['ASAN_OPTIONS', 'UBSAN_OPTIONS'])
  process.env[name] = `${process.env[name] ?? ''}:print_summary=1:log_exe_name=1:log_path=${directory}/report`;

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

/** @param {string} name @param {string} log */
function checkLog(name, log) {
  const found = REPORT.exec(log);
  if (found) failFile(`${name}: ${found[0]}`, log.slice(found.index));
}

/**
 * Makes the test file fail if a process has crashed, has logged a report or a failed assertion, or has not stopped
 * cleanly when it should.
 * @param {string} name
 * @param {{ code?: number | null, signal?: string | null }} exit
 * @param {string} log
 * @param {boolean} [mustSucceed]
 */
export function checkExit(name, { code, signal }, log, mustSucceed = false) {
  checkLog(name, log);
  if (CRASHES.includes(signal) || (mustSucceed && code))
    failFile(`${name} exited with ${code ?? signal}`, log.slice(-TAIL_CHARACTERS));
}

process.on('exit', () => {
  for (const name of readdirSync(directory)) checkLog(name, readFileSync(join(directory, name), 'utf8'));
  rmSync(directory, { recursive: true, force: true });
  if (failed) process.exitCode ||= 1;
});
