// A long-polling test client for one device (POST /v1/poll, see docs/reference/long-polling.md). By default each poll
// uses a new connection, so any edge may serve it.
import http from 'node:http';
import { now, sleep } from './cluster.mjs';

// Sends one HTTP request. Resolves with { status, headers, bytes, text }, or rejects on a connection error.
export function request(port, path, { method = 'GET', headers = {}, body, agent = false, ms = 60000 } = {}) {
  return new Promise((done, fail) => {
    const asked = http.request({ host: '127.0.0.1', port, path, method, headers, agent, timeout: ms }, (answer) => {
      const pieces = [];
      answer.on('data', (piece) => pieces.push(piece));
      answer.on('error', fail).on('end', () => {
        const bytes = Buffer.concat(pieces);
        done({ status: answer.statusCode, headers: answer.headers, bytes, text: String(bytes) });
      });
    });
    asked.on('timeout', () => asked.destroy(new Error('request timeout')));
    asked.on('error', fail);
    asked.end(body);
  });
}

export class Poller {
  constructor(cluster, user, { device = 'tab', agent } = {}) {
    Object.assign(this, { cluster, user, device, agent });
    this.token = cluster.token(user);
    this.entries = []; // messages, in inbox order
    this.frames = []; // all other frames
    this.attempt = 0;
    this.seen = { polls: 0, welcomes: 0, resyncs: 0, holes: 0, repeats: 0, failures: 0, statuses: {} };
    this.queue = []; // frames to send with the next poll
  }

  hello() {
    const { device, cursor, last } = this;
    return { type: 'hello', device, attempt: ++this.attempt, features: ['edits'], cursor, last };
  }

  // Polls once, sending `frames`. Handles the frames of the response and resolves with them.
  async poll(...frames) {
    this.seen.polls++;
    const body = [this.hello(), ...frames].map((frame) => JSON.stringify(frame)).join('\n');
    const { status, text } = await request(this.cluster.port, '/v1/poll', {
      method: 'POST',
      body,
      agent: this.agent,
      headers: { Authorization: `Bearer ${this.token}`, 'Content-Type': 'application/json' },
    });
    this.seen.statuses[status] = (this.seen.statuses[status] ?? 0) + 1;
    const came = text
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
    for (const frame of came) this.take(frame);
    return Object.assign(came, { status });
  }

  take(frame) {
    if (frame.type === 'polled') {
      this.last = { session: frame.session, answer: frame.answer };
    } else if (frame.type === 'resync') {
      this.seen.resyncs++;
      this.cursor = { era: frame.era, inbox_seq: frame.inbox_seq };
    } else if (frame.type === 'message') {
      if (frame.inbox_seq <= this.cursor.inbox_seq) this.seen.repeats++;
      else if (frame.inbox_seq > this.cursor.inbox_seq + 1) this.seen.holes++;
      else {
        this.cursor = { era: frame.era, inbox_seq: frame.inbox_seq };
        this.entries.push(frame);
      }
    } else {
      if (frame.type === 'welcome') this.seen.welcomes++;
      this.frames.push(frame);
    }
  }

  // Polls until stop() is called, retrying after failures.
  async run() {
    while (!this.stopped) {
      const begin = now();
      const came = await this.poll(...this.queue.splice(0)).catch(() => ({ status: 0 }));
      if (came.status === 200) continue;
      this.seen.failures++;
      await sleep(Math.max(0, 50 - (now() - begin)));
    }
  }

  stop() {
    this.stopped = true;
  }
}
