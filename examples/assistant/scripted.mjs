// Stands in for a language model: it searches for the question, and recites the articles that it finds.
import { setTimeout as sleep } from 'node:timers/promises';

const WORD_MS = 40;
const NOTHING = 'I am a **scripted model**, and only know the help center. Ask me about plans, deploying or domains.';

/** @type {import('./answer.mjs').Model} */
export async function* scriptedModel({ messages }, signal) {
  const { role, content } = messages.at(-1);
  if (role === 'user') {
    const search = { name: 'search_help', arguments: JSON.stringify({ query: content }) };
    yield { call: { id: 'call_1', type: 'function', function: search } };
    return;
  }
  const recite = ({ title, text, citation }) => `## ${title}\n\n${text} ${citation}`;
  for (const word of (JSON.parse(content).map(recite).join('\n\n') || NOTHING).split(/(?= )/)) {
    yield { text: word };
    await sleep(WORD_MS, undefined, { signal });
  }
}
