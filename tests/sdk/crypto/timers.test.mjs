// Work that cannot be done must not keep waking an idle phone.
import { test } from 'node:test';
import { until } from '../../lib/cluster.mjs';
import { Bot, Site } from './lib/site.mjs';

/** The first retry is after 4 s. */
const sleepsLonger = ({ host }) => until('the timer follows the backoff', () => host.wakeMs > 5000);

for (const [reason, refusal] of Object.entries({
  'has never logged in': undefined,
  'is in a chat that the server refuses': { type: 'error', name: 'invalid', code: 103 },
})) {
  test(`the timer backs off while a key waits for a member who ${reason}`, async (t) => {
    const ann = await Bot.start(t, await Site.up(t), 'ann');
    const { chat } = await ann.send(await ann.createGroup('bob'), { body: 'missed' });
    const { request } = ann;
    ann.request = async (type, fields) => (fields.chat && refusal) || request(type, fields);
    for (let i = 0; i < 5; i++) await ann.host.call('flush', { chat }); // each attempt doubles the delay
    ann.host.wakeMs = 0;
    await sleepsLonger(ann);
  });
}

test('the timer backs off while a repair finds a full mailbox', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = [await Bot.start(t, site, 'ann'), await Bot.start(t, site, 'bob')];
  const [chat, to] = [await ann.createGroup('bob'), { user: 'bob', device: await bob.deviceId() }];
  await ann.host.close();
  ann.file.put([['broken', [{ chat, to, key: 'key' }]]]);
  const { request } = ann;
  ann.request = async (type, fields) => (type === 'keys.send' ? { full: [to] } : request(type, fields));
  await sleepsLonger(await ann.start());
});
