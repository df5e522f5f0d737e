// The hooks for threads in Chromium, in tabs that share one engine.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

async function shows(page, expected) {
  let texts;
  const matches = async () => {
    texts = await page.$$eval('p', (all) => Object.fromEntries(all.map(({ id, textContent }) => [id, textContent])));
    return Object.entries(expected).every(([id, text]) => texts[id] === text);
  };
  await until(`the tab shows ${JSON.stringify(expected)}`, matches, undefined, () => JSON.stringify(texts));
}

test('tabs share the followed threads, and one without the option keeps every reply', async (t) => {
  const options = { bundle: true, write: false, jsx: 'automatic', nodePaths: ['tests/client/node_modules'] };
  const { outputFiles } = await build({ entryPoints: ['tests/client/lib/threads.jsx'], ...options });
  const real = await Real.up();
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium' });
  const bob = await real.enter('bob');
  t.after(() => Promise.all([browser.close(), bob.close()]).then(() => real.stop()));
  const { chat } = await bob.createGroup('Team', ['ann']);
  const { seq: thread } = await bob.send({ chat, body: 'root' });
  await bob.replyInThread({ chat, thread, body: 'one', mentions: ['ann'] });

  const context = await browser.newContext();
  const url = `http://127.0.0.1:${real.port}/empty`;
  await context.route(url, (route) => route.fulfill({ contentType: 'text/html', body: '<body>' }));
  const problems = [];
  async function openTab(hasThreads) {
    const page = await context.newPage();
    page.on('pageerror', (error) => problems.push(String(error)));
    await page.goto(url);
    await page.addScriptTag({ content: outputFiles[0].text });
    const login = { url: real.wsUrl, user: 'ann', token: real.token('ann') };
    await page.evaluate((given) => start(given), { ...login, hasThreads, chat, thread });
    return page;
  }
  const [leader, follower, plain] = [await openTab(true), await openTab(true), await openTab(false)];
  for (const page of [leader, follower])
    await shows(page, { timeline: 'root', panel: 'root 1 1: one', badge: 'true 1 1', list: 'root 1', active: '1 1' });
  await shows(plain, { timeline: 'root,one', badge: 'false 0 0' });

  await bob.edit(chat, thread, 'new');
  await follower.evaluate((place) => client.replyInThread({ ...place, body: 'two' }), { chat, thread });
  await shows(leader, { timeline: 'new', panel: 'new 2 0: one,two', badge: 'true 0 0', list: 'new 0' });
  await shows(plain, { timeline: 'new,one,two', active: '3 0' });

  await plain.close();
  await leader.close();
  const { seq } = await bob.replyInThread({ chat, thread, body: 'three' });
  await shows(follower, { timeline: 'new', panel: 'new 3 1: one,two,three', badge: 'true 1 0', active: '4 1' });
  await bob.remove(chat, seq);
  await shows(follower, { active: '3 0' });
  assert.deepEqual(problems, []);
});
