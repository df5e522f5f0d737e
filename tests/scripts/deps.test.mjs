// Runs `scripts/deps.sh` with mock system commands. The mock of sudo only records its arguments.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('../../scripts/deps.sh', import.meta.url));
const PROGRAMS = 'bash grep awk sed sort comm cat dirname rm gcc make pkg-config curl protoc-gen-c'.split(' ');
const MOCKS = {
  id: 'echo 1000',
  node: '',
  npm: '',
  protoc: '',
  'apt-get': 'grep update "$MOCK/log"', // for `indextargets`; all other calls go through sudo
  // Like a new container, it knows no package before the first update.
  'apt-cache': `grep -q update "$MOCK/log" || exit 0
  [ "$1" = policy ] || { echo "libraft-dev | $RAFT | main"; exit; }
  shift
  for name; do
    echo "$name:"
    if [[ $name =~ ^($UNAVAILABLE)$ ]]; then echo '  Candidate: (none)'; else echo '  Candidate: 1'; fi
  done`,
  'dpkg-query': `[[ ! $4 =~ ^($ABSENT)$ ]] || exit 1
  if [[ $3 == *Version* ]]; then echo "$RAFT"; else printf '%s ' "$STATUS"; fi`,
  find: 'sed "s|^|/etc/systemd/system/multi-user.target.wants/|" "$MOCK/units"',
  sudo: `echo "$*" >>"$MOCK/log"
  case "$*" in
    tee*) cat ;;
    *install*) printf '%s\\n' ejabberd.service epmd.service epmd.socket postgresql.service |
      sort -u -o "$MOCK/units" - "$MOCK/units" ;;
  esac`,
};
const NO_APT = { 'apt-get': null, 'apt-cache': null, 'dpkg-query': null };
const PEERS = 'ejabberd|postgresql.*';

/**
 * Returns the script's result, the packages that it installs and the units that it disables.
 * @param {string} group
 * @param {object} system
 * @param {Record<string, string>} [system.env] ABSENT and UNAVAILABLE match the packages that dpkg and apt lack.
 * @param {Record<string, string | null>} [system.mocks] Shell scripts by name; null removes a command.
 * @param {Record<string, string>} [system.versions] What pkg-config finds instead of the host's libraries.
 * @param {string[]} [system.units] The enabled units.
 * @param {Record<string, string>} [system.cached] Shell scripts by their path in ~/.cache/parley.
 * @param {boolean} [system.hasLists] Whether apt has been updated before.
 */
function deps(group, { env = {}, mocks = {}, versions = {}, units = [], cached = {}, hasLists = false }) {
  const dir = mkdtempSync(join(tmpdir(), 'parley-deps-'));
  try {
    for (const name of PROGRAMS) {
      if (!(name in mocks)) symlinkSync(`/usr/bin/${name}`, join(dir, name));
    }
    for (const [name, text] of Object.entries({ ...MOCKS, ...mocks })) {
      if (text !== null) writeFileSync(join(dir, name), `#!/bin/bash\n${text}\n`, { mode: 0o755 });
    }
    for (const [name, version] of Object.entries(versions)) {
      writeFileSync(join(dir, `${name}.pc`), `Name: ${name}\nDescription: mock\nVersion: ${version}\n`);
    }
    for (const [name, text] of Object.entries(cached)) {
      const path = join(dir, '.cache/parley', name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, `#!/bin/bash\n${text}\n`, { mode: 0o755 });
    }
    writeFileSync(join(dir, 'units'), units.map((line) => `${line}\n`).join(''));
    writeFileSync(join(dir, 'log'), hasLists ? 'update\n' : '');
    const { status, stderr } = spawnSync(script, [group], {
      env: { PATH: dir, HOME: dir, MOCK: dir, PKG_CONFIG_PATH: dir, STATUS: 'ii', RAFT: '0.22.1', ...env },
      stdio: ['ignore', 'ignore', 'pipe'],
      encoding: 'utf8',
    });
    const log = readFileSync(join(dir, 'log'), 'utf8');
    /** @type {(pattern: RegExp) => string[]} */
    const words = (pattern) => [...log.matchAll(pattern)].flatMap((match) => match[1].split(' '));
    return {
      status,
      stderr,
      libraries: words(/Install-Recommends=false install (lib.*)$/gm),
      installed: words(/Install-Recommends=false install --no-remove (.*)$/gm),
      disabled: words(/^systemctl disable (.*)$/gm),
    };
  } finally {
    rmSync(dir, { recursive: true });
  }
}

