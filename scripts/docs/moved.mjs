// A removed page of the manual stays as one line that links to its replacement, so that old links keep working.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const MOVED = /^This page has moved to .*\]\(.+\).*\n$/;

/** Returns the paths of the moved pages in a folder and its subfolders. @param {string} folder @returns {string[]} */
export function movedPages(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return movedPages(path);
    return path.endsWith('.md') && MOVED.test(readFileSync(path, 'utf8')) ? [path] : [];
  });
}
