// Unit tests for the connection state machine on a virtual clock: heartbeat, backoff, tokens, retries and acks.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Session } from '../../web/client/session.js';

const token = (seconds) => `x.${Buffer.from(JSON.stringify({ exp: seconds })).toString('base64url')}.x`;
const WALL = 1.8e12;

// Creates a session fixture that reports actions as short strings. `at` is its clock.
function start({ activity = 'active', cursor = null, random = () => 0.5, ends = WALL / 1000 + 86400 } = {}) {
  const rig = { at: 0, session: new Session({ user: 'ann', device: 'd', random, wall: () => WALL + rig.at, cursor }) };
  const { session } = rig;
  const word = (action) =>
    action.do === 'write' ? `write ${action.frame.type}` : action.do === 'connection' ? action.state : action.do;
  rig.take = () => session.take().map(word);
  rig.frame = (frame) => session.received(frame, rig.at);
  rig.online = (limits) => {
    session.setActivity(activity, rig.at);
    session.connect(rig.at);
    if (session.phase === 'token') session.tokenGiven(token(ends), rig.at);
    session.opened(rig.at);
    rig.frame({ type: 'welcome', user: 'ann', limits });
    session.take();
  };
  // Advances the clock by `ms`, ticking whenever the session is due. Returns the actions as "TIME ACTION" strings.
  rig.pass = (ms, live = () => {}) => {
    const end = rig.at + ms;
    const out = [];
    while (session.due <= end) {
      rig.at = Math.max(rig.at, session.due);
      session.tick(rig.at);
      for (const action of session.take()) {
        out.push(`${Math.round(rig.at)} ${word(action)}`);
        live(action);
      }
    }
    rig.at = end;
    return out;
  };
  return rig;
}

test('connecting fetches a token, sends hello and goes online on welcome', () => {
  const { session, take, frame } = start();
  session.connect(0);
  assert.deepEqual(take(), ['token', 'connecting']);
  session.tokenGiven('t', 0);
  assert.deepEqual(take(), ['open']);
  session.opened(0);
  assert.deepEqual(take(), ['attempt', 'write hello']);
  frame({ type: 'welcome', user: 'ann' });
  assert.deepEqual(take(), ['online', 'welcome', 'write state']);
});

test('a dead connection is detected within 10 s for an active user, and within 30 s otherwise', () => {
  for (const [activity, most] of [
    ['active', 10000],
    ['away', 30000],
    ['inactive', 30000],
  ]) {
    const rig = start({ activity });
    rig.online();
    const drop = rig.pass(60000).find((line) => line.endsWith(' drop'));
    assert.ok(Number.parseInt(drop, 10) <= most, `${activity}: ${drop}`);
  }
});

test('becoming active sends a ping at once', () => {
  const rig = start({ activity: 'away' });
  rig.online();
  rig.pass(1000);
  rig.session.setActivity('active', rig.at);
  assert.deepEqual(rig.take(), ['write state', 'write ping']);
  assert.match(rig.pass(9000)[0], /^6000 drop/);
});

test('a responsive connection stays open and is pinged every 3 s', () => {
  const rig = start();
  rig.online();
  const lines = rig.pass(60000, (action) => action.frame?.type === 'ping' && rig.frame({ type: 'pong' }));
  assert.deepEqual(new Set(lines.map((line) => line.split(' ').slice(1).join(' '))), new Set(['write ping']));
  assert.equal(lines.length, 20);
});

test('reconnect backoff has full jitter, grows to 10 s and resets after a stable connection', () => {
  for (const random of [0, 0.999]) {
    const rig = start({ random: () => random });
    rig.online();
    const pauses = [];
    rig.session.closed(1006, '', rig.at);
    for (let i = 0; i < 10; i++) {
      pauses.push(rig.session.due - rig.at);
      rig.pass(pauses[i]);
      rig.session.closed(1006, '', rig.at);
    }
    const most = [200, 400, 800, 1600, 3200, 6400, 10000, 10000, 10000, 10000];
    for (const [i, pause] of pauses.entries()) assert.equal(Math.round(pause), Math.round(most[i] * random));
    while (rig.session.phase !== 'opening') rig.pass(100);
    rig.session.opened(rig.at);
    rig.frame({ type: 'welcome', user: 'ann' });
    rig.at += 6000;
    rig.session.closed(1006, '', rig.at);
    assert.ok(rig.session.due - rig.at <= 200);
  }
});

test('a connection failure without a reason refers to the browser console', () => {
  const { session } = start();
  session.connect(0);
  session.tokenGiven('t', 0);
  session.take();
  session.closed(1006, '', 0); // browsers give no reason
  assert.match(
    session.take().find((action) => action.state === 'offline').error.message,
    /cannot connect to the server; see the browser console/,
  );
});

test('the close code decides whether to stop, reconnect or fetch a new token', () => {
  const after = (code) => {
    const rig = start();
    rig.online();
    rig.at += 10000;
    rig.session.closed(code, '', rig.at);
    const first = rig.take();
    return [...first, ...rig.pass(200).map((line) => line.split(' ')[1])].join(' ');
  };
  assert.equal(after(4001), 'drop closed');
  assert.equal(after(4101), 'drop offline open connecting');
  assert.equal(after(4200), 'drop offline open connecting');
  assert.equal(after(4301), 'drop offline token connecting');
});

