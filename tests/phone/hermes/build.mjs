// Builds a Linux program around the x86-64 Hermes library of React Native for Android, and compiles the bundle for it.
// The library is the published binary, unchanged. Run `scripts/deps.sh hermes` first.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { bundle, HERMESC, ROOT } from '../lib/bundle.mjs';

const HERE = join(ROOT, 'tests/phone/hermes');
const REACT_NATIVE = join(ROOT, 'examples/phone/node_modules/react-native');
const CACHE = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'parley/hermes');
const ICU = '/usr/share/java/icu4j.jar';
const JAVA_SOURCES = fs.readdirSync(join(HERE, 'java')).map((name) => join(HERE, 'java', name));
const SOURCES = ['build.mjs', 'bionic.cpp', 'host.cpp', 'loader.cpp'].map((name) => join(HERE, name));
const ANDROID_LIBRARIES = ['libhermesvm.so', 'libfbjni.so', 'libc++_shared.so'];

const run = (cwd, command, ...args) => execFileSync(command, args, { cwd, encoding: 'utf8' });
const link = (folder, name, ...args) =>
  run(folder, 'clang++', '-std=c++20', '-O1', '-DNDEBUG', '-fPIC', '-shared', '-o', name, ...args);

/** Returns the Maven coordinates of the versions that the example's React Native uses. */
function artifacts() {
  const find = (file, pattern) => pattern.exec(fs.readFileSync(join(REACT_NATIVE, file), 'utf8'))[1];
  const hermes = find('sdks/hermes-engine/version.properties', /^HERMES_VERSION_NAME=(.*)/m);
  const fbjni = find('gradle/libs.versions.toml', /^fbjni = "(.*)"/m);
  return [`com.facebook.hermes:hermes-android:${hermes}:aar:release`, `com.facebook.fbjni:fbjni:${fbjni}:aar`];
}

function download(folder, artifact) {
  run(folder, 'mvn', '-B', '-q', 'dependency:copy', `-Dartifact=${artifact}`, '-DoutputDirectory=.');
  const archive = fs.readdirSync(folder).find((name) => name.endsWith('.aar'));
  run(folder, 'unzip', '-qoj', archive, 'jni/x86_64/*', 'classes.jar');
  run(folder, 'unzip', '-qo', archive, 'prefab/modules/*/include/*');
  run(folder, 'unzip', '-qo', 'classes.jar', '-d', 'classes');
  fs.rmSync(join(folder, archive));
}

/** Android's ICU is ICU4J in another package. Both names have the same length, so the class files stay valid. */
function buildClasses(folder) {
  const intl = join(folder, 'classes/com/facebook/hermes');
  for (const file of run(folder, 'find', intl, '-name', '*.class').trim().split('\n'))
    fs.writeFileSync(file, fs.readFileSync(file, 'latin1').replaceAll('android/icu', 'com/ibm/icu'), 'latin1');
  run(folder, 'javac', '-cp', ICU, '-d', 'classes', ...JAVA_SOURCES);
}

/** Builds Android's system libraries. Their symbols have the version LIBC, so they do not collide with glibc's. */
function buildBionic(folder) {
  const source = fs.readFileSync(join(HERE, 'bionic.cpp'), 'utf8');
  const defined = new Set(source.match(/\bbionic_\w+/g));
  const imports = [...new Set(run(folder, 'nm', '-Du', ...ANDROID_LIBRARIES).match(/\w+@LIBC\w*/g))];
  const assembly = imports.flatMap((symbol) => {
    const [name] = symbol.split('@');
    const own = `bionic_${name}`;
    const forward = defined.has(own) ? [] : [`.globl ${own}`, `${own}: jmp ${name}@PLT`];
    return [...forward, `.symver ${own}, ${symbol}`];
  });
  const versions = new Set(imports.map((symbol) => `${symbol.split('@')[1]} {};`));
  fs.writeFileSync(join(folder, 'libc.cpp'), `${source}\nasm(${JSON.stringify(assembly.join('\n'))});\n`);
  fs.writeFileSync(join(folder, 'libc.map'), [...versions].join('\n'));
  link(folder, 'libc.so', '-nostdlib++', 'libc.cpp', '-Wl,--version-script=libc.map');
  for (const name of ['libm.so', 'libdl.so', 'liblog.so', 'libandroid.so'])
    fs.symlinkSync('libc.so', join(folder, name));
}

function buildHost(folder) {
  const jdk = join(fs.realpathSync(run(folder, 'sh', '-c', 'command -v javac').trim()), '../..');
  const jsi = join(REACT_NATIVE, 'ReactCommon/jsi');
  const flags = [
    ...[`${jdk}/include`, `${jdk}/include/linux`, jsi, 'prefab/modules/hermesvm/include'].map((path) => `-I${path}`),
    // Debian's headers of libc++ describe Android's library too, apart from its namespace.
    ...['-stdlib=libc++', '-nostdlib++', '-D_LIBCPP_ABI_NAMESPACE=__ndk1'],
  ];
  link(folder, 'libjsi.so', ...flags, join(jsi, 'jsi/jsi.cpp'), 'libc++_shared.so');
  link(folder, 'libhost.so', ...flags, join(HERE, 'host.cpp'), ...ANDROID_LIBRARIES);
  link(folder, 'libloader.so', ...flags, '-fno-exceptions', join(HERE, 'loader.cpp'));
}

/** Fills a folder unless it exists. It appears only when it is complete, so concurrent calls are safe. */
function buildOnce(folder, build) {
  if (fs.existsSync(folder)) return folder;
  const partial = `${folder}.${process.pid}`;
  fs.mkdirSync(partial, { recursive: true });
  try {
    build(partial);
    if (!fs.existsSync(folder)) fs.renameSync(partial, folder);
  } finally {
    fs.rmSync(partial, { recursive: true, force: true });
  }
  return folder;
}

/** Returns the library path and the class path of the program `Host`. */
export function buildProgram() {
  const hash = createHash('sha256').update(artifacts().join());
  for (const file of [...SOURCES, ...JAVA_SOURCES]) hash.update(fs.readFileSync(file));
  const libraries = buildOnce(join(CACHE, hash.digest('hex').slice(0, 16)), (folder) => {
    for (const artifact of artifacts()) download(folder, artifact);
    buildClasses(folder);
    buildBionic(folder);
    buildHost(folder);
  });
  return { libraries, classes: `${libraries}/classes:${ICU}` };
}

/** Returns optimized bytecode, as in a release build. It evaluates to a function, so that no error passes through C++. */
export function compileBundle() {
  const android = bundle('android');
  const compiled = buildOnce(join(android, 'hermes'), (folder) => {
    fs.writeFileSync(join(folder, 'index.js'), `(function () {${fs.readFileSync(join(android, 'index.js'))}\n})`);
    run(folder, HERMESC, '-emit-binary', '-O', '-w', '-out', 'index.hbc', 'index.js');
  });
  return fs.readFileSync(join(compiled, 'index.hbc'));
}
