// Tests the idle timeout of WebSocket sessions with a short heartbeat. Any incoming frame keeps a session alive.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { now, within } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { frame, handshake, OP, Raw } from '../lib/ws.mjs';

// The timeout is 2.5 heartbeats. The slowest client has half a heartbeat to spare, which must outlast a pause.
const BEAT = 7000;
const LIFE = 3.5 * BEAT;
let server;

before(async () => {
  server = await startServer({ settings: { EDGE_HEARTBEAT_MS: BEAT } });
});
after(() => server?.stop());

// Runs a client that calls own() every `every` ms and sends the returned frame. If `answers` is true, the client also
// responds to pings. Returns { code, ms }: the close code, if any, and the duration of the session.
async function live(device, own, every, answers) {
  const raw = new Raw('127.0.0.1', server.port);
  const token = server.token(device);
  raw.send(handshake(`127.0.0.1:${server.port}`));
  assert.equal((await raw.head()).status, 101);
  const since = now(); // the timeout counts from hello, however long the login takes
  const timer = own && setInterval(() => raw.send(own()), every).unref();
  raw.send(frame(OP.text, JSON.stringify({ type: 'hello', id: 1, device, token })));
  assert.equal((await raw.event('live')).type, 'live');
  let code;
  while (now() - since < LIFE && code === undefined) {
    const m = await within(raw.message(LIFE * 2), LIFE - (now() - since));
    if (m?.opcode === OP.ping && answers) raw.send(frame(OP.pong, m.payload));
    if (m?.opcode === OP.close) code = m.code;
  }
  clearInterval(timer);
  raw.destroy();
  return { code, ms: now() - since };
}

test('any incoming frame keeps a session alive, and a silent session times out', async () => {
  const [pings, speaks, rarely, pongs, dead] = await Promise.all([
    live('pings', () => frame(OP.ping, 'hi'), 0.9 * BEAT, false),
    live('speaks', () => frame(OP.text, '{"type":"ping"}'), BEAT, false),
    live('rarely', () => frame(OP.text, '{"type":"ping"}'), 2 * BEAT, false),
    live('pongs', null, 0, true),
    live('dead', null, 0, false),
  ]);
  assert.equal(pings.code, undefined, 'a client that sends WebSocket pings');
  assert.equal(speaks.code, undefined, 'a client that sends a request every heartbeat');
  assert.equal(
    rarely.code,
    undefined,
    'a client that sends a request every second heartbeat, as a background tab does',
  );
  assert.equal(pongs.code, undefined, 'a client that only responds to pings');
  assert.equal(dead.code, 4101);
  assert.ok(dead.ms > 2.3 * BEAT, `after ${dead.ms} ms`);
});
