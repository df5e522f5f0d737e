// Sends TEXT to the user TO with the JavaScript SDK, then prints new messages until you press Ctrl-C.
// usage: node examples/chat.mjs URL USER TOKEN TO TEXT
import { Client } from '@parley/client';

const [url, user, token, to, body] = process.argv.slice(2);
const client = new Client({ url, user, token: () => token });
client.on('message', ({ sender, body, kind }) => console.log(`${sender}: ${body ?? kind}`));
client.on('connection', ({ error }) => error && console.error(error.message));
await client.connect();
await client.live(); // wait until the client is in sync with the server
await client.send({ to, body });
