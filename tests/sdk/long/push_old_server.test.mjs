// The logout of each phone SDK with a server of release 1.1.0, whose push registrations have no secret.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { until } from '../../lib/cluster.mjs';
import { startServer } from '../../lib/server.mjs';
import { version } from '../../lib/versions.mjs';
import { apns, environment, Gateway } from '../../push/lib.mjs';
import { DRIVERS } from '../lib/drivers.mjs';
import { Phone } from '../lib/push_phone.mjs';
import { RELEASES } from '../lib/releases.mjs';

const { binary, skip } = version(RELEASES['1.1.0']);
const gateway = await Gateway.open(() => ({}));
const push = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
const old = binary && (await startServer({ settings: { ...Object.fromEntries(push), EDGE_RATE: 10000 }, binary }));
after(async () => {
  await old?.stop();
  gateway.close();
});

for (const [sdk, build] of Object.entries(DRIVERS)) {
  test(`${sdk}: with a server of 1.1.0, a logout without a token is never done`, { skip }, async (t) => {
    const phone = await Phone.start(t, await build(), old);
    await phone.register();
    assert.equal(await phone.logOutOffline(), 'pending');
    phone.setNetwork('up');
    assert.deepEqual([await phone.finishLogout(), await phone.finishLogout()], ['deletePushToken', 'deletePushToken']);
    assert.deepEqual(await phone.devices(), [phone.device]);
    await phone.launch();
    await until("the user's next login removes the registration", async () => (await phone.devices()).length === 0);
    await phone.register();
    assert.deepEqual([await phone.app.call('logout', {}), await phone.devices()], [{ result: 'done' }, []]);
  });
}
