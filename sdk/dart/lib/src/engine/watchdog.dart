import 'dart:math';

import 'context.dart';

const _silenceMs = 1000; // minimum wait before the ping
const _pongMs = 3000; // minimum wait after the ping
const _calmMs = 60000; // each timeout doubles the next one, until none has occurred for this long

/// Detects a dead connection sooner than the heartbeat does, with a ping when a request is followed by silence. The
/// edge answers pings itself, so a slow shard or webhook does not cause a reconnect.
final class Watchdog {
  Watchdog(this._context, this._ping, this._transferMs, this._onDead);

  final Context _context;
  final void Function() _ping;
  final int Function() _transferMs; // the time to allow for data that is ahead of the ping or pong
  final void Function() _onDead;
  late final Alarm _alarm = Alarm(_context, () => hasPinged ? _timeOut() : probe());
  bool hasPinged = false;
  int roundTripMs = 0;
  int _since = 0;
  int _timeouts = 0;
  int _calmAt = 0;

  int get timeoutMs => max(_pongMs, 4 * roundTripMs);

  /// Records that a response is outstanding.
  void expect() {
    if (_alarm.isSet) return;
    _since = _context.now;
    _alarm.set(max(_silenceMs, 2 * roundTripMs));
  }

  void probe() {
    if (hasPinged) return;
    if (_context.now >= _calmAt) _timeouts = 0;
    hasPinged = true;
    _since = _context.now;
    _alarm.set((timeoutMs + _transferMs()) << _timeouts);
    _ping();
  }

  /// The estimate rises at once, and falls gradually.
  void received() {
    final sample = _context.now - _since;
    if (_alarm.isSet && sample > 0) roundTripMs = max(sample, (3 * roundTripMs + sample) ~/ 4);
    stop();
  }

  void stop() {
    hasPinged = false;
    _alarm.cancel();
  }

  void _timeOut() {
    _timeouts++;
    _calmAt = _context.now + _calmMs;
    _onDead();
  }
}
