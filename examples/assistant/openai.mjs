// A streaming client for the Chat Completions API of OpenAI and compatible servers.
import { setTimeout as sleep } from 'node:timers/promises';

const ATTEMPTS = 3;
const WAIT_MAX_S = 20;

/** Retries after a rate limit or a server error. @param {string} url @param {RequestInit} init */
async function post(url, init) {
  for (let attempt = 1; ; attempt++) {
    const response = await fetch(url, { ...init, method: 'POST' });
    if (response.ok) return response;
    const { status, headers } = response;
    const reason = (await response.text()).slice(0, 500);
    if (attempt === ATTEMPTS || (status !== 429 && status < 500))
      throw new Error(`${url}: status ${status}: ${reason}`);
    const waitS = Number(headers.get('retry-after')) || attempt;
    await sleep(1000 * Math.min(waitS, WAIT_MAX_S), undefined, { signal: init.signal });
  }
}

/** Yields the data of each server-sent event. A network chunk can end inside a line or a character. */
async function* events(body) {
  const decoder = new TextDecoder();
  const dataOf = (lines) => lines.flatMap((line) => /^data: *(\S.*)/s.exec(line.trimEnd())?.[1] ?? []);
  let rest = '';
  for await (const bytes of body) {
    const lines = (rest + decoder.decode(bytes, { stream: true })).split('\n');
    rest = lines.pop();
    yield* dataOf(lines);
  }
  yield* dataOf([rest]);
}

/** Adds a fragment to its tool call. Some servers send whole calls without an index. */
function addFragment(calls, { index = undefined, function: part = undefined, ...rest }) {
  index ??= calls.length - (rest.id ? 0 : 1);
  calls[index] ??= { id: `call_${index}`, type: 'function', ...rest, function: { name: '', arguments: '' } };
  calls[index].function.name ||= part?.name;
  calls[index].function.arguments += part?.arguments ?? '';
}

/**
 * @param {string} baseUrl Usually ends with /v1.
 * @param {string} model
 * @param {string} [key]
 * @returns {import('./answer.mjs').Model}
 */
export function openAiModel(baseUrl, model, key) {
  const url = baseUrl.replace(/(\/chat\/completions)?\/*$/, '/chat/completions');
  const headers = { 'Content-Type': 'application/json', ...(key && { Authorization: `Bearer ${key}` }) };
  return async function* (request, signal) {
    const { body } = await post(url, { headers, signal, body: JSON.stringify({ ...request, model, stream: true }) });
    const calls = [];
    let isComplete = false;
    for await (const data of events(body)) {
      if (data === '[DONE]') {
        isComplete = true;
        break;
      }
      const { error, choices } = JSON.parse(data);
      if (error) throw new Error(error.message ?? error);
      const { delta, finish_reason: reason } = choices?.[0] ?? {};
      if (delta?.content) yield delta.content;
      for (const fragment of delta?.tool_calls ?? []) addFragment(calls, fragment);
      if (reason === 'length' || reason === 'content_filter') throw new Error(`finish_reason is ${reason}`);
      isComplete ||= Boolean(reason);
    }
    if (!isComplete) throw new Error(`${url} did not send a complete event stream`);
    yield* calls.filter(Boolean);
  };
}
