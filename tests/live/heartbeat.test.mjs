// Who stays connected and who does not, with a heartbeat of two seconds: any sign of life counts.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePort, now, parley, run, until, within } from '../lib/cluster.mjs';
import { frame, handshake, OP, Raw } from '../lib/ws.mjs';

const data = mkdtempSync(join(tmpdir(), 'parley-heartbeat-'));
const BEAT = 2000;
const LIFE = 6 * BEAT;
let server, port;

before(async () => {
  port = await freePort(0);
  const env = { ...process.env, PARLEY_EDGE_HEARTBEAT_MS: BEAT };
  server = run(parley, ['serve', '--data', data, '--port', port], { stdio: 'ignore', env });
  await until('parley serve answers', () =>
    fetch(`http://127.0.0.1:${port}/healthz`).then(
      (r) => r.ok,
      () => false,
    ),
  );
});

after(async () => {
  server.kill('SIGTERM');
  await server.ended;
  rmSync(data, { recursive: true, force: true });
});

// A client that sends `own` every so many ms and answers the edge's pings, or does not. Gives { code, ms } of its end.
async function live(device, own, every, answers) {
  const raw = new Raw('127.0.0.1', port);
  const token = execFileSync(parley, ['token', device, '--data', data], { encoding: 'utf8' }).trim();
  raw.send(handshake(`127.0.0.1:${port}`));
  assert.equal((await raw.head()).status, 101);
  raw.send(frame(OP.text, JSON.stringify({ type: 'hello', id: 1, device, token })));
  assert.equal((await raw.event('live')).type, 'live');
  const since = now();
  const timer = own && setInterval(() => raw.send(own()), every);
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

test('any sign of life keeps a session, and a dead one ends in time', async () => {
  const [pings, speaks, rarely, pongs, dead] = await Promise.all([
    live('pings', () => frame(OP.ping, 'hi'), 0.9 * BEAT, false),
    live('speaks', () => frame(OP.text, '{"type":"ping"}'), BEAT, false),
    live('rarely', () => frame(OP.text, '{"type":"ping"}'), 2 * BEAT, false),
    live('pongs', null, 0, true),
    live('dead', null, 0, false),
  ]);
  assert.equal(pings.code, undefined, 'who sends WebSocket pings');
  assert.equal(speaks.code, undefined, 'who speaks every heartbeat');
  assert.equal(rarely.code, undefined, 'who speaks every second heartbeat, as a hidden tab does');
  assert.equal(pongs.code, undefined, 'who answers pings');
  assert.equal(dead.code, 4101);
  assert.ok(dead.ms > 2.3 * BEAT, `after ${dead.ms} ms`);
});
