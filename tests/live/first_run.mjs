// Checks the result of the README's first command: the server prints login links, serves the web app and delivers a
// message. It uses no test dependency, so that `make long-debian12` notices a package that only the tests install.
import assert from 'node:assert/strict';
import { Client } from '../../web/client/node.js';
import { startServer } from '../lib/server.mjs';

const server = await startServer({ binary: 'build/release/parley' });
await server.until('two login links', () => server.output.match(/#code=/g)?.length === 2);
assert.match(await (await fetch(server.url)).text(), /<script type="module"/);

const [ann, bob] = ['ann', 'bob'].map((user) => new Client({ url: server.url, user, token: () => server.token(user) }));
await Promise.all([ann.connect(), bob.connect()]);
const { chat } = await ann.send({ to: 'bob', body: 'Hello' });
await server.until('bob has the message', () => bob.chat(chat)?.last?.body === 'Hello');
await Promise.all([ann.close(), bob.close()]);
assert.equal((await server.stop()).code, 0);
console.log('first run: the server delivers a message');
