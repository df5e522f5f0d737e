// Rendering performance in a chat with 100,000 messages, served by a mock of the client's history.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { login, startChat } from './lib.mjs';

const MESSAGES = 100000;
const LINES_MAX = 400; // in the DOM

// Runs in the page. Mocks `count` messages in the open chat, and defines receive(), which adds one more and returns its
// render time in ms.
async function fill(count) {
  const { model } = await import('/app/model.js');
  const { client, openId: id } = model;
  const message = (seq) => ({
    chat: id,
    seq,
    kind: 'text',
    sender: seq % 3 ? 'bob' : client.user,
    clientMsgId: `m${seq}`,
    body: `message ${seq} ${'and more '.repeat(seq % 20)}`,
    count: seq,
    tsMs: 1.7e12 + seq * 60000,
  });
  const page = (from, to) => Array.from({ length: Math.max(0, to - from + 1) }, (_, i) => message(from + i));
  let chat = { ...client.chat(id), last: message(count), readSeq: count, unread: 0 };
  client.chat = () => chat;
  client.history = async (_, { before = chat.last.seq + 1, after, limit }) => {
    const from = after === undefined ? Math.max(1, before - limit) : after + 1;
    const to = after === undefined ? before - 1 : Math.min(chat.last.seq, after + limit);
    return { messages: page(from, to), hasMore: after === undefined ? from > 1 : to < chat.last.seq, from: 'device' };
  };
  const settle = () => new Promise((done) => setTimeout(done));
  await model.open('');
  await model.open(id);
  await settle();
  window.receive = async () => {
    await settle();
    const next = message(chat.last.seq + 1);
    const began = performance.now();
    chat = { ...chat, last: next, readSeq: next.seq };
    model.timeline.add(next, model.isFollowed);
    model.changed();
    await null;
    await null;
    document.querySelector('#messages').getBoundingClientRect(); // include the layout time
    return performance.now() - began;
  };
}

const median = (numbers) => numbers.sort((a, b) => a - b)[numbers.length >> 1];
const costOf = async (page) =>
  Math.min(
    ...(await page.evaluate(async () => {
      const all = [];
      for (let i = 0; i < 60; i++) all.push(await receive());
      return all;
    })),
  );

// Scrolls up through `count` older messages. Returns the duration of each step in ms.
const scrollUp = (page, count) =>
  page.evaluate(async (wanted) => {
    const { model } = await import('/app/model.js');
    const box = document.querySelector('#messages');
    const end = model.timeline.last;
    const steps = [];
    while (end - model.timeline.first < wanted && model.timeline.first > 1) {
      const first = model.timeline.first;
      const began = performance.now();
      box.scrollTop -= 1500;
      box.dispatchEvent(new Event('scroll'));
      await new Promise((done) => setTimeout(done));
      box.getBoundingClientRect();
      steps.push(performance.now() - began);
      if (first < model.timeline.first) throw new Error('the timeline moved forward while scrolling up');
    }
    return steps;
  }, count);

test('with 100,000 messages, the DOM stays small and a new message renders as fast as in a short chat', async () => {
  const { context, page } = await login('ann', 'Ann');
  await startChat(page, 'bob');
  await page.evaluate(fill, 50);
  const short = await costOf(page);
  await page.evaluate(fill, MESSAGES);
  const steps = await scrollUp(page, 5000);
  const lines = await page.locator('.bubble').count();
  await page.locator('#newer').click();
  await page.locator('.bubble', { hasText: `message ${MESSAGES} ` }).waitFor();
  const long = await costOf(page); // the minimum of 60 runs, to exclude noise from a busy machine
  console.log(
    `a new message: ${short.toFixed(1)} ms with 50, ${long.toFixed(1)} ms after 5,000 were shown; a step of scrolling: ${median(steps).toFixed(1)} ms, at most ${Math.max(...steps).toFixed(1)} ms; ${lines} messages in the page`,
  );
  assert.ok(lines <= LINES_MAX, `${lines} messages in the DOM`);
  assert.ok(long < 3 * short + 2, `${long} ms instead of ${short} ms`);
  assert.deepEqual(page.problems, []);
  await context.close();
});
