// Writes a key file of the current encryption library, with the responses that it needs. See README.md.
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Bot, Site } from '../../sdk/crypto/lib/site.mjs';

test('create a key file', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = [await Bot.start(t, site, 'ann'), await Bot.start(t, site, 'bob', { recovery: 'generated' })];
  const [first, second] = [await ann.createGroup('bob'), await ann.createGroup('bob')];
  await ann.send(first, { body: 'key in the file' });
  await bob.read(first);
  const who = { user: 'ann', chats: [first] };
  await bob.host.call('verify', { ...who, ...(await bob.host.call('identity', who)) });
  const missed = await bob.createGroup('ann', 'absent');
  await bob.send(missed, { body: 'a reply in the Olm session' });
  await ann.read(missed);
  const [device, { key }] = [await bob.deviceId(), await bob.host.call('recovery_key')];
  await bob.host.close();
  await ann.send(second, { body: 'key in the mailbox' });
  const saved = {
    file: readFileSync(bob.file.path, 'base64'),
    recovery_key: key,
    missed,
    own: await bob.request('keys.query', {}),
    members: await bob.request('keys.query', { chat: first }),
    mailbox: await bob.request('keys.sync', { device }),
    entries: [...(await bob.sealed(first)), ...(await bob.sealed(second))],
  };
  writeFileSync(`tests/data/sdk/key_files/${process.argv[2]}.json.gz`, gzipSync(JSON.stringify(saved)));
});