test('a token is refreshed before it expires, and a failed refresh is retried', () => {
  const rig = start({ ends: WALL / 1000 + 600, activity: 'away' });
  rig.online();
  const pong = (action) => action.frame?.type === 'ping' && rig.frame({ type: 'pong' });
  assert.deepEqual(
    rig.pass(545000, pong).filter((line) => !line.endsWith('ping')),
    ['540000 token'],
  );
  rig.session.tokenFailed('no network', rig.at);
  assert.ok(rig.pass(11000, pong).some((line) => line.endsWith(' token')));
  rig.session.tokenGiven(token(WALL / 1000 + 1200), rig.at);
  assert.deepEqual(rig.take(), ['write refresh']);
});

test('a token for another user closes the session', () => {
  const rig = start();
  rig.session.connect(0);
  rig.session.tokenGiven('t', 0);
  rig.session.opened(0);
  rig.take();
  rig.frame({ type: 'welcome', user: 'bob' });
  assert.deepEqual(rig.take(), ['drop', 'closed']);
});

test('close code 1009 fails the largest request, and the others are resent', () => {
  const rig = start();
  rig.online();
  const small = rig.session.request({ type: 'send', body: 'hi' }, 0);
  const large = rig.session.request({ type: 'send', body: 'x'.repeat(90000) }, 0);
  rig.take();
  rig.session.closed(1009, '', 0);
  const answers = rig.session.take().filter((action) => action.do === 'answer');
  assert.deepEqual(
    answers.map(({ key, frame }) => [key, frame.name]),
    [[large, 'too_big']],
  );
  rig.pass(300);
  rig.session.opened(rig.at);
  rig.frame({ type: 'welcome', user: 'ann' });
  assert.deepEqual(
    rig.session
      .take()
      .filter((action) => action.frame?.type === 'send')
      .map((action) => action.frame.id),
    [small],
  );
});

test('a request above the frame size limit fails without being sent', () => {
  const rig = start();
  rig.online();
  rig.session.request({ type: 'send', body: 'x'.repeat(2e6) }, 0);
  assert.deepEqual(rig.take(), ['answer']);
});

test('a short rate limit delay pauses all requests', () => {
  const rig = start({ random: () => 0 });
  rig.online();
  const id = rig.session.request({ type: 'send' }, 0);
  rig.take();
  rig.frame({ type: 'error', id, name: 'rate_limited', retry: 'same', afterMs: 2000 });
  rig.session.request({ type: 'read' }, 0);
  assert.deepEqual(rig.take(), ['delayed']);
  assert.deepEqual(rig.pass(2500), ['2000 write send', '2000 write read']);
});

test('requests are paced in order to stay within the rate limit', () => {
  const rig = start({ random: () => 0 });
  rig.online({ rate: 10, burst: 20 });
  const ids = Array.from({ length: 60 }, (_, i) => rig.session.request({ type: 'send', body: `${i}` }, 0));
  let level = 20000; // the server's token bucket, in thousandths of a message
  let last = 0;
  const sent = [];
  const take = ({ frame }) => {
    if (frame?.type !== 'send') return;
    level = Math.min(20000, level + (rig.at - last) * 10) - 1000;
    last = rig.at;
    assert.ok(level >= 0, `message ${sent.length} at ${rig.at}`);
    sent.push(frame.id);
    rig.frame({ type: 'ack', id: frame.id });
  };
  rig.session.take().forEach(take);
  assert.equal(sent.length, 18); // 90% of the burst; the rest is for acks and pings
  rig.pass(6000, (action) => (action.frame?.type === 'ping' ? rig.frame({ type: 'pong' }) : take(action)));
  assert.deepEqual(sent, ids);
});

test('an exhausted daily quota does not delay other requests', () => {
  const rig = start({ random: () => 0 });
  rig.online();
  const id = rig.session.request({ type: 'send', to: 'zoe' }, 0);
  rig.take();
  rig.frame({ type: 'error', id, name: 'rate_limited', retry: 'same', afterMs: 3600000 });
  rig.session.request({ type: 'send', to: 'bob' }, 0);
  assert.deepEqual(rig.take(), ['delayed', 'write send']);
});

test('only entries received on this connection are acknowledged, and a gap causes a reconnect', () => {
  const entry = (inboxSeq) => ({ type: 'message', era: '1', inboxSeq });
  const rig = start({ cursor: { era: '1', inboxSeq: 4, stateSeq: 0 } });
  rig.online();
  rig.frame(entry(5));
  rig.frame(entry(6));
  assert.deepEqual(rig.take(), ['inbox', 'inbox']);
  rig.session.closed(1006, '', 0);
  rig.session.stored({ era: '1', inboxSeq: 6, stateSeq: 0 }, 0);
  rig.pass(200);
  rig.session.opened(rig.at);
  rig.frame({ type: 'welcome', user: 'ann' });
  rig.take();
  assert.deepEqual(rig.pass(100), []);
  rig.frame(entry(5));
  const acks = [];
  rig.pass(100, (action) => action.frame && acks.push(action.frame.inboxSeq));
  assert.deepEqual(acks, [5]);
  rig.frame(entry(6));
  rig.frame(entry(8));
  assert.deepEqual(rig.take(), ['drop', 'offline']);
});
