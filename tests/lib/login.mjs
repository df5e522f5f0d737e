// Opens a bare session, for tests of how the server accepts and ends a login.
import { until } from './cluster.mjs';
import { Connection } from './connection.mjs';

/**
 * Sends `hello`, and resolves once the server has welcomed or refused the session.
 *
 * @param {{ address(): { host: string, port: number } }} target A Server or a Cluster.
 * @param {string} token
 * @param {string} device
 * @returns {Promise<{ first: any, ended(): Promise<any>, ping(): Promise<any>, close(): void }>} `first` is the `welcome`
 *   or `error` frame. `ended` resolves with the error frame once the server has closed the session.
 */
export async function logIn(target, token, device) {
  const frames = [];
  let isClosed = false;
  const connection = new Connection(target.address(), {
    open: () => connection.send(JSON.stringify({ type: 'hello', token, device })),
    text(text) {
      for (const line of text.trim().split('\n')) frames.push(JSON.parse(line));
    },
    close: () => (isClosed = true),
  });
  const find = (...types) => frames.find(({ type }) => types.includes(type));
  return {
    first: await until('the response to hello', () => find('welcome', 'error')),
    ended: () => until('the server closes the session', () => isClosed && find('error')),
    ping() {
      connection.send(JSON.stringify({ type: 'ping', id: 1 }));
      return until('the response to ping', () => find('pong', 'error'));
    },
    close: () => connection.drop(),
  };
}
