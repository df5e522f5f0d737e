// A channel's poll has exact counts, however many subscribers vote.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Backend } from '../../web/client/server/index.js';
import { composePoll, POLL_EMOJI, readPoll } from '../../web/client/view/polls.js';
import { UNLIMITED } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';

const VOTERS = 10000;
const PARALLEL = 40;
const OPTION_BY_LAST_DIGIT = [0, 0, 0, 0, 0, 0, 1, 1, 1, 2];

test('10,000 concurrent votes are counted once each, add no entry and survive a restart', async (t) => {
  const server = await startServer({ settings: UNLIMITED });
  t.after(() => server.stop());
  const key = server.command('key', 'make', 'polls', '--rights', 'read,send,manage,as');
  await server.restart();
  const backend = new Backend({ url: server.url, key });
  const { chat } = await backend.call('chat.create', { name: 'News', channel: true });
  await backend.call('chat.rules', { chat, join: 'anyone', read: 'anyone' });
  const { seq } = await backend.call('send', { chat, ...composePoll({ question: 'Which?', options: [...'abcd'] }) });
  const vote = (voter, option, off = false) =>
    backend.call('message.react', { as: `voter${voter}`, chat, seq, reaction: POLL_EMOJI[option], off });

  async function voteFrom(first) {
    for (let voter = first; voter < VOTERS; voter += PARALLEL) {
      await vote(voter, OPTION_BY_LAST_DIGIT[voter % 10]);
      if (voter % 100 !== 0) continue;
      await assert.rejects(vote(voter, 3), { name: 'invalid' });
      await vote(voter, 0, true);
      await vote(voter, 3);
    }
  }
  await Promise.all(Array.from({ length: PARALLEL }, (_, first) => voteFrom(first)));

  await server.restart();
  const { messages, lastSeq } = await backend.call('history', { as: 'voter100', chat, limit: 1 });
  const { options } = readPoll(messages[0]);
  assert.deepEqual(
    options.map(({ count }) => count),
    [5900, 3000, 1000, 100],
  );
  assert.deepEqual(
    options.map(({ mine }) => mine),
    [false, false, false, true],
  );
  assert.equal(lastSeq, seq);
});
