import 'dart:async';
import 'dart:convert';
import 'dart:io';

import '../engine/context.dart';
import '../errors.dart';
import '../file_system.dart';
import '../http_api.dart';
import '../model.dart';
import '../shell.dart';
import '../value_stream.dart';
import 'library_loop.dart';
import 'options.dart';
import 'recovery_key.dart';
import 'types.dart';

const _openMs = 5000; // how long received messages wait for the store key, before they become placeholders
const _logOutTime = Duration(seconds: 3);
const _loading = (state: EncryptionState.loading, recovery: false, error: null);

/// The client's instance of the library: opens the key file, and passes on the library's requests and events.
final class Keyring {
  Keyring(this._shell, this._options, this._path) {
    if (_options.recoveryKey case final callback?) _recoveryKey = RecoveryKeySource(callback, _shell.clock);
    _open().ignore();
  }

  final Shell _shell;
  final EncryptionOptions _options;
  final String _path;
  late final _loop = LibraryLoop(_options.library, ask: _ask, onEvent: _handle, onWake: _wakeAfter);
  late final status = Computed(() => _status);
  RecoveryKeySource? _recoveryKey;
  EncryptionStatus _status = _loading;
  Future<void>? _opening; // null after a failure, so that the next use tries again
  var _attemptEnded = Completer<void>(); // or is taking too long
  bool _isOpen = false;
  var _storingPreviewKeys = Future<void>.value();
  void Function()? _cancelWake;

  /// Fails if the key file cannot be opened.
  Future<Json> call(String name, [Json args = const {}]) => _open().then((_) => _loop.call(name, args));

  void execute(CallLibrary action) {
    final CallLibrary(:name, :args, :reply) = action;
    void done(Json result) => _shell.run(() => reply?.done(result));
    void fail(ParleyException error) => _shell.run(() => reply?.fail(error));
    void start([Object? _]) => _loop.start(name, args, reply == null ? null : (done: done, fail: fail));
    if (_isOpen) return start();
    switch (name) {
      case 'decrypt' || 'flush' || 'flush_keys':
        _attemptEnded.future.then(start);
      case 'encrypt' || 'loaded' || 'convert_again':
        _open().then(start, onError: (Object error) => fail(ClientException.named('locked', '$error')));
      default:
        if (name == 'connected' || name == 'wake') _open().ignore();
        start();
    }
  }

  Future<void> discardKeyFile() async {
    do {
      if (await _open().then((_) => true, onError: (_) => false)) {
        throw const ClientException(ErrorKind.conflict, 'the key file is readable; call reset or logout instead');
      }
    } while (_opening != null);
    if (_shell.stopReason case final reason?) throw reason;
    await (_opening = _attempt(erases: true));
  }

  Future<void> close() {
    _cancelWake?.call();
    _recoveryKey?.close();
    _endAttempt(_attemptEnded);
    status.close();
    return _loop.close();
  }

  /// Call it after [close].
  Future<void> erase() async {
    await _storePreviewKeys(null);
    try {
      await callOnce(_options.library, 'erase', {'path': _path});
    } on ParleyException {
      // A missing library must not prevent a logout.
      for (final file in [File(_path), File('$_path-wal')]) {
        unlessGone(file.deleteSync);
      }
    }
  }

  /// Tries to remove this device from the user's directory, so that it gets no more keys.
  Future<void> logOut(Uri server) async {
    final token = _shell.engine.session.credentials['token'];
    if (token is! String) return;
    final http = HttpClient();
    final loop = LibraryLoop(
      _options.library,
      ask: HttpApi(http, server, _shell.engine.context.user, _shell.engine.session.tenant.record, () => token).send,
    );
    try {
      await loop.call('log_out', {'login': _shell.engine.session.device}).timeout(_logOutTime);
    } on Exception catch (error) {
      _shell.log('encryption_device_kept', '$error');
    } finally {
      http.close(force: true);
      await loop.close();
    }
  }

  Future<void> _open() => _opening ??= _attempt();

  Future<void> _attempt({bool erases = false}) async {
    final ended = _attemptEnded = Completer();
    final cancelTimer = _shell.clock.schedule(_openMs, () => _endAttempt(ended));
    ended.future.then((_) => cancelTimer());
    final failed = _status;
    try {
      final storeKey = await Future.sync(_options.storeKey); // first, because a locked Keychain is not a lost key
      if (erases) await callOnce(_options.library, 'erase', {'path': _path});
      await _loop.call('open', _openArguments(storeKey));
      _isOpen = true;
      if (_status == failed) _setStatus(_loading);
    } catch (cause) {
      final error = cause is ParleyException ? cause : ClientException.named('locked', 'no store key: $cause');
      _opening = null;
      _setStatus((state: EncryptionState.loading, recovery: false, error: error));
      throw error;
    } finally {
      _endAttempt(ended);
    }
    _shell.run(_shell.engine.outbox.resume);
  }

  void _endAttempt(Completer<void> ended) => ended.isCompleted ? null : ended.complete();

  Json _openArguments(List<int> storeKey) => {
    'user': _shell.engine.context.user,
    'login': _shell.engine.session.device,
    'path': _path,
    'store_key': base64.encode(storeKey),
    'recovery': _options.recoveryKey != null ? 'provided' : (_options.recovery ? 'generated' : 'disabled'),
    'keep_sessions': _options.keepSessions,
    'lazy': _options.lazy && _shell.engine.cache.encrypted.chats.isEmpty,
  };

  /// The reply follows the storage write, so the library never counts on a message that a crash could lose.
  Future<Json> _ask(String type, Json fields) async => type == 'recovery_key'
      ? {'key': await _recoveryKey!.fetch()}
      : await _shell.call(hurries: false, (reply) => _shell.engine.libraryRequests.answer(type, fields, reply));

  void _handle(String event, Json detail) {
    switch (event) {
      case 'status':
        final state = EncryptionState.values.byName(detail['state'] as String);
        _setStatus((
          state: state,
          recovery: detail['recovery'] == true,
          error: readModel(detail['error'], libraryError),
        ));
      case 'resume':
        _shell.run(_shell.engine.outbox.resume);
      case 'preview_keys':
        _storePreviewKeys(detail['keys'] as String?);
      case 'rebuilt':
        _shell.log('key_file_rebuilt', 'the key file was damaged; keys and verifications may be lost');
      case 'identity':
        _shell.events.add(EncryptionIdentity.fromJson(detail));
      case 'approval':
        _shell.events.add(EncryptionApproval.fromJson(detail));
      case 'recipients':
        _shell.events.add(KeyRecipients.fromJson(detail));
      case 'missed_keys':
        _shell.events.add(MissedKeys.fromJson(detail));
      case 'keys_dropped':
        _shell.log('keys_dropped', '${detail['count']}');
        _shell.events.add(DroppedKeys.fromJson(detail));
    }
  }

  void _setStatus(EncryptionStatus next) {
    if (_shell.stopReason == null) status.publishIfNew(_status = next);
  }

  Future<void> _storePreviewKeys(String? keys) => _storingPreviewKeys = _storingPreviewKeys
      .then<void>((_) => _options.onPreviewKeys?.call(keys))
      .catchError((Object error) => _shell.log('preview_keys_failed', '$error'));

  void _wakeAfter(int ms) {
    _cancelWake?.call();
    _cancelWake = _shell.clock.schedule(ms, () => _loop.start('wake', const {}));
  }
}
