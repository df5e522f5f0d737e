// Tests the language tabs of the documentation site, on HTML like that of MkDocs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { LONG_MS } from '../lib/cluster.mjs';
import { base, browser } from './lib.mjs';

const samples = (...labels) =>
  labels.map((label) => `<p><strong>${label}</strong></p><div class="highlight"><pre>${label}</pre></div>`).join('');
const HTML = `<!doctype html><article>
  ${samples('JavaScript', 'Swift', 'Python')}<p>No Python here:</p>${samples('JavaScript', 'Swift')}
  <p><strong>Note.</strong> This is no label:</p><div class="highlight"><pre>other</pre></div>
  </article><script>${readFileSync(new URL('../../scripts/docs/tabs.js', import.meta.url), 'utf8')}</script>`;

test('the tabs follow the keyboard and the mouse, switch together, and remember the language', async () => {
  const page = await browser.newPage();
  page.setDefaultTimeout(LONG_MS);
  await page.route('**/guide.html', (route) => route.fulfill({ contentType: 'text/html', body: HTML }));
  await page.goto(`${base}/guide.html`);
  const shown = async () => (await page.locator('pre:visible').allTextContents()).join(' ');
  assert.equal(await shown(), 'JavaScript JavaScript other');

  for (const [key, expected] of [
    ['Tab', 'JavaScript JavaScript other'],
    ['ArrowLeft', 'Python JavaScript other'],
    ['ArrowRight', 'JavaScript JavaScript other'],
    ['ArrowRight', 'Swift Swift other'],
    ['End', 'Python Swift other'],
    ['Home', 'JavaScript JavaScript other'],
  ]) {
    await page.keyboard.press(key);
    assert.equal(await shown(), expected, key);
    assert.equal(await page.locator(':focus[aria-selected=true]').textContent(), expected.split(' ')[0], key);
  }

  await page.getByRole('tab', { name: 'Swift' }).last().click();
  await page.reload();
  assert.equal(await shown(), 'Swift Swift other');
});
