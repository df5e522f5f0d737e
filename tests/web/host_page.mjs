// A page with two connected users, into which tests insert elements. embedding.test.mjs covers the security policy.
import assert from 'node:assert/strict';
import { afterEach } from 'node:test';

process.env.PARLEY_CLUSTER_TENANTS = 'default other';
export const lib = await import('./lib.mjs'); // starts the server, which needs the setting above
const { token } = lib;

export let page;
export const problems = [];

/** Runs in the page. `own` and `peer` are the clients of Abe and Bea, and `add()` inserts an element. */
async function setUp(tokens) {
  const ui = await import('/ui/index.js');
  const connect = async (user) => {
    const client = new ui.Client({ url: location.origin, user, token: () => tokens[user], file: null });
    await client.connect();
    await client.live();
    return client;
  };
  const [own, peer] = await Promise.all([connect('abe'), connect('bea')]);
  const add = (id, properties, tag = 'parley-chat') =>
    document.body.appendChild(Object.assign(document.createElement(tag), { id, ...properties }));
  const group = async (name, message) => {
    const { chat } = await peer.createGroup(name, ['abe']);
    await peer.send({ chat, body: `in ${name}`, ...message });
    return chat;
  };
  const longGroup = async (name) => {
    const chat = await group(name);
    for (let i = 1; i <= 4; i++) await own.send({ chat, body: `part ${i}${'\nline'.repeat(15)}` });
    return chat;
  };
  Object.assign(window, { longGroup, ui, tokens, own, peer, add, group });
}

/** Runs a function in the host page, which all tests share. */
export async function run(what) {
  if (!page) {
    page = await lib.browser.newPage({ viewport: { width: 700, height: 1100 }, bypassCSP: true });
    page.on('pageerror', ({ message }) => problems.push(message));
    await page.goto(`${lib.base}/lit/LICENSE.txt`); // any page of this origin without the app
    await page.setContent('<!doctype html><title>Shop</title>');
    await page.evaluate(setUp, { abe: token('abe', 'Abe'), bea: token('bea', 'Bea') });
  }
  return page.evaluate(what);
}
export const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
export const count = (selector) => page.locator(selector).count();

afterEach(async () => {
  await run(() => document.body.replaceChildren());
  assert.deepEqual(problems.splice(0), []);
});
