// Fits a chat into the model's context. Sizes are in bytes of UTF-8, which follow tokens more closely than characters do.

/** @typedef {import('./answer.mjs').Turn} Turn */

const GAP = '\n[… text omitted …]\n';
const SHARE_MIN = 100;
export const BUDGET_MIN = 400;

/** @param {Turn[]} turns */
export const sizeOf = (turns) =>
  turns.reduce((sum, { content, reasoning_content = '' }) => sum + Buffer.byteLength(content + reasoning_content), 0);

/** Keeps the start and the end, where the question about a paste usually is. @param {string} text @param {number} size */
export function shorten(text, size) {
  const bytes = Buffer.from(text);
  if (bytes.length <= size) return text;
  const half = Math.floor((size - Buffer.byteLength(GAP)) / 2);
  const [start, end] = [bytes.subarray(0, half), bytes.subarray(-half)].map(String);
  return start.replace(/\ufffd$/, '') + GAP + end.replace(/^\ufffd+/, ''); // a cut can split a character
}

/**
 * Returns the newest turns that fit, starting with one of the user. A long turn leaves a quarter of the remaining room
 * to the turns before it.
 * @param {Turn[]} turns
 * @param {number} budget At least BUDGET_MIN.
 */
export function fit(turns, budget) {
  if (sizeOf(turns) <= budget) return turns;
  const kept = [];
  for (const turn of [...turns].reverse()) {
    const room = budget - sizeOf(kept);
    if (room < BUDGET_MIN) break;
    kept.unshift({ ...turn, content: shorten(turn.content, room * 0.75) });
  }
  return kept.slice(kept.findIndex(({ role }) => role === 'user'));
}

/**
 * Gives each text of the current reply's steps an equal share. No step is dropped, because every call needs its result.
 * @param {Turn[]} steps
 * @param {number} budget
 */
export function fitSteps(steps, budget) {
  if (sizeOf(steps) <= budget) return steps;
  const texts = steps.flatMap((step) => [step.content, step.reasoning_content]).filter(Boolean);
  const share = Math.max(SHARE_MIN, budget / texts.length);
  return steps.map((step) => ({
    ...step,
    content: shorten(step.content, share),
    reasoning_content: step.reasoning_content && shorten(step.reasoning_content, share),
  }));
}
