// Times and days in the reference app, when the phone's settings change while it runs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startApp, tapSettled } from './lib/app.mjs';
import { message, setUp } from './lib/conversations.mjs';

const world = setUp();

test('times and days follow the time zone and the 24-hour switch at each return to the foreground', async (t) => {
  const { server } = world;
  const key = server.command('key', 'make', 'importer', '--rights', 'send,import,as');
  for (const [body, time] of Object.entries({ First: '2024-03-04T14:05Z', Second: '2024-03-04T15:05Z' }))
    await server.call(key, 'send', { as: 'bob', to: 'ann', client_msg_id: body, body, ts_ms: Date.parse(time) });
  const phone = await startApp(t, server, 'ann', { timeZone: 'Europe/London', allowsNotifications: false });
  await tapSettled(phone, { testID: 'chat-bob' });
  await phone.see(message('First'));

  const shown = () =>
    phone.text
      .match(/March \d|\d+:05(\s[AP]M)?/g)
      .join('|')
      .replace(/\s/g, ' ');
  const shows = (wanted) => phone.until(`the chat shows ${wanted}`, () => wanted.test(shown()));
  async function returnWith(settings) {
    await phone.setAppState('background');
    phone.setClock(settings);
    await phone.setAppState('active');
  }
  await shows(/^March 4\|2:05 PM\|3:05 PM$/);
  await returnWith({ uses24HourClock: true });
  await shows(/^March 4\|14:05\|15:05$/);
  await returnWith({ timeZone: 'Asia/Tokyo' });
  await shows(/^March 4\|23:05\|March 5\|0?0:05$/);
  await phone.see({ label: /First, 23:05/ });

  await phone.settle();
  const renders = phone.countRenders();
  await returnWith({});
  await phone.settle();
  assert.deepEqual([renders.ParleyUi, renders.MessageFooter], [1, undefined]);
  await phone.pressBack();
  await phone.see('3/5/2024');

  const british = await phone.restart({ locale: 'en-GB', uses24HourClock: false });
  await tapSettled(british, { testID: 'chat-bob' });
  await british.see(/^11:05\spm$/i);
  await british.see(/^12:05\sam$/i);
});
