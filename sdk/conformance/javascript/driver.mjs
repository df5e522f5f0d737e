// The conformance driver of @parley/client.
// usage: node driver.mjs [live URL USER TOKEN STORAGE_FILE | (finish_logout | end_push) URL USER STORAGE_FILE]
import { createInterface } from 'node:readline';
import { Client } from '../../../web/client/offline/node.js';
import { threads } from '../../../web/client/threads/index.js';
import { App } from './app.mjs';
import { Simulation } from './simulation.mjs';

/** @param {object[]} effects */
const print = (effects) => process.stdout.write(`${JSON.stringify(effects)}\n`);

async function* commands() {
  for await (const line of createInterface({ input: process.stdin })) yield JSON.parse(line);
}

const [mode, url, user, token, file] = process.argv.slice(2);
if (mode === 'live') {
  const fetchToken = ({ rejected = false } = {}) => (rejected && process.env.PARLEY_FRESH_TOKEN) || token;
  const client = new Client({ url, user, token: fetchToken, file, ...(process.env.PARLEY_THREADS && { threads }) });
  const app = new App(client, (effect) => print([effect]));
  await app.started;
  for await (const command of commands()) app[command.do](command);
  await client.close();
} else if (mode === 'finish_logout' || mode === 'end_push') {
  const client = new Client({ url, user, token: () => '', file: process.argv.at(-1) });
  console.log(await (mode === 'end_push' ? client.endPush() : client.finishLogout()));
} else {
  const simulation = new Simulation();
  for await (const command of commands()) print(await simulation.execute(command));
}
