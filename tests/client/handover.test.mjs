// Which tab has the engine, without a browser: while it moves, each tab hears everything.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';

// As storage/locks.js where the browser has none: who steals does not wait, and nobody hears of it.
const held = new Map(); // name -> the end of the last one
let isStolen = false;
const locks = {
  request(name, _, hold) {
    if (isStolen) return hold();
    const result = (held.get(name) ?? Promise.resolve()).then(hold);
    held.set(
      name,
      result.catch(() => {}),
    );
    return result;
  },
};
Object.defineProperty(globalThis, 'navigator', { value: { locks }, configurable: true });
globalThis.document = { hidden: true };
const { Shared } = await import('../../web/client/tabs.js');

test('a tab that gets the engine hears what the one before it still told', async () => {
  const engines = []; // the last one that began has the rows
  const open = (name) => {
    const tab = { heard: [] };
    const start = async (emit, broken) => {
      const engine = {
        tab: name,
        emit,
        snapshot: () => ({}),
        screen() {},
        tick() {},
        finish: async () => {},
        close: async () => {},
      };
      engine.check = async () => void (engine !== engines.at(-1) && broken(new Error('replaced')));
      engines.push(engine);
      return engine;
    };
    const take = (event, detail) => void tab.heard.push(`${event} ${detail}`);
    tab.shared = new Shared({ start, take, begin() {} }, 'tabs', name);
    return tab;
  };
  const one = open('one');
  await one.shared.start();
  const two = open('two');
  await two.shared.start();
  engines[0].emit('message', 'by one');
  await until('both have it', () => two.heard.length === 1);

  const three = open('three');
  isStolen = true;
  await three.shared.start();
  isStolen = false;
  assert.deepEqual(
    engines.map(({ tab }) => tab),
    ['one', 'three'],
  );
  const told = Array.from({ length: 50 }, (_, i) => `message ${i}`);
  for (const [i] of told.entries()) {
    engines[1].emit('message', i);
    if (i % 10 === 0) await new Promise((done) => setTimeout(done));
  }
  for (const tab of [one, two, three]) {
    await until(
      'the tab has all',
      () => tab.heard.at(-1) === 'message 49',
      5000,
      () => tab.heard.join(),
    );
    assert.deepEqual(
      tab.heard.filter((text) => text !== 'message by one'),
      told,
    );
  }
  await until('one of them goes on', () => engines.length === 3);
  for (const tab of [one, two, three]) await tab.shared.stop(false);
});
