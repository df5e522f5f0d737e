import 'dart:async';

import '../clock.dart';
import '../errors.dart';

const _timeoutMs = 30000;
const _timedOut = ClientException(ErrorKind.offline, 'the recoveryKey callback has not returned');

/// Calls the application's `recoveryKey`. The library's later calls wait for the answer, so each request has a timeout.
/// A late result answers the next request, because the callback may be waiting for the user.
final class RecoveryKeySource {
  RecoveryKeySource(this._callback, this._clock);

  final FutureOr<String> Function() _callback;
  final ParleyClock _clock;
  var _first = Completer<String>(); // the first result of the calls since the last answer
  Completer<void>? _request;
  void Function()? _cancelTimer;

  Future<String> fetch() async {
    final first = _first;
    if (!first.isCompleted) await _call(first);
    _first = Completer();
    return first.future;
  }

  void close() => _cancelTimer?.call();

  Future<void> _call(Completer<String> first) {
    final request = _request = Completer();
    void fail(Object error) {
      if (!request.isCompleted) request.completeError(error);
    }

    Future.sync(_callback).then((key) {
      if (first.isCompleted) return;
      first.complete(key);
      if (_request case final newest? when !newest.isCompleted) newest.complete();
    }, onError: fail);
    final cancelTimer = _cancelTimer = _clock.schedule(_timeoutMs, () => fail(_timedOut));
    return request.future.whenComplete(cancelTimer);
  }
}
