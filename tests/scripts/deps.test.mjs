// Runs `scripts/deps.sh` with mock system commands. The mock of sudo only records its arguments.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('../../scripts/deps.sh', import.meta.url));
const mocks = {
  id: 'echo 1000',
  'dpkg-query': `case "$3 $4" in
    '\${Version} '*) echo 0.22.1 ;;
    *ejabberd | *postgresql*) grep -sqxF -- "$4" "$MOCK/packages" && printf '%s ' "$STATUS" ;;
    *) printf 'ii ' ;;
  esac`,
  find: 'sed "s|^|/etc/systemd/system/multi-user.target.wants/|" "$MOCK/units"',
  sudo: `echo "$*" >>"$MOCK/log"
  case "$*" in
    tee*) cat ;;
    *install*) printf '%s\\n' ejabberd.service epmd.service epmd.socket postgresql.service |
      sort -u -o "$MOCK/units" - "$MOCK/units" ;;
  esac`,
};

// Returns the packages that the script installs and the units that it disables.
function installPeers({ packages = [], units = [], status = 'ii' }) {
  const dir = mkdtempSync(join(tmpdir(), 'parley-deps-'));
  try {
    for (const [name, text] of Object.entries(mocks)) {
      writeFileSync(join(dir, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    }
    for (const [name, lines] of Object.entries({ packages, units, log: [] })) {
      writeFileSync(join(dir, name), lines.map((line) => `${line}\n`).join(''));
    }
    execFileSync(script, ['peers'], { env: { PATH: `${dir}:${process.env.PATH}`, MOCK: dir, STATUS: status } });
    const log = readFileSync(join(dir, 'log'), 'utf8');
    const words = (pattern) => [...log.matchAll(pattern)].flatMap((match) => match[1].split(' '));
    return {
      installed: words(/Install-Recommends=false install --no-remove (.*)$/gm),
      disabled: words(/^systemctl disable (.*)$/gm),
    };
  } finally {
    rmSync(dir, { recursive: true });
  }
}

test('new services are disabled, also those of dependencies', () => {
  assert.deepEqual(installPeers({}), {
    installed: ['ejabberd', 'postgresql'],
    disabled: ['ejabberd.service', 'epmd.service', 'epmd.socket', 'postgresql.service'],
  });
});

test('services that existed before stay enabled', () => {
  const { disabled } = installPeers({ units: ['postgresql.service', 'epmd.socket', 'epmd.service'] });
  assert.deepEqual(disabled, ['ejabberd.service']);
});

test('installed servers are used as they are, also if they are on hold', () => {
  const packages = ['ejabberd', 'postgresql-[0-9][0-9]'];
  assert.deepEqual(installPeers({ packages, status: 'hi' }), { installed: [], disabled: [] });
});

test('a toolchain that cannot be installed is an error that names what is missing', (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'parley-deps-'));
  t.after(() => rmSync(dir, { recursive: true }));
  for (const name of ['bash', 'grep']) symlinkSync(`/bin/${name}`, join(dir, name));
  const { status, stderr } = spawnSync(script, ['dart'], { env: { PATH: dir, HOME: dir }, encoding: 'utf8' });
  assert.equal(status, 1);
  assert.match(stderr, /dart-sdk .* is missing.*`dart` on PATH.*install micromamba/);
});
