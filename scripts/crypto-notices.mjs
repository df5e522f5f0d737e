// Prints the licenses of the crates that the encryption library links. scripts/crypto.sh runs it in sdk/crypto.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const LICENSE_FILE = /^(licen[cs]e|copying|notice|copyright|unlicense)/i;
/** For a crate that is published without its license: a phrase by which to find the text in another crate. */
const PHRASES = {
  'Apache-2.0': 'TERMS AND CONDITIONS FOR USE, REPRODUCTION',
  'MPL-2.0': 'Mozilla Public License Version 2.0',
  MIT: 'Permission is hereby granted, free of charge',
};

/** @param {string} command */
const cargo = (command) =>
  execFileSync('cargo', [...command.split(' '), '--locked', '--all-features'], {
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });

const TARGETS = [
  'aarch64-linux-android',
  'aarch64-apple-ios',
  'aarch64-apple-darwin',
  'x86_64-pc-windows-msvc',
  'x86_64-unknown-linux-gnu',
]
  .map((target) => `--target ${target}`)
  .join(' ');
const linked = new Set(cargo(`tree --edges normal,no-proc-macro --prefix none ${TARGETS}`).match(/^\S+ v\S+/gm));
/** @type {(Record<'name' | 'version' | 'license' | 'source' | 'manifest_path', string> & {authors: string[]})[]} */
const packages = JSON.parse(cargo('metadata --format-version 1')).packages;
const crates = packages
  .filter(({ name, version, source }) => source && linked.has(`${name} v${version}`))
  .map((crate) => {
    const folder = dirname(crate.manifest_path);
    const files = readdirSync(folder, { withFileTypes: true }).filter(
      (one) => one.isFile() && LICENSE_FILE.test(one.name),
    );
    return { ...crate, texts: files.map(({ name }) => readFileSync(join(folder, name), 'utf8').trim()) };
  });

/** Returns the text of one of the crate's licenses, without the other crate's copyright. @param {string} license */
function borrowedText(license) {
  const phrase = Object.entries(PHRASES).find(([name]) => license.includes(name))?.[1] ?? license;
  const text = crates.flatMap(({ texts }) => texts).find((one) => one.includes(phrase));
  if (!text) throw new Error(`no crate has the text of the license ${license}`);
  return phrase === PHRASES.MIT ? text.slice(text.indexOf(phrase)) : text;
}

/** @type {Map<string, string[]>} The crates, by license text. */
const users = new Map();
for (const { name, version, license, authors, texts } of crates) {
  const credit = texts.length === 0 && authors.length > 0 ? `, by ${authors.join(', ')}` : '';
  const user = `${name} ${version} (${license})${credit}`;
  for (const text of texts.length > 0 ? texts : [borrowedText(license)])
    users.set(text, [...(users.get(text) ?? []), user]);
}

const copyleft = crates
  .filter(({ license }) => license.includes('MPL'))
  .map(({ name, version }) => `  ${name} ${version}`);
console.log(`libparley_crypto contains the Rust crates below, and Rust's standard library (MIT OR Apache-2.0).
Unless it links the system's copy, it also contains SQLite, which is in the public domain.

These crates are used unmodified, under the Mozilla Public License 2.0. To get their source, run \`cargo vendor\` in the
folder sdk/crypto of parley's source, or download these versions with Cargo:

${copyleft.join('\n')}`);
for (const [text, names] of users) console.log(`\n${'='.repeat(80)}\n${names.join('\n')}\n\n${text}`);
