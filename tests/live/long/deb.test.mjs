// Builds the Debian packages in build/deb and checks their metadata.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { parley, tempDir } from '../../lib/cluster.mjs';

const output = (command, args, input) => execFileSync(command, args, { input, encoding: 'utf8' }).trim();

test("the Debian packages have dependencies, shlibs, a changelog and llhttp's license", (t) => {
  const dir = tempDir('deb');
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  // Like a separately installed compiler, this offers a libstdc++ that belongs to no package.
  copyFileSync(/libstdc\+\+\S+ => (\S+)/.exec(output('ldd', [parley]))[1], join(dir, 'libstdc++.so.6'));
  const env = { ...process.env, LD_LIBRARY_PATH: dir };
  execFileSync('make', ['-s', `MODE=${basename(dirname(parley))}`, 'deb'], { env });
  for (const name of ['parley', 'libparley0', 'libparley-dev']) {
    const file = join(
      'build/deb',
      readdirSync('build/deb').find((found) => found.startsWith(`${name}_`)),
    );
    const root = join(dir, name);
    const docs = join(root, 'usr/share/doc', name);
    output('dpkg-deb', ['--raw-extract', file, root]);
    const version = output('dpkg-deb', ['--field', file, 'Version']);
    const changelog = gunzipSync(readFileSync(join(docs, 'changelog.gz')));
    assert.equal(output('dpkg-parsechangelog', ['-l', '-', '-S', 'Version'], changelog), version);
    const hasLicense = readFileSync(join(docs, 'copyright'), 'utf8').includes('Fedor Indutny');
    // The package needs llhttp's license only if llhttp is compiled in from source, not linked as a shared library.
    assert.equal(hasLicense, existsSync('/usr/share/llhttp/llhttp.c'));
    assert.equal(readFileSync(join(docs, 'copyright'), 'utf8').includes('The LevelDB Authors'), name === 'parley');
    if (name === 'parley') assert.match(output('dpkg-deb', ['--field', file, 'Depends']), /libstdc\+\+6 \(>= /);
    if (name === 'libparley0')
      assert.equal(readFileSync(join(root, 'DEBIAN/shlibs'), 'utf8'), `libparley 0 libparley0 (>= ${version})\n`);
  }
});
