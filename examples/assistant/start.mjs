// Starts parley and the backend, and restarts the backend when it is killed, as a service manager would.
// usage: node start.mjs [PORT [CHAT_PORT]]
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { startParley } from '../lib/parley.mjs';

const settings = startParley({
  config: new URL('cluster.conf', import.meta.url),
  rights: 'read,send,manage,users,as',
  ports: process.argv.slice(2),
});
const env = { ...process.env, ASSISTANT_SETTINGS: JSON.stringify(settings) };
for (;;) {
  const [code, signal] = await once(fork(fileURLToPath(new URL('backend.mjs', import.meta.url)), { env }), 'exit');
  if (!signal || signal === 'SIGINT') process.exit(code ?? 0);
}
