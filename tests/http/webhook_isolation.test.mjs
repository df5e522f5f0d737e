// A webhook whose endpoint hangs does not delay another webhook, even on the same host and port.
import { appendFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, until } from '../lib/cluster.mjs';

const CONCURRENCY = 2;
const BEFORE_TIMEOUT_MS = 12000; // a hanging request frees its connection after 20 s

test('a hanging request delays neither other chats nor another webhook on its host', async (t) => {
  const calls = { '/hangs': 0, '/works': 0 };
  const backend = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    calls[request.url]++;
    if (request.url === '/works') request.resume().on('end', () => response.end());
  });
  await new Promise((done) => backend.listen(0, '127.0.0.1', done));
  const env = { all: { PUSH_ALLOW: '127.0.0.0/8', PUSH_WEBHOOK_CONCURRENCY: CONCURRENCY } };
  const cluster = await Cluster.make({ edges: 1, routers: 1, push: 1, env });
  t.after(() => {
    backend.close();
    backend.closeAllConnections();
    return cluster.stop();
  });
  writeFileSync(join(cluster.data, 'hook.key'), `whsec_${btoa('s'.repeat(32))}\n`, { mode: 0o600 });
  const hook = (name) => `    ${name}
        url = "http://127.0.0.1:${backend.address().port}/${name}"
        secret_file = hook.key
        events = message
`;
  appendFileSync(join(cluster.data, 'cluster.conf'), `hook\n${hook('hangs')}${hook('works')}`);
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  const ann = cluster.token('ann');
  for (let sent = 1; sent <= CONCURRENCY + 1; sent++) {
    await callApi(cluster, ann, 'send', { to: `user${sent}`, client_msg_id: 'm', body: 'hi' });
    await until('the working webhook is called', () => calls['/works'] >= sent, BEFORE_TIMEOUT_MS);
    const hanging = Math.min(sent, CONCURRENCY);
    await until('the hanging webhook is called', () => calls['/hangs'] >= hanging, BEFORE_TIMEOUT_MS);
  }
});
