// Checks the copies of the release's version. The binary, libparley and the Debian packages use mesh/version.h itself.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

// Every folder in sdk/ is checked for these files. A Swift package gets its version from the Git tag.
const MANIFESTS = {
  'Cargo.lock': /^name = "parley-.*\nversion = "(.*)"/m,
  'Cargo.toml': /^version = "(.*)"/m,
  'pom.xml': /<version>(.*)</,
  'pubspec.yaml': /^version: (.*)/m,
  'pyproject.toml': /^version = "(.*)"/m,
};

const COPIES = {
  'package.json': /"version": "(.*)"/,
  'web/client/package.json': /"version": "(.*)"/,
  'web/client/README.md': /parley-client-(\S+)\.tgz/,
  'sdk/kotlin/README.md': /"parley:parley:(.*)"/,
  'sdk/kotlin_encryption/README.md': /"parley:parley-encryption:(.*)"/,
  'sdk/python/README.md': /parley_server-(\S+)-py3/,
  'packaging/Containerfile': /image\.version="(.*)"/,
  'packaging/helm/Chart.yaml': /^version: (.*)/m,
  'docs/operations/installation.md': /DEB_VERSION=([\d.]+)/,
  'CHANGELOG.md': /^## (\d\S*)/m,
};

const sdkManifests = readdirSync('sdk')
  .flatMap((sdk) => Object.entries(MANIFESTS).map(([name, pattern]) => [`sdk/${sdk}/${name}`, pattern]))
  .filter(([path]) => existsSync(path));

const find = (path, pattern) => pattern.exec(readFileSync(path, 'utf8'))?.[1];

test('the packages, their instructions and the changelog have the version of the binary', () => {
  const version = find('mesh/version.h', /define MESH_VERSION "(.*)"/);
  assert.match(version, /^\d+\.\d+\.\d+$/);
  for (const [path, pattern] of [...sdkManifests, ...Object.entries(COPIES)])
    assert.equal(find(path, pattern), version, `${path} does not have version ${version}`);
});

test("the chart's upgrade check has the minimum level of the binary", () => {
  const level = find('mesh/version.h', /define STORE_GROUP_LEVEL_MIN (\d+)/);
  assert.match(level, /^\d+$/);
  assert.equal(find('packaging/helm/templates/upgrade-check.yaml', /min_level=(\d+)/), level);
});
