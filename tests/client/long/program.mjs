// Uses the client and the server library once each, in any runtime. Prints what it observed as JSON.
// usage: program.mjs URL DATA_DIRECTORY API_KEY USER
import { readFileSync } from 'node:fs';
import process from 'node:process';
import { Client } from '@parley/client';
import { Backend, signToken } from '@parley/client/server';

const [url, data, key, user] = process.argv.slice(2);
let sockets = 0;
globalThis.WebSocket = class extends WebSocket {
  constructor(...args) {
    super(...args);
    this.addEventListener('message', () => sockets++, { once: true });
  }
};

const token = () => signToken(readFileSync(`${data}/token.key`, 'utf8'), user);
const client = new Client({ url, user, token, file: `${data}/${user}.log` });
await client.connect();
await client.live();
const received = client.once('message');
const { chat } = await new Backend({ url, key }).call('send', { to: user, body: 'héllo' });
const { body } = await received;
const attachment = await client.upload({ chat }, new Uint8Array([104, 105]), { contentType: 'text/plain' });
const { seq } = await client.send({ chat, attachments: [attachment] });
const file = await (await fetch(await client.fileUrl(chat, seq, attachment.ref))).text();
await client.close();

await client.connect();
const { from } = await client.history(chat);
await client.close();
console.log(JSON.stringify({ body, file, from, usedWebSocket: sockets > 0 }));
