// Tests scripts/release.sh, after `make dist`. apt reads a local repository with placeholder sources, because a Debian
// mirror drops the source of an installed version as soon as it has a newer one.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';

const mirror = tempDir('mirror');
const env = { ...process.env, APT_CONFIG: join(mirror, 'apt.conf') };
const shell = (command) => execSync(command, { encoding: 'utf8', stdio: 'pipe', env }).trim();
const verified = () => shell('cd build/artifacts && sha256sum -c SHA256SUMS').match(/^.*(?=: OK$)/gm);

/** Writes a file, and returns its line for an index. */
function publish(folder, name, content) {
  const path = join(mirror, folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return ` ${createHash('sha256').update(content).digest('hex')} ${content.length} ${name}\n`;
}

function createMirror() {
  const sources = [...new Set(shell('cat build/dist/*/share/doc/parley/packages.txt').match(/\S+=\S+/g))].map(
    (source) => {
      const [name, version] = source.split('=');
      const file = publish('pool', `${name}.dsc`, source);
      return `Package: ${name}\nBinary: ${name}\nVersion: ${version}\nDirectory: pool\nChecksums-Sha256:\n${file}`;
    },
  );
  const packages = `main/binary-${shell('dpkg --print-architecture')}/Packages`;
  const indexes =
    publish('dists/local', 'main/source/Sources', sources.join('\n')) +
    publish('dists/local', packages, 'Package: placeholder\nVersion: 1\nArchitecture: all\n');
  publish(
    'dists/local',
    'Release',
    `Origin: Debian\nSuite: local\nDate: ${new Date().toUTCString()}\nSHA256:\n${indexes}`,
  );
  publish('.', 'sources.list', `deb copy:${mirror} local main\n`);
  publish(
    '.',
    'apt.conf',
    `Dir { Etc "${mirror}"; Cache "${mirror}"; State::Lists "${mirror}/lists"; };
     Acquire::AllowInsecureRepositories "true"; APT::Get::AllowUnauthenticated "true";`,
  );
  mkdirSync(join(mirror, 'lists/partial'), { recursive: true });
  shell('apt-get update');
}

createMirror();

test('an unknown part is a usage error', () => assert.throws(() => shell('scripts/release.sh unknown'), /usage/));

test('every artifact is built and has a checksum', () => {
  shell('scripts/release.sh');
  const names = verified();
  assert.deepEqual([...names, 'SHA256SUMS'].sort(), readdirSync('build/artifacts').sort());
  for (const kind of [
    /-source\./,
    /-linux-/,
    /\.deb$/,
    /-client-/,
    /-dart\./,
    /\.jar$/,
    /\.whl$/,
    /^parley-[\d.]+tgz$/,
  ])
    assert.ok(
      names.some((name) => kind.test(name)),
      `${kind} is missing`,
    );
  const sources = shell('tar -tf build/artifacts/*-library-sources.tar');
  for (const name of ['glibc', 'raft', 'czmq', 'zeromq3', 'libmicrohttpd'])
    assert.ok(sources.includes(`/${name}.dsc`), name);
});

test('a missing library source fails the release, and the earlier artifacts remain', () => {
  rmSync(join(mirror, 'pool/glibc.dsc'));
  assert.throws(() => shell('scripts/release.sh source archive library-sources'), /source is unavailable/);
  assert.equal(verified().length, 2);
});
