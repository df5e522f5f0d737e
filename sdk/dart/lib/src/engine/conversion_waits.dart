import '../errors.dart';
import '../model.dart';
import 'context.dart';
import 'requests.dart';

/// The uploads outside the outbox that wait until the conversion of their chat has succeeded or failed.
final class ConversionWaits {
  ConversionWaits(this._context, this._gate) : _alarm = Alarm(_context);

  final Context _context;
  final Gate _gate;
  final Alarm _alarm;
  var _waits = <({Json frame, int deadline, Reply<void> reply})>[];

  void add(Json frame, Reply<void> reply) =>
      _waits.add((frame: frame, deadline: _context.now + queryTimeoutMs, reply: reply));

  void step() {
    final all = _waits;
    _waits = [];
    for (final wait in all) {
      if (!_gate.overtakesConversion(wait.frame)) {
        wait.reply.done(null);
      } else if (wait.deadline <= _context.now) {
        wait.reply.fail(const ClientException(ErrorKind.offline, 'the server did not convert the chat in time'));
      } else {
        _waits.add(wait);
        _alarm.setWithin(wait.deadline - _context.now);
      }
    }
  }
}
