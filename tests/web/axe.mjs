// Runs the axe accessibility checks on a page. The page's browser context must have the `bypassCSP` option.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

export async function findings(page) {
  await page.evaluate(`${axe};0`); // evaluated directly, because the app's CSP blocks foreign scripts
  return page.evaluate(async () =>
    (await window.axe.run()).violations.map(
      ({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.slice(0, 150)).join(' | ')}`,
    ),
  );
}
