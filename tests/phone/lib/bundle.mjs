// Builds the release bundle of app/entry.jsx, once for each state of its sources.
//
// usage: bundle.mjs android | web
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const SCRIPT = fileURLToPath(import.meta.url);
export const ROOT = join(SCRIPT, '../../../..');
export const HERMESC = join(ROOT, 'examples/phone/node_modules/hermes-compiler/hermesc/linux64-bin/hermesc');
const OUTPUT = join(ROOT, 'build/phone');
const CONFIG = 'tests/phone/lib/metro.config.cjs';
const SOURCES = ['web/client', 'examples/phone', 'tests/phone/scenes', 'tests/phone/lib/app', CONFIG];
const IGNORED = /\/(node_modules|build|\.expo)$|^examples\/phone\/(android|ios|dist)$|\.(md|d\.ts)$/;

// Without minification, stack traces are readable and components keep their names.
const COMMANDS = {
  android: (folder) => [
    ...['export:embed', '--platform', 'android', '--dev', 'false', '--minify', 'false', '--entry-file', 'index.js'],
    ...['--bundle-output', join(folder, 'index.js')],
  ],
  web: (folder) => ['export', '--platform', 'web', '--no-minify', '--output-dir', folder],
};

function filesOf(path) {
  if (IGNORED.test(path)) return [];
  if (!statSync(join(ROOT, path)).isDirectory()) return [path];
  return readdirSync(join(ROOT, path)).flatMap((name) => filesOf(`${path}/${name}`));
}

function hashSources() {
  const hash = createHash('sha256').update(readFileSync(SCRIPT));
  for (const path of SOURCES.flatMap(filesOf).sort()) hash.update(`\0${path}\0`).update(readFileSync(join(ROOT, path)));
  return hash.digest('hex');
}

const stampOf = (platform, hash) => join(OUTPUT, platform, `${hash}.built`);

function build(platform) {
  const stamp = stampOf(platform, hashSources());
  if (existsSync(stamp)) return;
  const folder = join(OUTPUT, platform);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  // Each further worker would load and warm up Babel again.
  const args = ['expo', ...COMMANDS[platform](folder), '--max-workers', '1'];
  const env = { ...process.env, EXPO_OVERRIDE_METRO_CONFIG: join(ROOT, CONFIG), NODE_ENV: 'production', NO_COLOR: '1' };
  const { status, stdout, stderr } = spawnSync(join(ROOT, 'scripts/phone.sh'), args, { env, encoding: 'utf8' });
  if (status !== 0) {
    console.error(`the ${platform} bundle failed:\n${stdout}${stderr}`);
    process.exit(1);
  }
  writeFileSync(stamp, '');
}

/** Returns the folder with the current bundle. If several test files need it at once, one builds it for all. */
export function bundle(platform) {
  if (!existsSync(stampOf(platform, hashSources()))) {
    mkdirSync(OUTPUT, { recursive: true });
    const lock = join(OUTPUT, `${platform}.lock`);
    execFileSync('flock', [lock, process.execPath, SCRIPT, platform, '--locked'], { stdio: 'pipe' });
  }
  return join(OUTPUT, platform);
}

if (process.argv[1] === SCRIPT) {
  const [platform, flag] = process.argv.slice(2);
  if (flag === '--locked') build(platform);
  else bundle(platform);
}
