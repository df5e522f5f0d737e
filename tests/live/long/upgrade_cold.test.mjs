// Cold messages of the previous version stay whole through an upgrade, a downgrade and `finalize`.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, parley, until } from '../../lib/cluster.mjs';
import { Api, command, figure, offload, UNLIMITED } from '../../lib/cold.mjs';
import { newUlid } from '../../lib/ulid.mjs';
import { version } from '../../lib/versions.mjs';

const { binary: previous, skip } = version('previous');
const MESSAGES = 300; // per phase, which fills more than two blocks
const RARE = 150;

test('cold messages are found, deduplicated and erased across versions', { skip }, async (t) => {
  const cluster = await Cluster.make({ edges: 1, routers: 1, replicas: 3, env: { all: UNLIMITED }, binary: previous });
  t.after(() => cluster.stop());
  appendFileSync(join(cluster.data, 'cluster.conf'), 'cold\n    dir = cold\n');
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  const [ann, bob, eve] = ['ann', 'bob', 'eve'].map((user) => new Api(cluster, cluster.token(user)));
  const { chat } = await ann.call('chat.create', { client_msg_id: 'g', name: 'group', members: ['bob', 'eve'] });
  const rare = [];

  async function talkAndOffload(word) {
    for (let i = 0; i < MESSAGES; i++) {
      const request = { chat, client_msg_id: newUlid(), body: i === RARE ? word : `message ${i}` };
      const { seq } = await (i === RARE ? bob : ann).call('send', request);
      if (i === RARE) rare.push({ request, seq });
    }
    await until('the index is current', async () => {
      const backlogs = (await command(cluster, 'status', '--metrics')).match(/^parley_store_search_index_backlog.*/gm);
      return backlogs.every((line) => line.endsWith(' 0'));
    });
    assert.ok((await offload(cluster)) >= MESSAGES - 1);
  }

  // The retries recall their blocks, so this offloads them again.
  async function assertWhole() {
    for (const { request, seq } of rare) {
      const found = await ann.search(request.body);
      assert.deepEqual(
        found.map((message) => message.seq),
        [seq],
      );
      assert.equal((await bob.call('send', request)).seq, seq);
      assert.equal((await bob.once('send', { ...request, body: 'other' })).frame.name, 'conflict');
    }
    await command(cluster, 'cold', 'check');
  }

  async function rollTo(binary) {
    for (const node of cluster.names()) {
      await cluster.term(node);
      cluster.binaries[node] = binary;
      cluster.start(node);
      await cluster.wait();
    }
  }

  // Nothing recalls this message before the erasure, so it stays in a block that the previous version has written.
  await eve.call('send', { chat, client_msg_id: newUlid(), body: 'bilby' });
  await talkAndOffload('quokka');
  await rollTo(parley);
  await talkAndOffload('wombat');
  await rollTo(previous);
  await assertWhole();
  await talkAndOffload('numbat');
  await rollTo(parley);
  await command(cluster, 'cluster', 'finalize');
  await talkAndOffload('dingo');
  await assertWhole();
  await offload(cluster);
  await assertWhole();

  await offload(cluster);
  assert.equal((await ann.search('bilby')).length, 1);
  const cold = await figure(cluster, 'entries');
  for (const user of ['eve', 'bob']) await command(cluster, 'user', 'erase', '--user', user);
  await until('the erasure is complete', async () => (await ann.search('dingo')).length === 0);
  assert.ok((await figure(cluster, 'entries')) < cold);
  for (const word of ['bilby', ...rare.map(({ request }) => request.body)])
    assert.deepEqual(await ann.search(word), []);
  const texts = (await ann.history(chat)).map(({ body }) => body ?? '');
  assert.equal(texts.filter((body) => body.startsWith('message')).length, rare.length * (MESSAGES - 1));
  assert.ok(!texts.includes('bilby') && rare.every(({ request }) => !texts.includes(request.body)));
});
