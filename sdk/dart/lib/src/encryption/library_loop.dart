import 'dart:async';
import 'dart:convert';

import '../engine/context.dart';
import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import 'options.dart';

/// Performs one of the library's requests.
typedef Ask = Future<Json> Function(String type, Json fields);

const _closed = ClientException(ErrorKind.closed, 'the client is closed');

/// The server's errors have a code.
ParleyException libraryError(Json json) {
  final frame = ErrorFrame.fromJson(json);
  return frame.code > 0 ? ServerException(frame) : ClientException.named(frame.name, frame.message);
}

/// Makes one call that needs no key file, in an instance of its own.
Future<Json> callOnce(CryptoLibrary library, String name, Json args) {
  final loop = LibraryLoop(library);
  return loop.call(name, args).whenComplete(loop.close);
}

/// Runs the steps of one instance of the library (sdk/crypto/API.md).
final class LibraryLoop {
  LibraryLoop(this._library, {this.ask, this.onEvent, this.onWake});

  final CryptoLibrary _library;
  final Ask? ask;
  final void Function(String event, Json detail)? onEvent;
  final void Function(int ms)? onWake;
  final _calls = <int, Reply<Json>>{};
  CryptoInstance? _instance;
  var _steps = Future<void>.value();
  Future<void>? _closing;
  int _lastId = 0;

  /// Unlike a future, [reply] runs before the step's later items are handled.
  void start(String name, Json args, [Reply<Json>? reply]) {
    if (_closing != null) return reply?.fail(_closed);
    if (reply != null) _calls[++_lastId] = reply;
    _step({if (reply != null) 'id': _lastId, 'call': name, 'args': args});
  }

  Future<Json> call(String name, [Json args = const {}]) {
    final result = Completer<Json>();
    start(name, args, (done: result.complete, fail: result.completeError));
    return result.future;
  }

  /// Completes when the instance has released its key file.
  Future<void> close() {
    _closing ??= _steps.then((_) => _instance?.close());
    _failAll(_closed);
    return _closing!;
  }

  void _step(Json input) {
    final text = jsonEncode(input);
    _steps = _steps.then((_) async {
      if (_closing != null) return;
      final List<Json> items;
      try {
        items = readList(jsonDecode(await (_instance ??= _library.create()).step(text)));
      } catch (error) {
        // The library reports its own failures as items, so it has not been loaded.
        return _failAll(ClientException(ErrorKind.unsupported, 'the encryption library does not run: $error'));
      }
      // A handler's exception reaches the zone, and must not end the later steps.
      items.takeWhile((_) => _closing == null).forEach(Zone.current.bindUnaryCallbackGuarded(_handle));
    });
  }

  void _handle(Json item) => switch (item) {
    {'id': final int id, 'ask': final String type} => _perform(id, type, item['fields'] as Json? ?? const {}),
    {'event': final String event} => onEvent?.call(event, item['detail'] as Json? ?? const {}),
    {'wake_ms': final int ms} => onWake?.call(ms),
    {'error': final Json error} => _calls.remove(item['id'])?.fail(libraryError(error)),
    _ => _calls.remove(item['id'])?.done(item['result'] as Json? ?? const {}),
  };

  Future<void> _perform(int id, String type, Json fields) async {
    try {
      _step({'id': id, 'reply': await ask!(type, fields)});
    } catch (error) {
      _step({
        'id': id,
        'failed': error is ServerException ? error.frame : ErrorFrame(name: 'offline', message: '$error'),
      });
    }
  }

  void _failAll(ParleyException error) {
    final replies = _calls.values.toList();
    _calls.clear();
    for (final reply in replies) {
      reply.fail(error);
    }
  }
}
