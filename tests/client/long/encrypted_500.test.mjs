// Sends to an encrypted group of 500 at the default rate limits, and prints what each session's first message costs.
// With DEVICES=native, this version's clients use sdk/crypto.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startServer } from '../../lib/server.mjs';
import { needs, oldClient, PREVIOUS } from '../../sdk/lib/releases.mjs';
import { indexedClient } from '../lib/encryption/indexed_client.mjs';
import { OlmPeer } from '../lib/encryption/olm_peer.mjs';
import { deliver, Site } from '../lib/encryption/site.mjs';

const { release, commit } = PREVIOUS;
const MEMBERS = 500;
const DEVICES_EACH = 3;
const kilobytes = (frames) => Math.round(JSON.stringify(frames).length / 1000);

async function addMember(site, user) {
  const wires = await Promise.all(Array.from({ length: DEVICES_EACH }, () => site.wire(user)));
  const peer = await OlmPeer.register(wires[0]);
  for (const wire of wires.slice(1)) await peer.addDevice(wire);
  for (const wire of wires) wire.stop();
}

test(`the 500th member decrypts what this version and ${release} send`, needs(commit), async (t) => {
  const server = await startServer({ settings: { EDGE_ENCRYPT_CHATS: 'anyone', STORE_ENCRYPTED_MEMBERS: MEMBERS } });
  const site = new Site(t, server);
  const others = Array.from({ length: MEMBERS - 3 }, (_, i) => `member${i}`);
  for (const user of others) await addMember(site, user);
  const [ann, zoe] = await site.logins(['ann', 'zoe']); // the server lists members by ID
  const old = await indexedClient(oldClient(commit), server, 'bob');
  t.after(() => old.close());
  await old.encryption.loaded();
  const { chat } = await ann.createGroup('All', [...others, 'bob', 'zoe'], { encrypted: true });

  async function measure(name, sender) {
    site.requests.length = site.responses.length = 0;
    const began = performance.now();
    await deliver(sender, chat, name, zoe);
    t.diagnostic(`${name}: ${Math.round(performance.now() - began)} ms`);
    if (sender === old) return;
    t.diagnostic(`${kilobytes(site.requests)} kB up, ${kilobytes(site.responses)} kB down`);
    t.diagnostic(
      `${site.responses.filter((frame) => frame.name === 'rate_limited').length} requests were rate limited`,
    );
    const keys = site.toDeviceMessages().filter(({ user }) => others.includes(user));
    assert.equal(new Set(keys.map(({ device }) => device)).size, others.length * DEVICES_EACH);
  }
  await measure('first session', ann);
  await measure(`first session of ${release}`, old);
  await ann.removeMembers(chat, [others.pop()]);
  await measure('later session', ann);
  await measure(`later session of ${release}`, old);
});
