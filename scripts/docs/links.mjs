// Checks the links of a built site. MkDocs checks neither anchors nor the links in HTML.
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Returns one line for each link to a missing file or anchor, and for each resource from another host.
 * @param {string} site The site's folder.
 * @returns {string[]}
 */
export function linkProblems(site) {
  const files = new Set(['.', ...readdirSync(site, { recursive: true, encoding: 'utf8' })]);
  const names = [...files].filter((file) => file.endsWith('.html'));
  const pages = new Map(names.map((file) => [file, readFileSync(join(site, file), 'utf8')]));
  const ids = new Map([...pages].map(([file, html]) => [file, new Set(html.match(/(?<= id=")[^"]+/g))]));
  const problems = new Set();
  for (const [page, html] of pages) {
    for (const [, tag, target] of html.matchAll(/<(\w+)[^<>]*?\s(?:href|src)="([^"]*)"/g)) {
      if (/^(\w+:|\/\/)/.test(target)) {
        if (tag !== 'a' && !target.startsWith('data:')) problems.add(`${page}: loads from another host: ${target}`);
        continue;
      }
      const [path, fragment] = decodeURI(target).split('#');
      const file = path ? join(path.startsWith('/') ? '.' : dirname(page), path) : page;
      if (!files.has(file) || (fragment && ids.get(file)?.has(fragment) === false))
        problems.add(`${page}: broken link: ${target}`);
    }
  }
  return [...problems];
}
