// Records conformance scenarios from a real server. The user ann has two raw devices: one is connected throughout, and
// the other catches up at the end. Each yields one scenario.
import { isDeepStrictEqual } from 'node:util';
import { Client } from '../../lib/client.mjs';
import { sleep, until } from '../../lib/cluster.mjs';
import { startServer } from '../../lib/server.mjs';

const FEATURES = ['state', 'edits', 'requests', 'channels', 'streams', 'previews'];
const RECORDED = ['resync', 'live', 'message', 'state', 'posts', 'stream.piece'];
const QUERIES = ['history', 'chats', 'chat.get', 'heads'];
const QUIET_MS = 1200; // an operation has no further effect once no frame has arrived for this long

const nameOf = (user) => user[0].toUpperCase() + user.slice(1);

// A device that turns what it receives into the steps of a scenario.
class Device extends Client {
  steps = [{ start: { now_ms: Date.now() } }];
  #frames = [];
  #known = { chats: [], entries: [] };

  constructor(server, device) {
    super(server, 'ann', { device, name: 'Ann', features: FEATURES });
  }

  event(frame) {
    if (RECORDED.includes(frame.type)) this.#frames.push(structuredClone(frame));
    super.event(frame);
  }

  async #snapshot() {
    const { chats = [] } = await this.request('chats');
    const logs = await Promise.all(chats.map(({ chat }) => this.history(chat)));
    return { chats, entries: logs.flatMap(({ messages }) => messages) };
  }

  // Appends the changes of the server's data, the steps `between`, and the frames since the last call.
  async record(...between) {
    for (let count; count !== this.#frames.length; await sleep(QUIET_MS)) count = this.#frames.length;
    const data = await this.#snapshot();
    const isGone = (old) => !data.entries.some(({ chat, seq }) => chat === old.chat && seq === old.seq);
    const forget = [...new Set(this.#known.entries.filter(isGone).map(({ chat }) => chat))];
    const changed = (list) =>
      data[list].filter(
        (one) => forget.includes(one.chat) || !this.#known[list].some((old) => isDeepStrictEqual(old, one)),
      );
    this.steps.push({ server: { forget, chats: changed('chats'), entries: changed('entries') } }, ...between);
    if (this.#frames.length > 0) this.steps.push({ receive: this.#frames.splice(0) });
    this.#known = data;
  }

  async login() {
    await this.start();
    await this.record({ hello: {} }, { welcome: {} });
  }
}

// The interface of a story.
class Recording {
  chat; // the default chat of requests, which ann's devices have open
  #server;
  #key;
  #requests = 0;
  #connected;
  #offline;

  constructor(server, key) {
    this.#server = server;
    this.#key = key;
  }

  // Sends a request as a user, or with the API key as "backend".
  async as(user, type, fields) {
    const token = user === 'backend' ? this.#key : this.#server.token(user, { name: nameOf(user) });
    // Not every request has these default fields.
    const body = { chat: this.chat, client_msg_id: `m${++this.#requests}`, strict: false, ...fields };
    const { frame: answer } = await this.#server.call(token, type, body);
    if (answer.type === 'error') throw new Error(`${user} ${type}: ${answer.message}`);
    return answer;
  }

  async erase(user) {
    await this.as('backend', 'user.erase', { user });
    await until('the erasure is done', async () => (await this.as('backend', 'user.erased', { user })).done);
  }

  // Logs in both devices and opens the chat. One device then goes offline.
  async open({ chat }) {
    this.chat = chat;
    this.#connected = new Device(this.#server, 'connected');
    this.#offline = new Device(this.#server, 'offline');
    const devices = [this.#connected, this.#offline];
    await Promise.all(devices.map((device) => device.login()));
    for (const { steps } of devices) steps.push({ call: 'open', chat }, { agrees: chat });
    this.#offline.stop();
    this.#offline.steps.push({ close: 1006 });
    await this.#connected.request('focus', { chat });
  }

  // The server chooses a chat's events when it receives `focus`, so an SDK must repeat it after a conversion.
  async refocus() {
    const { chat } = this;
    await this.#connected.request('focus', { chat, off: true });
    await this.#connected.request('focus', { chat });
    const focus = { sent: { type: 'focus', chat, off: false } };
    this.#connected.steps.push(focus, focus); // the first one is from open()
  }

  // From here on, the connected SDK must follow without fetching anything.
  forbidQueries() {
    this.#connected.steps.push({ set: { unanswered: QUERIES } });
  }

  async check() {
    await this.#connected.record();
    this.#connected.steps.push({ agrees: this.chat });
  }

  // Like as(), followed by check().
  async step(user, type, fields) {
    const answer = await this.as(user, type, fields);
    await this.check();
    return answer;
  }

  async finish() {
    const { chat } = this;
    await this.#offline.login();
    const fromStorage = [{ start: {} }, { opens: [0, 500] }, { close: 1006 }, { call: 'open', chat }, { agrees: chat }];
    return {
      'a connected device agrees with the server': [...this.#connected.steps, ...fromStorage],
      'a device that catches up agrees with the server': [...this.#offline.steps, { agrees: chat }, ...fromStorage],
    };
  }

  stop() {
    this.#connected?.stop();
    this.#offline?.stop();
  }
}

// Plays a story on a new server, and returns the contents of a scenario file.
export async function record(story) {
  const server = await startServer({ settings: { EDGE_STREAM_MESSAGES: 'anyone' } });
  const key = server.command('key', 'make', 'backend', '--rights', 'read,send,manage,import,as,users,erase');
  await server.restart();
  const recording = new Recording(server, key);
  try {
    for (const user of ['ann', 'bob', 'cat']) await recording.as('backend', 'user.set', { user, name: nameOf(user) });
    await story(recording);
    return await recording.finish();
  } finally {
    recording.stop();
    await server.stop();
  }
}
