// Compares the effective settings of a config with the built-in defaults.
import { execFileSync } from 'node:child_process';
import { parley } from './cluster.mjs';

// Settings that say where an installation runs and keeps its data, and the one policy that only `parley serve` sets.
const PLACEMENT = [
  ...['cluster.hash_key', 'cluster.edge_pool', 'cluster.home_regions', 'edge.host', 'edge.port', 'edge.web_dir'],
  ...['edge.token_key_file', 'edge.api_key_file', 'edge.encrypt_chats', 'store.path', 'media.dir', 'cold.dir'],
];

/** Runs `parley config ARGS`, and returns the printed settings by name. A path is reduced to its last part. */
export function printedSettings(binary, ...args) {
  const text = execFileSync(binary, ['config', ...args], { encoding: 'utf8', stdio: 'pipe' });
  const settings = {};
  let section;
  for (const [, heading, key, value] of text.matchAll(/^(\w+)$|^ {4}(\w+) = "?(.*?)"?$/gm)) {
    section = heading ?? section;
    if (key) settings[`${section}.${key}`] = key.endsWith('_file') ? value.split('/').at(-1) : value;
  }
  return settings;
}

/** Returns the names of the settings in which `binary` reads `file` differently from this release's defaults. */
export function changedSettings(file, binary = parley) {
  const [defaults, effective] = [printedSettings(parley, 'defaults'), printedSettings(binary, 'show', file)];
  return Object.keys(defaults).filter(
    (name) => name in effective && effective[name] !== defaults[name] && !PLACEMENT.includes(name),
  );
}
