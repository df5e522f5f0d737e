// Reads the changelog's table of changed defaults, which mesh/conf/changed_defaults.c follows.
import { readFileSync } from 'node:fs';

/** Returns the settings and webhook keys that the table names. */
export function settingsInTable() {
  const [table] = readFileSync('CHANGELOG.md', 'utf8').match(/(?<=^### Changed defaults\n)[^]*?(?=^#)/m);
  const names = /(?<=`)(?:(?:cluster|edge|router|store|media|push|cold|backup|log)\.\w+|before_\w+)/g;
  return [...new Set(table.match(names))];
}
