// Ann sends an encrypted text and file while Bob has no device. Bob reads both on a new device with his recovery key.
// usage: node examples/encrypted.mjs URL ANN_TOKEN BOB_TOKEN (for users who have not used encryption yet)
import { Client } from '@parley/client';
import { encryption } from '@parley/client/encryption';

const [url, annToken, bobToken] = process.argv.slice(2);

async function logIn(user, token, recoveryKey) {
  const client = new Client({ url, user, token: () => token, encryption: encryption({ recoveryKey }) });
  await client.connect();
  await client.live();
  if ((await client.encryption.loaded()) === 'locked') throw new Error(`${user} already has keys; use a new server`);
  return client;
}

// Bob's first device generates his recovery key. He saves the key and removes the device.
const phone = await logIn('bob', bobToken);
const recoveryKey = await phone.encryption.recoveryKey();
const [device] = await phone.encryption.devices();
await phone.encryption.removeDevice(device.id);
await phone.erase();

const ann = await logIn('ann', annToken);
const { chat } = await ann.createDirect('bob', { encrypted: true });
const file = await ann.upload({ chat }, new Blob(['Second floor, room 12']), { name: 'directions.txt' });
await ann.send({ chat, body: 'The door code is 4711.', attachments: [file] });
await ann.close();

const laptop = await logIn('bob', bobToken, recoveryKey);
const { sender, body, seq, attachments } = (await laptop.history(chat)).messages.at(-1);
console.log(`${sender}: ${body}`);
for (const { name, ref } of attachments) console.log(`${name}: ${await (await laptop.file(chat, seq, ref)).text()}`);
await laptop.close();
