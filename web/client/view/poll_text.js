// Finds the question and the options in a poll's body. This is the part of polls.js that every message menu needs.

export const OPTIONS_MAX = 10;
export const OPTION_START = /^(?:([1-9])\ufe0f?\u20e3|\u{1f51f}\ufe0f?)/u;

/** Returns the index of the option with whose emoji the text starts, or -1. @param {string} text */
export function optionIndex(text) {
  const match = OPTION_START.exec(text);
  return match ? Number(match[1] ?? OPTIONS_MAX) - 1 : -1;
}

/**
 * Returns undefined if the message is not a poll, or if its body does not end with one line for each option.
 * @param {Pick<import('../index.js').Message, 'body' | 'poll'>} message
 */
export function splitPoll({ body = '', poll }) {
  if (!poll) return undefined;
  const question = body.trimEnd().split('\n');
  const lines = question.splice(-poll.options);
  if (lines.length !== poll.options || lines.some((line, i) => optionIndex(line) !== i)) return undefined;
  return { question: question.join('\n').trim(), lines };
}