const UNCHANGED = { status: 0, stderr: '', libraries: [], installed: [], disabled: [] };

test('new services are disabled, also those of dependencies', () => {
  assert.deepEqual(deps('peers', { env: { ABSENT: PEERS } }), {
    ...UNCHANGED,
    installed: ['ejabberd', 'postgresql'],
    disabled: ['ejabberd.service', 'epmd.service', 'epmd.socket', 'postgresql.service'],
  });
});

test('services that existed before stay enabled', () => {
  const units = ['postgresql.service', 'epmd.socket', 'epmd.service'];
  assert.deepEqual(deps('peers', { env: { ABSENT: PEERS }, units }).disabled, ['ejabberd.service']);
});

test('installed servers are used as they are, also if they are on hold', () => {
  assert.deepEqual(deps('peers', { env: { ABSENT: 'postgresql', STATUS: 'hi' } }), UNCHANGED);
});

test('a toolchain that cannot be installed is an error that names what is missing', () => {
  const { status, stderr } = deps('dart', {});
  assert.equal(status, 1);
  assert.match(stderr, /dart-sdk .* is missing.*`dart` on PATH.*install micromamba/);
});

const micromamba = 'for last; do :; done; echo "$1 $last" >&2'; // prints its command and last package
const rust = (version) => ({ rustc: `echo "rustc ${version} (mock)"`, cargo: '', micromamba });

test('Rust is installed only if PATH lacks its version or a component', () => {
  assert.deepEqual(deps('rust', { mocks: rust('1.100.1') }), UNCHANGED);
  assert.equal(deps('rust', { mocks: rust('1.96.0') }).stderr, 'create rust=1.100\n');
  assert.equal(deps('rust', { mocks: { ...rust('1.100.1'), cargo: 'exit 1' } }).stderr, 'create rust=1.100\n');
  assert.equal(deps('rust-src', { mocks: rust('1.100.1') }).stderr, 'create rust-src=1.100\n');
  for (const failing of [null, 'exit 1']) {
    const { status, stderr } = deps('rust', { mocks: { micromamba: failing } });
    assert.equal(status, 1);
    assert.match(stderr, /rustup toolchain install 1\.100/);
  }
});

test('a toolchain of another version in the cache is not used', () => {
  const mocks = { node: 'exit 1', micromamba };
  const node = (version) => ({ 'nodejs/bin/node': '', [`nodejs/conda-meta/nodejs-${version}-0.json`]: '' });
  assert.equal(deps('phone', { mocks, cached: node('22.22.3') }).stderr, 'create nodejs=26\n');
  assert.deepEqual(deps('phone', { mocks, cached: node('26.10.0') }), UNCHANGED);
  const cached = { 'rust/conda-meta/rust-1.96.0-0.json': '' };
  assert.deepEqual(deps('rust', { mocks: rust('1.100.1'), cached }), UNCHANGED);
});

test('a Python environment of another version is replaced', () => {
  const venv = (version) => ({ 'python/bin/pip': '', 'python/bin/python': `echo Python ${version}` });
  const mocks = { 'python3.15': '[ "$1" = -c ] || echo "$2 $3" >&2' };
  assert.equal(deps('python', { mocks, cached: venv('3.11.2') }).stderr, 'venv --clear\n');
  assert.deepEqual(deps('python', { mocks, cached: venv('3.15.1') }), UNCHANGED);
  const { status, stderr } = deps('python', { cached: venv('3.11.2') });
  assert.equal(status, 1);
  assert.match(stderr, /python 3\.15 is missing.*`python3\.15` on PATH.*install micromamba/);
});

test('the group `check` leaves out the servers of the group `test`', () => {
  const env = { ABSENT: 'strace|nginx|haproxy|caddy|prometheus' };
  assert.deepEqual(deps('check', { env }).installed, ['strace']);
  assert.deepEqual(deps('test', { env, mocks: { 'python3.15': '' } }).installed, env.ABSENT.split('|'));
});

test("the group `check` accepts Debian's Node and Python, and the group `test` installs newer ones", () => {
  const mocks = { node: 'exit 1', micromamba };
  assert.deepEqual(deps('check', { mocks }), UNCHANGED);
  assert.equal(deps('test', { mocks }).stderr, 'create nodejs=26\ncreate python=3.15\n');
});

