// Runs the README's first command, with a temporary data directory and a free port. The server must print login links,
// serve the web app and deliver a message. This uses no test dependency, so that `make long-debian12` notices a package
// that only the tests install.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { Client } from '../../web/client/node.js';
import { startServer } from '../lib/server.mjs';

const [command] = readFileSync('README.md', 'utf8').match(/(?<=^ {4})\S.*/m);
const [, build, binary] = command.match(/^(.*) && (\S+) serve --demo --data \S+ --port \d+$/) ?? assert.fail(command);
execSync(build, { stdio: ['ignore', 'ignore', 'inherit'] });

const server = await startServer({ binary, args: ['--demo'] });
await server.until('two login links', () => server.output.match(/#code=/g)?.length === 2);
assert.match(await (await fetch(server.url)).text(), /<script type="module"/);

const [ann, bob] = ['ann', 'bob'].map((user) => new Client({ url: server.url, user, token: () => server.token(user) }));
await Promise.all([ann.connect(), bob.connect()]);
const { chat } = await ann.send({ to: 'bob', body: 'Hello' });
await server.until('bob has the message', () => bob.chat(chat)?.last?.body === 'Hello');
await Promise.all([ann.close(), bob.close()]);
assert.equal((await server.stop()).code, 0);
console.log('first run: the server delivers a message');
