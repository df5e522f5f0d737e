// Sends requests to the HTTP API, and retries the temporary failures that a correct server reports on a busy machine.
import { until } from './cluster.mjs';

/**
 * Returns true for the errors `busy` and `unavailable`, and for a list with a chat that is marked `unavailable`.
 *
 * @param {any} frame
 */
export const isTemporary = (frame) =>
  frame.type === 'error'
    ? ['busy', 'unavailable'].includes(frame.name)
    : Array.isArray(frame.chats) && frame.chats.some((chat) => chat.unavailable);

/**
 * Repeats send() until its frame is not a temporary failure. Rejects after the usual timeout of until().
 *
 * @template {{ frame: any }} Response
 * @param {string} what Names the request in the timeout error.
 * @param {() => Promise<Response>} send
 * @returns {Promise<Response>}
 */
export function untilFinal(what, send) {
  let response;
  const isFinal = async () => {
    response = await send();
    return !isTemporary(response.frame) && response;
  };
  return until(`a final response to ${what}`, isFinal, undefined, () => JSON.stringify(response.frame));
}

/**
 * Sends a request to `/v1/TYPE`. A retry has the same body, and therefore the same `client_msg_id`.
 *
 * @param {{ address(): { host: string, port: number } }} target A Server or a Cluster.
 * @param {string | null | undefined} token A user token or an API key, if the request has one.
 * @param {string} type The request type, optionally with a query string.
 * @param {object | string} [fields] The body of a POST request; a string is sent as it is. Without it, the method is GET.
 * @param {{ retry?: boolean, headers?: Record<string, string> }} [options] `retry: false` returns the first response.
 * @returns {Promise<{ status: number, headers: Headers, text: string, frame: any }>}
 */
export function callApi(target, token, type, fields, { retry = true, headers } = {}) {
  const { host, port } = target.address();
  const request = {
    method: fields === undefined ? 'GET' : 'POST',
    headers: { ...(token && { Authorization: `Bearer ${token}` }), ...headers },
    body: typeof fields === 'string' ? fields : JSON.stringify(fields),
  };
  const send = async () => {
    const response = await fetch(`http://${host}:${port}/v1/${type}`, request);
    const text = await response.text();
    return { status: response.status, headers: response.headers, text, frame: JSON.parse(text) };
  };
  return retry ? untilFinal(type, send) : send();
}
