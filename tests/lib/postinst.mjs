// Runs the Debian package's postinst without touching the host.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parley, tempDir } from './cluster.mjs';

/**
 * @param {string} data Stands for the unit's data directory.
 * @param {{ from?: string, isActive?: boolean, pid?: number }} [options] `from` is the installed version, or '' if there
 *   is none. `pid` is the server's process.
 */
export function runPostinst(data, { from = '2.0.0', isActive = true, pid = 0 } = {}) {
  const bin = tempDir('postinst');
  const stub = (name, body) => writeFileSync(join(bin, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  stub('systemd-sysusers', '');
  stub('systemctl', `[ "$1" != show ] || exec echo ${pid}; echo "$*"; [ "$1" != is-active ] || ${isActive}`);
  symlinkSync(resolve(parley), join(bin, 'parley'));
  const script = readFileSync('packaging/debian/parley.postinst', 'utf8')
    .replaceAll('/run/systemd/system', bin)
    .replaceAll('/var/lib/parley/serve', data);
  const { status, stdout, stderr } = spawnSync('sh', ['-c', script, 'postinst', 'configure', from], {
    encoding: 'utf8',
    env: { ...process.env, PATH: `${bin}:${process.env.PATH}` },
  });
  assert.equal(status, 0, stderr);
  return { restarted: stdout.includes('restart parley.service'), stderr };
}
