// A raw WebSocket client. Prints the messages missed since its last run, sends TEXT to TO and prints the history.
// usage: node examples/talk.mjs URL TOKEN STATE_FILE TO TEXT
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { WebSocket } from './websocket.mjs'; // built into browsers and Node 22

const [url, token, stateFile, to, text] = process.argv.slice(2);
const state = existsSync(stateFile) ? JSON.parse(readFileSync(stateFile, 'utf8')) : { attempt: 0 };
const save = () => writeFileSync(stateFile, JSON.stringify(state));
const time = Date.now().toString(16).padStart(12, '0');
const uuid7 = `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
const message = { type: 'send', id: 2, to, client_msg_id: uuid7, body: text };

const socket = new WebSocket(url, ['parley.v1.json']);
const send = (frame) => socket.send(JSON.stringify(frame));

socket.onopen = () => {
  state.attempt = Math.max(Date.now(), state.attempt + 1); // must increase with every hello
  save();
  send({ type: 'hello', id: 1, token, device: 'example', attempt: state.attempt, cursor: state.cursor });
};

const handlers = {
  // We sent no cursor, or the server cannot resume from it. Discard local data and start from this position.
  resync({ era, inbox_seq = 0 }) {
    state.cursor = { era, inbox_seq };
    save();
  },
  // The next inbox entry. Store it first, then acknowledge it.
  message(entry) {
    if (entry.inbox_seq <= state.cursor.inbox_seq) return;
    console.log(`new: ${entry.sender}: ${entry.body ?? entry.kind}`);
    state.cursor = { era: entry.era, inbox_seq: entry.inbox_seq };
    save();
    send({ type: 'ack', inbox_seq: entry.inbox_seq });
    if (entry.client_msg_id === message.client_msg_id) send({ type: 'history', id: 3, chat: entry.chat, limit: 50 });
  },
  // Catch-up is complete: all missed entries have arrived.
  live() {
    send(message);
  },
  ack({ seq, durable }) {
    console.log(`stored as message ${seq} of the chat (${durable})`);
  },
  page({ messages }) {
    for (const { seq, sender, body, kind } of messages) console.log(`${seq}. ${sender}: ${body ?? kind}`);
    socket.close();
  },
  error(error) {
    if (error.id === message.id && error.retry === 'same') return setTimeout(() => send(message), error.after_ms);
    console.error(`${error.name}: ${error.message}`);
    process.exitCode = 1;
    socket.close();
  },
};

socket.onmessage = ({ data }) => {
  for (const line of data.split('\n').filter(Boolean)) {
    const event = JSON.parse(line);
    handlers[event.type]?.(event);
  }
};
socket.onclose = ({ code }) => {
  if (code === 1000) return;
  console.error(`closed with ${code}`);
  process.exitCode = 1;
};
