import 'dart:io';
import 'dart:isolate';

import 'errors.dart';
import 'sqlite_file.dart';
import 'storage.dart';

typedef _Work = Object? Function(SqliteFile);

/// Stores the rows in an SQLite file. Another isolate does the I/O, so the UI does not wait for the disk.
///
/// [load] locks the file until [close], and waits up to 10 s for that lock. It replaces a damaged file.
final class SqliteStorage implements ParleyStorage {
  /// [library] is the name or path of libsqlite3. An Android app must bundle that library.
  SqliteStorage(this.path, {String? library}) : _library = library ?? _defaultLibrary;

  final String path;
  final String _library;
  Future<SendPort>? _worker;

  @override
  Future<Map<String, String>> load() async =>
      await _ask(await (_worker ??= _spawn(_library, path)), _load) as Map<String, String>;

  @override
  Future<void> write(Map<String, String?> rows) async => _ask(await _worker!, _writing(rows));

  @override
  Future<void> close() async {
    final started = _worker;
    _worker = null;
    if (started == null) return;
    final worker = await started;
    await _ask(worker, _close);
    Isolate.current.removeOnExitListener(worker);
    worker.send(null);
  }
}

// These are top-level functions, so that a message to the worker captures nothing else.
Object? _load(SqliteFile file) => file.load();

Null _close(SqliteFile file) {
  file.close();
}

_Work _writing(Map<String, String?> rows) => (file) {
  file.write(rows);
  return null;
};

Future<SendPort> _spawn(String library, String path) async {
  final ready = ReceivePort();
  await Isolate.spawn(_serve, (ready.sendPort, library, path));
  final worker = await ready.first as SendPort;
  Isolate.current.addOnExitListener(worker); // a killed isolate must not keep the lock
  return worker;
}

Future<Object?> _ask(SendPort worker, _Work work) async {
  final response = ReceivePort();
  worker.send((response.sendPort, work));
  final Object? result = await response.first;
  return result is ParleyException ? throw result : result;
}

/// Owns the connection until it receives null.
Future<void> _serve((SendPort, String, String) arguments) async {
  final (ready, library, path) = arguments;
  final file = SqliteFile(library, path);
  final requests = ReceivePort();
  ready.send(requests.sendPort);
  await for (final (response, work) in requests.takeWhile((one) => one != null).cast<(SendPort, _Work)>()) {
    try {
      response.send(work(file));
    } catch (error) {
      response.send(storageError(error));
    }
  }
  file.close();
}

String get _defaultLibrary => switch (Platform.operatingSystem) {
  'ios' || 'macos' => '/usr/lib/libsqlite3.dylib',
  'android' => 'libsqlite3.so',
  'windows' => 'winsqlite3.dll',
  _ => 'libsqlite3.so.0',
};
