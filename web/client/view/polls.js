// Composes and reads polls. The body has the question and one line per option, and a vote is the option's emoji as a
// reaction (docs/guides/polls.md).
import { OPTION_START, OPTIONS_MAX, optionIndex, splitPoll } from './poll_text.js';

/** @typedef {import('../index.js').Client} Client */
/** @typedef {import('../index.js').Message} Message */
/** @typedef {{question: string, options: string[], choices?: number, untilMs?: number}} PollDraft */

export { OPTIONS_MAX };
export const OPTIONS_MIN = 2;
export const CHOICES_MAX = 3;
export const POLL_EMOJI = [...Array.from('123456789', (digit) => `${digit}\ufe0f\u20e3`), '\u{1f51f}'];

/** Returns the options that are not blank, each on one line. @param {PollDraft} draft */
const optionsOf = ({ options }) => options.map((text) => text.replace(/\s+/g, ' ').trim()).filter(Boolean);

/**
 * Returns why the draft cannot be sent, or ''.
 * @param {PollDraft} draft
 * @returns {'' | 'question' | 'options' | 'duplicate'}
 */
export function pollProblem(draft) {
  const options = optionsOf(draft);
  if (!draft.question.trim()) return 'question';
  if (options.length < OPTIONS_MIN || options.length > OPTIONS_MAX) return 'options';
  return new Set(options).size < options.length ? 'duplicate' : '';
}

/** Returns the fields for send(). @param {PollDraft} draft One for which pollProblem() returns ''. */
export function composePoll(draft) {
  const lines = optionsOf(draft).map((text, i) => `${POLL_EMOJI[i]} ${text}`);
  const choices = Math.min(draft.choices || 1, CHOICES_MAX, lines.length);
  return {
    body: [draft.question.trim(), ...lines].join('\n'),
    poll: { options: lines.length, choices, untilMs: draft.untilMs },
  };
}

/**
 * Returns undefined if the message is not a poll, or if its body does not end with its options, for example because
 * moderation has rewritten it. Show it as text with reactions in that case.
 *
 * An option's `share` is the length of its bar. With one choice, it is the share of the voters. With several, the number
 * of voters is unknown, so it is relative to the leading option, and no percentage to show.
 * @param {Pick<Message, 'body' | 'poll' | 'reactions'>} message
 */
export function readPoll({ body, poll, reactions = [] }, nowMs = Date.now()) {
  const parts = splitPoll({ body, poll });
  if (!poll || !parts) return undefined;

  const { question, lines } = parts;
  const choices = poll.choices || 1;
  const untilMs = poll.untilMs ?? 0;
  const hasEnded = untilMs > 0 && nowMs >= untilMs;
  const tallies = lines.map((_, i) => reactions.find(({ reaction }) => optionIndex(reaction) === i));
  const counts = tallies.map((tally) => tally?.count ?? 0);
  const votes = counts.reduce((sum, count) => sum + count);
  const whole = choices === 1 ? votes : Math.max(...counts);
  const canAdd = choices === 1 || tallies.filter((tally) => tally?.mine).length < choices;
  const options = lines.map((line, i) => {
    const { count = 0, mine = false } = tallies[i] ?? {};
    return {
      emoji: POLL_EMOJI[i],
      text: line.replace(OPTION_START, '').trim(),
      count,
      share: whole > 0 ? count / whole : 0,
      mine,
      canToggle: !hasEnded && (mine || canAdd),
    };
  });
  return { question, choices, untilMs, hasEnded, votes, options };
}

/**
 * Returns true for a former member, to whom the server sends no votes. Blocking a direct chat's peer counts as leaving.
 * @param {Client} client
 * @param {import('../index.js').Chat} chat
 */
export const areVotesHidden = (client, { channel, role, peer }) =>
  !channel && (role === 'none' || client.me.blocked.includes(peer));

/**
 * Adds or removes the user's vote. In a poll with one choice, a new vote replaces the earlier one.
 * @param {Client} client
 * @param {Message} message
 * @param {number} index
 */
export async function toggleVote(client, { chat, seq, poll, reactions = [] }, index) {
  const own = reactions.filter(({ mine }) => mine).map(({ reaction }) => reaction);
  const adds = !own.some((reaction) => optionIndex(reaction) === index);
  const replaced = adds && poll?.choices === 1 ? own : [];
  // All requests are queued at once, because offline the removal does not resolve.
  const removals = replaced.map((reaction) => client.react(chat, seq, reaction, false));
  await Promise.all([...removals, client.react(chat, seq, POLL_EMOJI[index], adds)]);
}

/**
 * Reloads the counts of a channel's poll, because the server reports only those of the newest posts. New counts cause
 * the event `changed`. After a failure, the old ones remain.
 * @param {Client} client
 * @param {Message} message
 */
export async function refreshPoll(client, { chat, seq }) {
  if (client.chat(chat)?.channel) await client.history(chat, { after: seq - 1, limit: 1 }).catch(() => {});
}
