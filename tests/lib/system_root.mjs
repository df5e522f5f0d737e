// Creates the file system of a host on which the parley package has just been installed, for tests of `parley install`.
import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tempDir } from './cluster.mjs';

// Returns the reason why `parley install` cannot run here, or false.
export function whyNoInstall() {
  if (process.getuid() !== 0) return 'installing a bundle needs root';
  return spawnSync('systemd-sysusers', ['--version']).status === 0 ? false : 'systemd is not installed';
}

// Returns a temporary root directory with parley's systemd units and sysusers file. The units run bin/parley under
// `prefix`.
export function systemRoot(prefix = '/usr') {
  const root = tempDir('root');
  for (const dir of ['etc/systemd/system', 'etc/sysusers.d', 'var/lib'])
    mkdirSync(join(root, dir), { recursive: true });
  for (const dir of ['etc', 'var/lib']) chmodSync(join(root, dir), 0o755);
  copyFileSync('scripts/systemd/parley.sysusers', join(root, 'etc/sysusers.d/parley.conf'));
  for (const unit of readdirSync('scripts/systemd').filter((name) => name.endsWith('.service'))) {
    const text = readFileSync(join('scripts/systemd', unit), 'utf8');
    writeFileSync(join(root, 'etc/systemd/system', unit), text.replace('PREFIX', prefix));
  }
  return root;
}

// Returns the systemd unit instances that are enabled in a root directory, such as parley-store@store1.service.
export const enabledUnits = (root) => readdirSync(join(root, 'etc/systemd/system/multi-user.target.wants')).sort();
