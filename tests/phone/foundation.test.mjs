// Tests what all screens are built from: the provider, the theme, the texts and the overlays.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Real } from '../client/lib/real.mjs';
import { startPhone } from './lib/phone.mjs';
import { checkTargets } from './lib/targets.mjs';

const server = await Real.up();
after(() => server.stop());

async function start(t, props) {
  const events = [];
  const onEvent = (event) => events.push(event);
  const phone = await startPhone(t, { server, user: 'ann', scene: 'foundation', props: { onEvent, ...props } });
  await phone.see({ role: 'heading', text: 'Bob' });
  return { phone, events };
}

test('a screen avoids the status bar, and follows the theme, the language and the network', async (t) => {
  const { phone, events } = await start(t);
  await checkTargets(phone);
  assert.ok(phone.find('Back').box.y >= 24);
  await phone.tap('Back');
  assert.deepEqual(events, ['back']);

  const colorOf = (query, name) => (phone.find(query).props[name] & 0xffffff).toString(16);
  await phone.setColorScheme('dark');
  await phone.until('the text is light', () => colorOf('Bob', 'color') === 'e6ece9');
  await phone.setProps({ theme: { accent: '#5b3fc4' } });
  await phone.until('the button has the accent', () => colorOf('Menu', 'backgroundColor') === '5b3fc4');

  await phone.setOnline(false);
  await phone.see({ role: 'status', text: /^No connection/ });
  await phone.setOnline(true);
  await phone.gone({ role: 'status' });

  await phone.setProps({ language: 'ar', texts: { goBack: 'Return' } });
  assert.ok((await phone.see('Return')).box.x > 300);
});

test('a menu closes before its action runs, which may ask a question or fail', async (t) => {
  const { phone, events } = await start(t);
  await phone.tap('Menu');
  await phone.see('Lunch');
  await checkTargets(phone);
  await phone.tap('👍');
  await phone.tap('Menu');
  await phone.tap('Remove');
  await phone.see('Delete it?');
  await checkTargets(phone);
  await phone.pressBack();
  await phone.tap('Menu');
  await phone.tap('Remove');
  await phone.tap('Delete');
  await phone.tap('Menu');
  assert.deepEqual(events, ['👍', false, true]);

  await phone.tap('Fail');
  await phone.see({ role: 'alert', text: 'It has failed.' });
  await phone.until('it is announced', () => phone.announcements.includes('It has failed.'));
  await phone.advance(6000);
  await phone.gone({ role: 'alert' });
});

test('a prompt stays above the keyboard, and open until its check passes', async (t) => {
  const { phone, events } = await start(t);
  await phone.tap('Prompt');
  assert.ok((await phone.see('Unlock')).state.disabled);
  await phone.showKeyboard();
  await phone.type('Key', 'wrong');
  await phone.tap('Unlock');
  await phone.see({ role: 'alert', text: 'That key is wrong.' });
  await checkTargets(phone);
  await phone.fill('Key', ' right ');
  await phone.submit('Key');
  await phone.until('it is answered', () => events.length > 0);
  assert.deepEqual([events, phone.modals.length], [['right'], 0]);
});

test('a modal screen keeps its header when headers are off', async (t) => {
  const { phone } = await start(t);
  await phone.setProps({ without: ['header'] });
  await phone.gone('Back');
  await phone.tap('Present');
  await phone.see('Nothing here');
  assert.ok(phone.find('Back').box.y >= 24);
  await phone.tap('Back');
  await phone.see('Present');
});

test('the check of touch targets notices each fault', async (t) => {
  const phone = await startPhone(t, { scene: 'foundation#BadTarget' });
  await assert.rejects(checkTargets(phone), /has no label.*has no role.*is smaller than 48 dp/s);
});
