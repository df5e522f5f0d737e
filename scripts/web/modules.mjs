// The sources of the modules that web/app imports from lib/. page-libraries.mjs bundles each with its packages, and
// package-ui.mjs leaves that to the application's bundler. It runs during `npm install`, so it imports no package.
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const APP = fileURLToPath(new URL('../../web/app', import.meta.url));

/**
 * Returns the paths of the app's modules, relative to APP.
 * @returns {string[]}
 */
export const appModules = (folder = '') =>
  readdirSync(join(APP, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : appModules(path);
    return path.endsWith('.js') ? [path] : [];
  });

/** Returns the icons that a module uses: the string literals in `icon(…)` calls and in `icon: …` properties. */
export function iconNames(/** @type {string} */ source) {
  const expressions = source.replace(/^ *\/\*\*.*?\*\//gms, '').match(/\bicon\([^()]*\)|\bicon: [^,}\n]*/g) ?? [];
  return expressions.flatMap((text) => [...text.matchAll(/(?<!== )'([a-z0-9-]+)'/g)]).map((match) => match[1]);
}

/** Exports the SVG of each icon in use. */
function icons() {
  const names = [...new Set(appModules().flatMap((file) => iconNames(readFileSync(join(APP, file), 'utf8'))))].sort();
  const exported = names.map((name) => name.replace(/(?:^|-)(.)/g, (_, first) => first.toUpperCase()));
  const entries = names.map((name, i) => `'${name}': ${exported[i]}`);
  return `import { ${exported.join(', ')} } from 'lucide-static';\nexport default { ${entries.join(', ')} };`;
}

/**
 * Returns a stylesheet without its comments, and with its imports inlined.
 * @param {string} file
 * @returns {string}
 */
const readCss = (file) =>
  readFileSync(file, 'utf8')
    .replace(/\/\*.*?\*\//gs, '')
    .replace(/@import "(.*?)";/g, (_, path) => readCss(join(dirname(file), path)));

/**
 * Exports the elements' CSS. elements/styles.js replaces its unit rem with a variable, which a query cannot contain.
 * @param {(css: string) => string} minify
 */
function styles(minify) {
  const css = minify(readCss(join(APP, 'elements/elements.css'))).replace(/@(?:container|media)[^{]*/g, (query) =>
    query.replace(/(\d)rem/g, '$1em'),
  );
  return `export default ${JSON.stringify(css)};`;
}

/** Exports highlight.js with its common languages and a few more. */
function highlighter() {
  const added = ['dart', 'dockerfile', 'powershell'].map(
    (name) => `import ${name} from 'highlight.js/lib/languages/${name}';\nhljs.registerLanguage('${name}', ${name});\n`,
  );
  return `import hljs from 'highlight.js/lib/common';\n${added.join('')}export default hljs;`;
}

/** Returns the source of lib/NAME.js by NAME. The packages' versions are pinned in web/app/package.json. */
export const libraries = (minifyCss = (/** @type {string} */ css) => css) => ({
  emoji: "export { default } from 'emoji-picker-element-data/en/iamcal/data.json';",
  highlight: highlighter(),
  icons: icons(),
  markdown: "export { default } from 'markdown-it';",
  math: "export { default } from 'temml';",
  styles: styles(minifyCss),
});
