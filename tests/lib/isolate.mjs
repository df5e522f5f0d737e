// Moves a test file into namespaces of its own, from which it can reach only the servers that it starts.
import { execFileSync, spawnSync } from 'node:child_process';

/** Runs the calling file again with a new network and process tree. Returns only there. Needs root. */
export function isolate() {
  if (process.argv[2] !== 'isolated') {
    const unshare = ['unshare', '--net', '--pid', '--mount-proc', '--kill-child'];
    const words = [
      '--pdeathsig',
      'KILL',
      ...unshare,
      process.execPath,
      ...process.execArgv,
      process.argv[1],
      'isolated',
    ];
    process.exit(spawnSync('setpriv', words, { stdio: 'inherit' }).status ?? 1);
  }
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
}
