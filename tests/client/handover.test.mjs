// Leader handover between tabs, tested without a browser. No tab may miss a message during the handover.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';

// Fake locks that behave like the fallback in storage/locks.js: stealing a lock neither waits for the previous holder
// nor notifies it.
const held = new Map(); // lock name -> promise of its last holder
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
const { SharedEngine } = await import('../../web/client/tabs.js');

test('a new leader tab receives the messages that the previous leader still emits', async () => {
  const engines = []; // the most recently started engine owns the storage
  const open = (name) => {
    const tab = { heard: [] };
    const start = async (emit, broken) => {
      const engine = {
        tab: name,
        emit,
        context: { tenant: {} },
        connection: {},
        snapshot: () => ({ connection: {} }),
        screen() {},
        expectRival() {},
        tick() {},
        finish: async () => {},
        close: async () => {},
      };
      engine.check = async () => void (engine !== engines.at(-1) && broken(false));
      engines.push(engine);
      return engine;
    };
    const take = (event, detail) => void tab.heard.push(`${event} ${detail}`);
    tab.shared = new SharedEngine({ start, take, begin() {} }, 'tabs', name);
    return tab;
  };
  const one = open('one');
  await one.shared.start();
  const two = open('two');
  await two.shared.start();
  engines[0].emit('message', 'by one');
  await until('the second tab has the message', () => two.heard.length === 1);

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
      'the tab has all messages',
      () => tab.heard.at(-1) === 'message 49',
      undefined,
      () => tab.heard.join(),
    );
    assert.deepEqual(
      tab.heard.filter((text) => text !== 'message by one'),
      told,
    );
  }
  await until('one tab takes over', () => engines.length === 3);
  for (const tab of [one, two, three]) await tab.shared.stop(false);
});
