// Reads a server's data through the client protocol. With this code, tests/data/formats/create.mjs records the
// responses of an old version, and tests/live/old_data.test.mjs compares them with the current version's responses.
import { Connection } from './connection.mjs';

export const USERS = ['ann', 'bob', 'cat', 'dan', 'eve'];
export const ACCOUNT = { user: 'fay', password: 'a throwaway test password' };

// One WebSocket session. Unlike the Client of client.mjs, it keeps every frame and never acks, retries or reconnects.
export class Session {
  frames = [];
  #lastId = 1; // hello has ID 1

  // Resolves when the server has sent `live` or an error. `hello` holds additional fields, such as a cursor.
  static async open(server, user, device, hello = {}) {
    const session = new Session();
    const token = server.token(user, { name: user.toUpperCase() });
    session.server = server;
    session.connection = new Connection(server.address(), {
      open: () => session.connection.send(JSON.stringify({ type: 'hello', id: 1, token, device, ...hello })),
      text: (text) =>
        session.frames.push(
          ...text
            .split('\n')
            .filter(Boolean)
            .map((line) => JSON.parse(line)),
        ),
      close: () => {},
    });
    await session.frame(`${user}/${device} is live`, ({ type }) => type === 'live' || type === 'error');
    return session;
  }

  // Waits for the first frame that matches.
  frame(what, matches) {
    return this.server.until(what, () => this.frames.find(matches));
  }

  ofType(type) {
    return this.frames.filter((frame) => frame.type === type);
  }

  // Resolves with the response without its ID. Rejects if the response is an error.
  async request(type, fields = {}) {
    const id = ++this.#lastId;
    this.connection.send(JSON.stringify({ type, id, ...fields }));
    const { id: _, ...response } = await this.frame(`the response to ${type}`, (frame) => frame.id === id);
    if (response.type === 'error') throw new Error(`${type}: ${JSON.stringify(response)}`);
    return response;
  }

  close() {
    this.connection.close();
  }
}

export async function post(server, type, body, token) {
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  const response = await fetch(`${server.url}/v1/${type}`, { method: 'POST', headers, body: JSON.stringify(body) });
  return await response.json();
}

// Returns the user's chat list, and the history and members of each chat in it. With `state`, also returns the user's
// state feed and contacts.
export async function readUser(server, user, state) {
  const session = await Session.open(server, user, 'reader', state ? { features: ['state'] } : {});
  const view = { chats: (await session.request('chats')).chats ?? [], history: {}, members: {} };
  for (const { chat, role = 'none' } of view.chats) {
    view.history[chat] = await session.request('history', { chat, from_start: true, limit: 200 });
    if (role !== 'none') view.members[chat] = await session.request('members', { chat });
  }
  if (state) {
    view.state = await session.frame(`the state of ${user}`, ({ type }) => type === 'state');
    view.contacts = await session.request('contacts');
  }
  session.close();
  return view;
}
