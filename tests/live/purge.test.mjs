// Checks that deleted text is purged from the files of all stores, even without new writes, and even if a store was
// down or crashes. The purge deadline (store.forget_s) is 12 s here instead of an hour.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const CANARY = 'kzqvxwjpfbymgcuhdnr'; // text to search for; it has no repeated letters, so compression leaves it intact
const NAME = 'Wyhkzqxvpj';
const FORGET_S = 12;

let cluster, ann, bob;

before(async () => {
  cluster = await Cluster.up({ edges: 1, routers: 1, replicas: 3, env: { all: { STORE_FORGET_S: FORGET_S } } });
  await cluster.green();
  ann = new Client(cluster, 'ann', { name: NAME });
  bob = new Client(cluster, 'bob');
  await Promise.all([ann.start(), bob.start()]);
});
after(async () => {
  ann?.stop();
  bob?.stop();

  await cluster.stop();
});

// Starts again if a subdirectory disappears during the listing, as happens when a store installs a snapshot.
function list(data) {
  try {
    return readdirSync(data, { recursive: true, withFileTypes: true });
  } catch (error) {
    if (error.code !== 'ENOENT' || error.path === data) throw error;
    return list(data);
  }
}

// Returns the files under a data directory that contain `text`. Ignores files that are deleted during the search.
function files(text, data = cluster.data) {
  return list(data)
    .filter((file) => file.isFile())
    .map((file) => join(file.parentPath ?? file.path, file.name))
    .filter((file) => {
      try {
        return readFileSync(file).includes(text);
      } catch (error) {
        if (error.code !== 'ENOENT') throw error;
        return false;
      }
    })
    .map((file) => file.slice(data.length + 1));
}
const of = (store, text) => files(text).filter((file) => file.includes(`${store}/`));
// One replica may lag behind the ack, and a search can miss a text that a compaction is moving to another file.
const onEveryStore = (text) =>
  until(`every store has "${text}"`, () => cluster.names('store').every((store) => of(store, text).length > 0));
const gone = (text, data) =>
  until(
    `no file contains "${text}"`,
    () => files(text, data).length === 0,
    120000,
    () => files(text, data).join('\n'),
  );

describe('purging', { concurrency: true }, () => {
  describe('in a cluster', { concurrency: false }, () => {
    test('a deleted message is purged from disk, and other messages stay', async () => {
      const { chat, seq } = await ann.send({ to: 'bob' }, `${CANARY} 1`);
      await ann.send({ to: 'bob' }, 'this stays');
      await onEveryStore(CANARY);
      await ann.request('message.delete', { chat, seq, client_msg_id: 'd1' });
      await gone(CANARY);
      await onEveryStore('this stays');
    });

    test('the data of an erased user is purged, also on a store that was down or crashes', async () => {
      await ann.send({ to: 'bob' }, `${CANARY} 2`);
      const down = cluster.names('store').find((name) => !cluster.leads(name));
      await until('the follower has the message', () => of(down, CANARY).length > 0);
      await cluster.kill(down);
      const { code, out } = await new Promise((done) =>
        execFile(
          parley,
          ['user', 'erase', '--user', 'ann', '--data', cluster.data],
          { encoding: 'utf8' },
          (error, text, err) => done({ code: error?.code ?? 0, out: text + err }),
        ),
      );
      assert.equal(code, 0, out);
      ann.stop(); // each reconnect attempt would write ann's name to the Raft log again
      const other = cluster.names('store').find((name) => name !== down && !cluster.leads(name));
      await cluster.kill(other);
      cluster.start(other);
      await until(
        'the running stores have purged the text',
        () => files(CANARY).every((file) => file.includes(`${down}/`)),
        120000,
        () => files(CANARY).join('\n'),
      );
      assert.ok(of(down, CANARY).length > 0);
      cluster.start(down);
      await gone(CANARY);
      await gone(NAME);
    });
  });

  test('plaintext for an encrypted chat is purged, whatever the reason for its rejection', async (t) => {
    const server = await startServer({ settings: { STORE_FORGET_S: FORGET_S } });
    const client = new Client(server, 'ann');
    t.after(async () => {
      client.stop();
      await server.stop();
    });
    await client.start();
    const { chat } = await client.request('chat.create', { encrypted: true, client_msg_id: 'used' });
    for (const [type, fields, error] of [
      ['send', {}, 'encryption_required'],
      ['send', { client_msg_id: 'used' }, 'conflict'],
      ['message.edit', { seq: 99 }, 'not_found'],
    ]) {
      await assert.rejects(
        client.request(type, { chat, body: CANARY, client_msg_id: 'new', ...fields }),
        new RegExp(error),
      );
      await gone(CANARY, server.data);
    }
  });

  test('parley serve also purges deleted messages', async (t) => {
    const server = await startServer({ settings: { STORE_FORGET_S: FORGET_S } });
    const client = new Client(server, 'ann');
    t.after(async () => {
      client.stop();
      await server.stop();
    });
    await client.start();
    const { chat, seq } = await client.send({ to: 'bob' }, CANARY);
    assert.ok(files(CANARY, server.data).length > 0);
    await client.request('message.delete', { chat, seq, client_msg_id: 'd1' });
    await gone(CANARY, server.data);
  });
});
