// One push service's connection hangs, while another service in the same pool keeps responding.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Gateway, Node, apns, apnsSandbox } from './lib.mjs';

test('a hung connection is replaced, although another service responds', async (t) => {
  let hung;
  const hanging = await Gateway.open(({ session }) => (session === hung ? undefined : { status: 200 }));
  const healthy = await Gateway.open(() => ({ status: 200 }));
  const node = new Node({ ...apns(hanging), ...apnsSandbox, apns_sandbox_url: healthy.url });
  const notify = (more) => node.notify({ platform: 'apns', token: 'ab12', ...more });
  assert.equal((await notify()).verdict, 'sent');
  [{ session: hung }] = hanging.requests;
  const timer = setInterval(() => {
    notify();
    notify({ sandbox: true });
  }, 500);
  t.after(async () => {
    clearInterval(timer);
    node.process.kill('SIGKILL'); // it would otherwise wait for the hung calls
    await node.ended;
    hanging.close();
    healthy.close();
  });
  await node.logged(/http_connections_renewed/);
  assert.ok(healthy.requests.length > 10);
  assert.equal((await notify()).verdict, 'sent');
  assert.notEqual(hanging.requests.at(-1).session, hung);
});
