import 'dart:async';
import 'dart:math';

import 'clock.dart';
import 'encryption/encrypted_files.dart';
import 'encryption/keyring.dart';
import 'engine/context.dart';
import 'engine/engine.dart';
import 'errors.dart';
import 'model.dart';
import 'outbox_files.dart';
import 'rows.dart';
import 'transport.dart';
import 'views.dart';

/// Does the engine's I/O. Events that occur during a storage write share the next write.
final class Shell {
  Shell(this.engine, this._storage, this.files, this.clock, this._connect, this._token, this._freshToken, this._log);

  final Engine engine;
  final ParleyClock clock;
  final OutboxFiles files;
  final Rows _storage;
  final void Function(String event, String detail)? _log;
  final ParleySocket Function(SocketListener) _connect;
  final FutureOr<String> Function() _token, _freshToken;

  /// Ends when the shell has stopped.
  final events = StreamController<Model>.broadcast();

  /// Called after each step, with the IDs of the changed chats.
  late final void Function(Set<String> changed) onStep;

  /// Called when the engine's timer has woken the client up.
  void Function()? onTimer;

  /// Set with the option `encryption`.
  Keyring? keyring;
  EncryptedFiles? encryptedFiles;

  final _calls = <Completer<Object?>>{};
  var _results = <void Function()>[];
  ParleySocket? _socket;
  void Function()? _cancelTimer;
  Future<void>? _draining, _stopping, _queue;
  bool _isDirty = false;
  ParleyException? stopReason;
  Connection? _logged;

  /// Why the client accepts no call.
  ParleyException? get obstacle => stopReason ?? engine.session.tenant.refusal;

  /// A failure of the application's hook must not stop the client.
  void log(String event, String detail) => Future.sync(() => _log?.call(event, detail)).ignore();

  /// Passes an event or call to the engine, and schedules a step. Does nothing once the shell is stopping.
  void run(void Function() work) {
    if (stopReason != null) return;
    _setTime();
    _isDirty = true;
    _draining ??= Future.microtask(_drain);
    work();
  }

  /// Like [run], for work with a result. The result is delivered after its effects are stored.
  /// With [hurries], the work does not wait for the long backoff of the background.
  Future<T> call<T>(void Function(Reply<T>) work, {bool hurries = true}) {
    if (obstacle case final reason?) return Future.error(reason);
    final call = Completer<T>();
    void later(void Function() complete) => _results.add(() => _calls.remove(call) ? complete() : null);
    void fail(ParleyException error) => later(() {
      log('call_failed', error.name);
      call.completeError(error);
    });
    void done(T value) {
      if (engine.session.tenant.refusal case final error?) return fail(error); // the value may come from the cache
      later(() => call.complete(value));
    }

    if (hurries) run(engine.session.shortenBackoff);
    run(() => work((done: done, fail: fail)));
    _calls.add(call);
    return call.future;
  }

  /// Starts [work] after [prepare], and after all earlier work has started. This keeps the order of the application's
  /// calls while a file is being copied.
  Future<T> inOrder<T>(Future<T> Function() work, {Future<void> Function()? prepare}) {
    if (_queue == null && prepare == null) return work();
    late final Future<T> result;
    final started = Future<void>.value(_queue).then((_) async {
      if (prepare != null && obstacle != null) throw obstacle!;
      await prepare?.call();
      result = work()..ignore();
    });
    final queue = _queue = started.then<void>((_) {}, onError: (_) {});
    queue.then((_) => identical(_queue, queue) ? _queue = null : null);
    return started.then((_) => result);
  }

  /// [last] runs after the last step, while the storage is still open.
  Future<void> stop([Future<void> Function(Rows)? last]) {
    run(engine.session.disconnect);
    stopReason ??= const ClientException(ErrorKind.closed, 'the client is closed');
    return _stopping ??= _release(last);
  }

  Future<void> _release(Future<void> Function(Rows)? last) async {
    await _draining;
    _cancelTimer?.call();
    _socket?.close();
    files.abortAll();
    for (final call in _calls) {
      call.completeError(stopReason!);
    }
    try {
      await keyring?.close();
      await last?.call(_storage);
    } catch (error) {
      throw storageError(error);
    } finally {
      unawaited(events.close());
      await _storage.close();
    }
  }

  void _publish(Set<String> changed) {
    final connection = engine.session.connection;
    final (:status, :live, :error) = connection;
    if (connection != _logged) log('connection', [live ? 'live' : status.name, ?error].join(', '));
    _logged = connection;
    onStep(changed);
  }

  void _setTime() => engine.context
    ..now = clock.elapsedMs
    ..wallMs = clock.wallMs;

  Future<void> _drain() async {
    try {
      while (_isDirty) {
        _isDirty = false;
        _setTime();
        final (:rows, :actions, :changed) = engine.step();
        final results = _results;
        _results = [];
        if (rows.isNotEmpty && !await _write(rows)) return;
        actions.forEach(_execute);
        _publish(changed);
        for (final deliver in results) {
          deliver();
        }
      }
      _cancelTimer?.call();
      if (engine.context.due case final due?) _cancelTimer = clock.schedule(max(0, due - clock.elapsedMs), _wake);
    } finally {
      _draining = null;
    }
  }

  void _wake() {
    run(() {});
    onTimer?.call();
  }

  /// A failure stops the client, because it must neither acknowledge nor send what it has not stored.
  Future<bool> _write(Map<String, String?> rows) async {
    try {
      await _storage.write(rows);
      return true;
    } catch (error) {
      stopReason = storageError(error);
      engine.session.disconnect(stopReason);
      _publish(const {});
      stop().ignore();
      return false;
    }
  }

  void _execute(Action action) {
    switch (action) {
      case FetchToken():
        Future.sync(engine.session.isTokenRejected ? _freshToken : _token).then(
          (token) => run(() => engine.session.tokenGiven(token)),
          onError: (Object error) => run(
            () => error is SessionEnded
                ? engine.session.disconnect(ClientException(ErrorKind.noToken, '$error'))
                : engine.session.tokenFailed('$error'),
          ),
        );
      case OpenSocket(:final number):
        _open(number);
      case CloseSocket():
        _socket?.close();
        _socket = null;
      case SendText(:final text):
        _socket?.send(text);
      case Emit(:final event):
        events.add(event);
      case StartPut():
        files.put(action, run);
      case AbortPut(:final put):
        files.abort(put);
      case DeleteFile(:final file):
        files.delete(file);
      case CallLibrary():
        keyring!.execute(action);
      case FileAction():
        encryptedFiles!.execute(action);
      case Log(:final event, :final detail):
        log(event, detail);
    }
  }

  void _open(int number) {
    final session = engine.session;
    void ifCurrent(void Function() work) => session.socket == number ? run(work) : null;
    _socket = _connect((
      opened: () => ifCurrent(() => session.opened(inflates: _socket is IoSocket)),
      received: (text) => ifCurrent(() => session.received(text)),
      closed: (code, reason) => ifCurrent(() {
        _socket = null;
        session.closed(code, reason);
      }),
    ));
  }
}
