// Runs the model and its tool for one reply. Yields the text, and metadata patches for the page to render.
import { search } from './articles.mjs';

/**
 * @typedef {{id: string, type: string, function: {name: string, arguments: string}}} ToolCall
 * @typedef {{role: string, content: string, tool_calls?: ToolCall[], tool_call_id?: string}} Turn
 * @typedef {{messages: Turn[], tools: object[], tool_choice?: string}} Request
 * @typedef {(request: Request, signal: AbortSignal) => AsyncIterable<string | ToolCall>} Model
 * @typedef {{title: string, url: string}} Source
 * @typedef {{search?: {query: string, done: boolean}, sources?: Source[], failed?: boolean}} ReplyMetadata
 */

const ROUNDS_MAX = 5; // requests to the model per reply
const QUERY_MAX = 100;
const PROMPT = `You are the assistant of Nimbus, a hosting service. Search the help center for questions about Nimbus.
Answer in Markdown. After a statement from an article, add that article's "citation" unchanged.`;
const SEARCH = {
  name: 'search_help',
  description: 'Searches the Nimbus help center by English keywords.',
  parameters: { type: 'object', properties: { query: { type: 'string' } }, required: ['query'] },
};

/** Returns nothing if the model has made an invalid call. @param {ToolCall} call */
function queryOf({ function: { name, arguments: json } }) {
  try {
    return name === SEARCH.name ? [...JSON.parse(json).query.trim()].slice(0, QUERY_MAX).join('') : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the result for the model, and extends `sources`. @param {ToolCall} call @param {string} site @param {Source[]} sources */
async function* runTool(call, site, sources) {
  const query = queryOf(call);
  if (!query) return { error: `Call ${SEARCH.name} with {"query": "keywords"}.` };
  yield { metadataPatch: { search: { query, done: false } } };
  const found = (await search(query)).map(({ title, path, text }) => {
    const url = site + path;
    const number = sources.findIndex((source) => source.url === url) + 1 || sources.push({ title, url });
    return { title, text, citation: `[[${number}]](${url})` };
  });
  yield { metadataPatch: { search: { query, done: true }, sources: [...sources] } };
  return found;
}

/**
 * @param {Model} model
 * @param {string} site The origin of the help center.
 * @param {Turn[]} history
 * @param {AbortSignal} signal Aborts when the user stops the reply.
 * @returns {AsyncGenerator<string | {metadataPatch: ReplyMetadata}>}
 */
export async function* answer(model, site, history, signal) {
  const messages = [{ role: 'system', content: PROMPT }, ...history];
  const tools = [{ type: 'function', function: SEARCH }];
  const sources = [];
  try {
    for (let round = 1; round <= ROUNDS_MAX; round++) {
      const turn = { role: 'assistant', content: '', tool_calls: [] };
      const request = { messages, tools, tool_choice: round === ROUNDS_MAX ? 'none' : undefined };
      for await (const part of model(request, signal)) {
        if (typeof part === 'string') {
          turn.content += part;
          yield part;
        } else turn.tool_calls.push(part);
      }
      if (turn.tool_calls.length === 0 && turn.content) return;
      if (turn.tool_calls.length === 0) break;
      if (turn.content) yield '\n\n';
      messages.push(turn);
      for (const call of turn.tool_calls)
        messages.push({
          role: 'tool',
          tool_call_id: call.id,
          content: JSON.stringify(yield* runTool(call, site, sources)),
        });
    }
    throw new Error('it gave no answer');
  } catch (error) {
    if (signal.aborted) return;
    // The reason can contain details of your account, so the user does not get it.
    console.error(`The model failed: ${error.message}`, error.cause?.message ?? '');
    yield { metadataPatch: { failed: true } };
  }
}