test('Maven is installed with a JDK only if PATH lacks the version of either', () => {
  const mvn = (maven, java) => ({ mvn: `echo "Apache Maven ${maven}"; echo "Java version: ${java}"`, micromamba });
  assert.deepEqual(deps('kotlin', { mocks: mvn('3.10.3', '25.0.3') }), UNCHANGED);
  for (const mocks of [mvn('3.8.7', '25.0.3'), mvn('3.10.3', '17.0.9'), { micromamba }])
    assert.equal(deps('kotlin', { mocks }).stderr, 'create maven=3.10\n');
});

test('llhttp is installed as source only if the updated apt lacks the library', () => {
  const library = deps('run', { env: { ABSENT: '.*llhttp.*' } });
  assert.deepEqual([library.status, library.libraries, library.installed], [0, ['libllhttp-dev'], []]);
  const source = deps('run', { env: { ABSENT: '.*llhttp.*', UNAVAILABLE: 'libllhttp-dev' } });
  assert.deepEqual([source.status, source.libraries, source.installed], [0, [], ['node-llhttp']]);
});

test('a package that apt lacks is an error only until it is installed in another way', () => {
  const env = { ABSENT: 'chromium.*|strace', UNAVAILABLE: 'chromium.*', RAFT: '0.18.1' };
  const before = deps('check', { env: { ...env, CHROMIUM: '/missing' }, versions: { raft: '0.18.1' } });
  assert.deepEqual([before.status, before.libraries, before.installed], [1, [], ['strace']]);
  assert.match(before.stderr, /apt lacks.*\n {2}raft = 0\.22\.1, found 0\.18\.1.*\n {2}Chromium.*CHROMIUM/);
  assert.equal(deps('check', { env: { ...env, CHROMIUM: process.execPath } }).status, 0);
});

test('libraft from source does not make every run update apt, which fails offline', () => {
  const offline = { hasLists: true, mocks: { sudo: '[ "$1" = true ]' } };
  assert.deepEqual(deps('run', { ...offline, env: { RAFT: '0.18.1' } }), UNCHANGED);
  assert.equal(deps('run', { ...offline, env: { RAFT: '0.18.1' }, versions: { raft: '0.18.1' } }).status, 1);
  assert.deepEqual(deps('run', { hasLists: true, env: { ABSENT: 'libraft-dev' } }).libraries, ['libraft-dev']);
});

test('without apt, the manual needs Python modules', () => {
  assert.deepEqual(deps('docs', { mocks: { ...NO_APT, mkdocs: '', python3: '' } }), UNCHANGED);
  assert.match(deps('docs', { mocks: { ...NO_APT, mkdocs: '', python3: 'exit 1' } }).stderr, /Material.*PyMdown/s);
});

for (const [name, mocks] of Object.entries({
  apt: NO_APT,
  sudo: { sudo: null },
  'the right to use sudo': { sudo: 'exit 1' },
})) {
  test(`without ${name}, it succeeds if everything is there, and otherwise names what is missing`, () => {
    const env = { ABSENT: '.*' };
    assert.deepEqual(deps('run', { env, mocks }), UNCHANGED);
    const { status, stderr } = deps('run', { env, mocks: { ...mocks, make: null }, versions: { jansson: '2.9' } });
    assert.equal(status, 1);
    assert.deepEqual(stderr.match(/(?<=^ {2}).*(?= \(Debian)/gm), ['make', 'jansson >= 2.14, found 2.9']);
    assert.match(stderr, /docker build/);
  });
}

test('every library that the Makefile needs is named with its version', () => {
  const { stderr } = deps('run', { mocks: { ...NO_APT, 'pkg-config': null, gcc: null } });
  const [, modules] = /^PKGS := (.*)/m.exec(readFileSync('Makefile', 'utf8'));
  for (const name of [...modules.split(' '), 'leveldb']) assert.match(stderr, new RegExp(`^  ${name} [>= ]*\\d`, 'm'));
});

test("on macOS, it prints the README's container commands", () => {
  const { status, stderr } = deps('run', { env: { OSTYPE: 'darwin24' }, mocks: NO_APT });
  assert.equal(status, 1);
  assert.match(stderr, /only on Linux/);
  assert.deepEqual(stderr.match(/docker \w.*/g), readFileSync('README.md', 'utf8').match(/docker \w.*/g));
});
