// Checks the copies of the release's version. The binary, libparley and the Debian packages use mesh/version.h itself.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const COPIES = {
  'package.json': /"version": "(.*)"/,
  'web/client/package.json': /"version": "(.*)"/,
  'web/client/README.md': /parley-client-(\S+)\.tgz/,
  'sdk/dart/pubspec.yaml': /^version: (.*)/m,
  'sdk/kotlin/pom.xml': /<version>(.*)</,
  'sdk/kotlin/README.md': /"parley:parley:(.*)"/,
  'sdk/kotlin_encryption/pom.xml': /<version>(.*)</,
  'sdk/kotlin_encryption/README.md': /"parley:parley-encryption:(.*)"/,
  'sdk/crypto/Cargo.toml': /^version = "(.*)"/m,
  'sdk/python/pyproject.toml': /^version = "(.*)"/m,
  'sdk/python/README.md': /parley_server-(\S+)-py3/,
  'packaging/helm/Chart.yaml': /^version: (.*)/m,
  'docs/operations/installation.md': /DEB_VERSION=([\d.]+)/,
  'CHANGELOG.md': /^## (\d\S*)/m,
};

const find = (path, pattern) => pattern.exec(readFileSync(path, 'utf8'))?.[1];

test('the packages, their instructions and the changelog have the version of the binary', () => {
  const version = find('mesh/version.h', /define MESH_VERSION "(.*)"/);
  assert.match(version, /^\d+\.\d+\.\d+$/);
  for (const [path, pattern] of Object.entries(COPIES))
    assert.equal(find(path, pattern), version, `${path} does not have version ${version}`);
});
