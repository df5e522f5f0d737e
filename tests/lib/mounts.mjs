// Small file systems for the tests of full disks. For an ordinary user, scripts/run-tests.sh runs each test file that
// imports this module in a user namespace, where it may mount them.
import { execFileSync } from 'node:child_process';

// The reason to skip such a test, or false.
export const noMounts = process.getuid() !== 0 && 'mounting a file system needs root or a user namespace';

export const mountTmpfs = (dir, mib) =>
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${mib}m`, 'parley-test', dir], { stdio: 'pipe' });
