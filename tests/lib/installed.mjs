// Installs libparley into a temporary prefix and compiles programs against it with pkg-config and gcc, as a user would.
import { execFileSync } from 'node:child_process';
import { basename, dirname, join, resolve } from 'node:path';
import { parley } from './cluster.mjs';

const mode = basename(dirname(parley)); // build the library in the same mode as the server
const sanitize = { asan: ['-fsanitize=address,undefined'], tsan: ['-fsanitize=thread'] }[mode] ?? [];

export function install(dir) {
  const prefix = join(dir, 'usr');
  const env = {
    ...process.env,
    PKG_CONFIG_PATH: join(prefix, 'lib/pkgconfig'),
    LD_LIBRARY_PATH: join(prefix, 'lib'),
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS}:detect_stack_use_after_return=0`,
  };
  execFileSync('make', ['-s', `MODE=${mode}`, 'install-lib', `PREFIX=${prefix}`], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const config = (...words) =>
    execFileSync('pkg-config', [...words, 'libparley'], { env, encoding: 'utf8' })
      .trim()
      .split(/\s+/);
  // Compiles `source` to the program `name` in `dir`. By default it links against the shared library. If `words` are
  // given, they replace the linker arguments.
  const compile = (source, name, ...words) => {
    const flags = [
      '-std=gnu11',
      '-Wall',
      '-Wextra',
      '-Werror',
      '-g',
      ...sanitize,
      ...config('--cflags'),
      resolve(source),
      '-o',
      join(dir, name),
    ];
    execFileSync('gcc', [...flags, ...(words.length ? words : config('--libs'))], { cwd: dir, env });
  };
  return { prefix, env, config, compile };
}
