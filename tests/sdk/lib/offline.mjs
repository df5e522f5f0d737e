// The parts of the live test that need a driver's capabilities: offline changes, and replies from a push handler.
import assert from 'node:assert/strict';
import { expectedMessages } from '../../../sdk/conformance/runner/expected.mjs';
import { mismatches } from '../../../sdk/conformance/runner/match.mjs';

const PHOTO = { name: 'é.png', content_type: 'image/png', text: 'pixels '.repeat(30000) };
const CHANGED = [{ body: 'theirs', reactions: [{ count: 1, mine: true }] }, { body: 'edited' }, { deleted: true }];

// Creates a direct chat, and returns the calls that change it. The server will reject the last one.
async function prepare(app, peer) {
  const { chat, seq: theirs } = await peer.send({ to: app.user }, 'theirs');
  const send = async (body) => (await app.call('send', { chat, body })).seq;
  const [edited, deleted] = [await send('typo'), await send('regret')];
  await app.call('open', { chat });
  await showsEnd(app, [{ body: 'theirs' }, {}, { body: 'regret' }]);
  const calls = [
    ['send', { files: [PHOTO] }],
    ['edit', { seq: edited, body: 'edited' }],
    ['delete', { seq: deleted }],
    ['react', { seq: theirs, reaction: '👍' }],
    ['pin', { seq: theirs }],
    ['draft', { body: 'later' }],
    ['edit', { seq: theirs, body: 'forged' }],
  ];
  return { app, chat, calls, chats: [{ chat, draft: 'later', pinned_messages: [theirs] }, {}, {}] };
}

const showsEnd = (app, end, rest) =>
  app.shows(({ messages }) => ({ messages: [...messages.slice(0, -end.length), ...end], ...rest }));

async function changeAndRestart({ app, chat, calls, chats }) {
  for (const [method, args] of calls) app.begin(method, { chat, ...args });
  const rest = { chats, pending: [{ files: [{ name: PHOTO.name }] }], changes: calls.slice(1).map(() => ({})) };
  const showsChanges = () => showsEnd(app, [{ ...CHANGED[0], body: 'forged' }, ...CHANGED.slice(1)], rest);
  await showsChanges();
  await app.call('cancel', { client_msg_id: 'none' }); // waits for the writes
  await app.kill();
  app.start();
  await app.call('open', { chat });
  await showsChanges();
}

async function compare({ app, chat, chats }, cluster, device) {
  await app.shows({ chats, pending: [], changes: [{ type: 'message.edit', error: 'denied' }] });
  const messages = expectedMessages((await device.history(chat)).messages);
  assert.deepEqual(mismatches([...CHANGED, { attachments: [{ name: PHOTO.name }] }], messages.slice(-4)), []);
  await app.shows({ messages });
  const { seq, attachments } = messages.at(-1);
  const { url } = await device.request('download', { chat, seq, ref: attachments[0].ref });
  assert.equal(await (await fetch(new URL(url, `http://127.0.0.1:${cluster.port}`))).text(), PHOTO.text);
}

// Each app makes changes and is killed while all edges are down. `witness` logs in another device of a user.
export async function changeOffline(cluster, apps, peer, witness) {
  const plans = await Promise.all(apps.map((app) => prepare(app, peer)));
  for (const edge of cluster.names('edge')) await cluster.kill(edge);
  await Promise.all(plans.map(changeAndRestart));
  for (const edge of cluster.names('edge')) cluster.start(edge);
  for (const plan of plans) {
    await plan.app.shows({ connection: 'online' });
    await compare(plan, cluster, await witness(plan.app.user));
    await peer.send({ chat: plan.chat }, 'unread');
  }
}

// The handler replies while the app sends. Returns the messages in the server's order.
export async function replyFromHandler(app, chat) {
  const send = async (method, body) => ({ app, chat, body, seq: (await app.call(method, { chat, body })).seq });
  const sent = [];
  for (let i = 0; i < 3; i++)
    sent.push(...(await Promise.all([send('push_reply', `reply ${i}`), send('send', `app ${i}`)])));
  await app.shows({ connection: 'online', pending: [] });
  return sent.sort((a, b) => a.seq - b.seq);
}
