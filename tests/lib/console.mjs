// Starts `parley console` for a test.
import { parley, run, until } from './cluster.mjs';

/**
 * @param {string} data The cluster's data directory.
 * @param {string[]} options
 */
export async function startConsole(data, ...options) {
  const child = run(parley, ['console', '--data', data, ...options], { stdio: ['ignore', 'pipe', 'pipe'] });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) child[name].on('data', (text) => (output[name] += text));
  const [, code] = await until(
    'the console prints its URL and its code',
    () => output.stdout.includes('\n') && /^code {2}([0-9a-f]{32}) /m.exec(output.stderr),
    undefined,
    () => output.stderr,
  );
  const [, origin, key] = output.stdout.match(/^open {2}(http:\/\/127\.0\.0\.1:\d+)\/#([0-9a-f]{32})\n$/);
  const headers = { 'X-Console-Key': key, 'X-Console-Code': code };
  const pathOf = (route, { chat, seq, id }, more = {}) =>
    `/report/${route}?${new URLSearchParams({ chat, seq, id, ...more })}`;
  const get = async (path, query) =>
    (await fetch(`${origin}${path}?${new URLSearchParams(query)}`, { headers })).json();
  return {
    get,
    origin,
    key,
    code,
    headers,
    pathOf,
    url: `${origin}/#${key}`,
    /** Returns the first page, newest first. */
    reports: async (query = {}) => (await get('/reports', query)).reports,
    context: async (report) => (await (await fetch(origin + pathOf('context', report), { headers })).json()).messages,
    /** Returns the response's status, and the name of its error. */
    async close(report, actions) {
      const response = await fetch(origin + pathOf('close', report, actions), { method: 'POST', headers });
      return `${response.status} ${await response.text()}`.trim();
    },
    /** Acts on a user. Returns the response's status and text. */
    async act(route, query, otherHeaders = {}) {
      const options = { method: 'POST', headers: { ...headers, ...otherHeaders } };
      const response = await fetch(`${origin}/user/${route}?${new URLSearchParams(query)}`, options);
      return `${response.status} ${await response.text()}`.trim();
    },
    async stop() {
      child.kill();
      await child.ended;
    },
  };
}
