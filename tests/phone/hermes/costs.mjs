// Prints the CPU time of Hermes's JavaScript thread for sending a file and for a streamed word, in an open chat.
//
// usage: PARLEY=build/plain/parley node tests/phone/hermes/costs.mjs
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { button, message, setUp } from '../lib/conversations.mjs';

const SECTION =
  '\n\n## Step\n\nHere is **one way** to do it, with `code` and some more words that explain the idea in a plain ' +
  'sentence.\n\n- first point of the list\n- second point of the list\n\nAnd a closing remark follows. ';
const WORDS = 21;
const world = setUp();

async function open(t, user, client) {
  const { chat } = await world.bob.send({ to: user, body: 'Hello' });
  const phone = await world.phoneOf(t, user, { engine: 'hermes', client, props: { chat } });
  await phone.run((bench) => bench.setProps({ services: bench.require('@parley/client/react-native/expo').services }));
  await phone.see(message('Hello'));
  await phone.settle();
  return { phone, chat };
}

for (const [name, client] of Object.entries({ database: {}, store: { files: true } })) {
  test(`10 MB through the ${name}`, async (t) => {
    const { phone } = await open(t, name, client);
    phone.willPick([{ name: 'large.pdf', bytes: randomBytes(10_000_000) }]);
    await phone.tap(button('Attach files'));
    await phone.settle();
    const before = phone.engine.cpuMs();
    await phone.tap(button('Files'));
    await phone.see(button('Remove large.pdf'));
    await phone.tap(button('Send'));
    await phone.see(button(/^large\.pdf/));
    await phone.settle();
    t.diagnostic(`${Math.round(phone.engine.cpuMs() - before)} ms from the picker to the stored message`);
  });
}

test('a streamed word', async (t) => {
  const { phone, chat } = await open(t, 'reader', {});
  async function* pieces() {
    let sections = 0;
    for (const more of [1, 19]) {
      sections += more;
      const costs = [];
      for (let i = 0; i <= WORDS; i++) {
        const before = phone.engine.cpuMs();
        const word = `w${sections}x${i}`;
        yield `${i === 0 ? SECTION.repeat(more) : ''}${word} `;
        await phone.see({ role: 'article', label: new RegExp(word), hidden: true });
        await phone.settle();
        if (i > 0) costs.push(phone.engine.cpuMs() - before);
      }
      const median = costs.sort((a, b) => a - b)[WORDS >> 1];
      t.diagnostic(`a median of ${median.toFixed(1)} ms at ${sections * SECTION.length} characters`);
    }
  }
  await world.bob.stream({ chat, contentType: 'text/markdown' }, pieces());
});
