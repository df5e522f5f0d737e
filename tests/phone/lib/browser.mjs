// Opens the bench's web bundle in Chromium, for screenshots and for what needs real fonts.
//
//   const browser = await startBrowser(t);
//   const server = await Real.up(() => ({ EDGE_ORIGINS: browser.origin }));
//   const page = await browser.open({ server, user: 'ann', scene: 'chat', locale: 'ar', width: 320 });
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';
import { LONG_MS } from '../../lib/cluster.mjs';
import { bundle, ROOT } from './bundle.mjs';
import { loginOf, withDefaults } from './options.mjs';

execFileSync('scripts/npm-install.sh', ['tests/web'], { cwd: ROOT });
const { launchChromium } = await import('../../web/chromium.mjs');
const folder = bundle('web');

const TYPES = { '.css': 'text/css', '.html': 'text/html', '.js': 'text/javascript', '.wasm': 'application/wasm' };

async function serve(request, response) {
  const { pathname } = new URL(request.url, 'http://localhost');
  const file = join(folder, pathname === '/' ? 'index.html' : pathname);
  const body = await readFile(file).catch(() => undefined);
  if (body) response.writeHead(200, { 'Content-Type': TYPES[extname(file)] ?? 'application/octet-stream' });
  else response.writeHead(pathname === '/favicon.ico' ? 204 : 404);
  response.end(body);
}

/** Starts Chromium until the test `t` ends. The test then fails if any page has entries in its `problems`. */
export async function startBrowser(t) {
  const site = createServer(serve).listen(0, '127.0.0.1');
  await once(site, 'listening');
  const origin = `http://127.0.0.1:${site.address().port}`;
  const chromium = await launchChromium();
  const pages = [];
  t.after(async () => {
    const problems = pages.flatMap((page) => page.problems);
    await chromium.close();
    site.close();
    assert.deepEqual(problems, []);
  });

  /** Takes the options of startPhone(), and returns a Playwright page with storage of its own. */
  async function open(given) {
    const options = withDefaults(given);
    const { width, height, colorScheme, locale, isRtl, fontScale, app, scene, props } = options;
    const device = { viewport: { width, height }, deviceScaleFactor: 2, isMobile: true, hasTouch: true };
    const page = await chromium.newPage({ ...device, colorScheme, locale });
    pages.push(page);
    page.setDefaultTimeout(Number(process.env.WAIT_MS ?? LONG_MS));
    page.problems = [];
    page.on('pageerror', (error) => page.problems.push(error.stack));
    page.on('console', (line) => line.type() === 'error' && page.problems.push(line.text()));
    await page.goto(origin);
    const start = { app, scene, props, login: loginOf(options), page: { locale, isRtl, fontScale } };
    await page.evaluate((start) => bench.start(start), start);
    return page;
  }

  return { origin, open };
}
