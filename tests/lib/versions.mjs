// Helpers for compatibility tests: builds other versions with scripts/versions.sh, and reads version numbers and
// schemas from the source of the previous version.
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { parley } from './cluster.mjs';
import { missingHistory } from './history.mjs';

const NOT_HERE = 3;

// Returns { binary }, or { skip: reason } if this clone cannot build the version. `name` is a version of
// scripts/versions.sh, or a commit.
export function version(name) {
  const mode = /^(plain|asan|tsan|release)$/.test(basename(dirname(parley))) ? basename(dirname(parley)) : 'release';
  const isCommit = /^[0-9a-f]{7,40}$/.test(name);
  const { status, stdout, stderr } = spawnSync('scripts/versions.sh', [isCommit ? 'previous' : name, `build/${mode}`], {
    encoding: 'utf8',
    env: { ...process.env, ...(isCommit && { PREVIOUS: name }) },
  });
  if (status === NOT_HERE) return { skip: missingHistory(stderr.trim()) };
  if (status !== 0) throw new Error(`cannot build ${name}: ${stderr}`);
  return { binary: stdout.trim() };
}

// Returns the commit of the previous version, or null if this clone does not have it.
export function previousCommit() {
  const name =
    process.env.PREVIOUS ||
    readFileSync('tests/live/previous', 'utf8')
      .split('\n')
      .find((line) => line && !line.startsWith('#'))
      .split(/\s/)[0];
  const { status, stdout } = spawnSync('git', ['rev-parse', '-q', '--verify', `${name}^{commit}`], {
    encoding: 'utf8',
  });
  return status === 0 ? stdout.trim() : null;
}

// Reads a source file at `commit`, or from the working tree.
const source = (path, commit) =>
  commit ? execFileSync('git', ['show', `${commit}:${path}`], { encoding: 'utf8' }) : readFileSync(path, 'utf8');

// Returns the message types that a version can apply from its log.
function logEntryTypes(commit) {
  const table = source('store/apply/message_types.c', commit);
  return [...table.matchAll(/\[MESH__MSG__BODY_(\w+)\] = \{[^}]*\.apply = /g)].map(([, type]) => type);
}

// Returns the version numbers of the link protocol (link_min, link), the feature level (level, level_min) and the data
// format (format, format_min), plus the log entry types (kinds). level_min and format_min are undefined for a `commit`.
export function numbers(commit) {
  const define = (name) => Number(new RegExp(`^#define ${name} (\\d+)`, 'm').exec(source('mesh/version.h', commit))[1]);
  return {
    link_min: define('LINK_VERSION_MIN'),
    link: define('LINK_VERSION'),
    level: define('STORE_GROUP_LEVEL'),
    level_min: commit ? undefined : define('STORE_GROUP_LEVEL_MIN'),
    format: define('STORE_FORMAT'),
    format_min: commit ? undefined : define('STORE_FORMAT_MIN'),
    kinds: logEntryTypes(commit),
  };
}

// Parses a .proto file into a map with one item per field or enum value. A key is the message or enum name and the
// number, such as 'Message 3'. A value is { what, name }, where `what` is a type such as 'repeated string', or
// 'reserved'.
export function schema(file, commit) {
  const found = new Map();
  const text = source(`proto/${file}.proto`, commit).replace(/\/\/.*$/gm, '');
  const scopes = [];
  for (const [, kind, scope, open, statement, close] of text.matchAll(
    /(?:\b(message|enum|oneof)\s+(\w+)\s*(\{))|([^;{}]+);|(\})/g,
  )) {
    if (open) scopes.push(kind === 'oneof' ? scopes.at(-1) : scope);
    else if (close) scopes.pop();
    else {
      const owner = scopes.at(-1);
      const field = /^\s*(.*?)\s*\b(\w+)\s*=\s*(\d+)/.exec(statement);
      const gone = /^\s*reserved\s+([\d,\s]+)$/.exec(statement);
      if (owner && field) found.set(`${owner} ${field[3]}`, { what: field[1], name: field[2] });
      if (owner && gone) for (const n of gone[1].split(',')) found.set(`${owner} ${n.trim()}`, { what: 'reserved' });
    }
  }
  return found;
}
