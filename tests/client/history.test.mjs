// The boundary values of history(): the device's copy must give the same page as the server.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { CLIENTS } from './lib/clients.mjs';
import { Real } from './lib/real.mjs';

const LAST = 5;
const SEQS = [1, 2, LAST - 1, LAST, LAST + 1, LAST + 2, Number.MAX_SAFE_INTEGER];
const POSITIONS = [
  {},
  { before: 0 },
  { around: 0 },
  ...SEQS.flatMap((seq) => [{ before: seq }, { after: seq }, { around: seq }]),
];
const PAGES = POSITIONS.flatMap((position) => [1, 2, 3, 200].map((limit) => ({ ...position, limit })));

let real;
before(async () => (real = await Real.up()));
after(() => real.stop());

const outline = ({ messages = [], hasMore = false }) => ({ seqs: messages.map(({ seq }) => seq), hasMore });

for (const { name, Client } of CLIENTS) {
  test(`${name} client: pages at the boundaries equal the server's, also without a connection`, async (t) => {
    let isReachable = true;
    const token = () => (isReachable ? real.token(name) : Promise.reject(new Error('offline')));
    const client = await real.enter(name, { file: `${real.data}/${name}.json`, token }, Client);
    t.after(() => client.close());
    const { chat } = await client.createGroup('Notes');
    for (let seq = 2; seq <= LAST; seq++) await client.send({ chat, body: `message ${seq}` });
    await until('the messages are stored', () => client.pending.length === 0);
    await client.history(chat);

    const expected = new Map();
    for (const page of PAGES) expected.set(page, outline(await client.request('history', { chat, ...page })));
    for (const position of ['before', 'around'])
      expected.set({ [position]: 4, after: 0 }, outline(await client.request('history', { chat, [position]: 4 })));
    async function compare(pages) {
      for (const [page, wanted] of pages)
        assert.deepEqual({ page, ...outline(await client.history(chat, page)) }, { page, ...wanted });
    }
    await compare(expected);

    await client.close();
    isReachable = false;
    await client.connect();
    await until('the client is offline', () => client.connection.state === 'offline');
    // The device cannot know what lies beyond its copy, and must not return other messages instead.
    await compare([...expected].filter(([{ before = 0, around = 0 }]) => before <= LAST + 1 && around <= LAST));
    assert.deepEqual(outline(await client.history(chat, { before: LAST + 9, limit: 3 })), { seqs: [], hasMore: true });
    await assert.rejects(client.history(chat, { around: LAST + 9, limit: 3 }), { name: 'offline' });
  });
}
