import '../views.dart';
import 'cache.dart';
import 'context.dart';
import 'session.dart';

/// The last part of `flush`: lets the encryption library deliver the keys that members have missed.
final class KeyFlush {
  KeyFlush(this._context, this._session, this._cache);

  final Context _context;
  final Session _session;
  final Cache _cache;
  Object? _attempt;
  bool _hasEnded = false;

  /// Returns true when the library is done. [isDue] means that a flush waits, and that the outbox is idle.
  bool step({required bool isDue}) {
    final isDone = isDue && (_hasEnded || !_context.encrypts || _cache.encrypted.chats.isEmpty);
    if (isDone || !isDue) {
      _attempt = null;
      _hasEnded = false;
    } else if (_attempt == null && !_isConnecting) {
      final attempt = _attempt = Object();
      void end(Object? _) => _hasEnded |= _attempt == attempt;
      _context.act(CallLibrary('flush_keys', const {}, (done: end, fail: end)));
    }
    return isDone;
  }

  /// The library would give up just before the connection is ready.
  bool get _isConnecting {
    final (:status, :live, error: _) = _session.connection;
    return !live && (status == ConnectionStatus.connecting || status == ConnectionStatus.online);
  }
}
