import 'dart:async';
import 'dart:io';

import 'package:parley/parley.dart';

/// The surroundings of one client: virtual time, a fake socket, and a storage that logs its writes.
class World implements ParleyClock, ParleySocket {
  World({this.wallMs = 1800000000000, Iterable<Map<String, String?>> writes = const []}) : writes = [...writes];

  final List<Map<String, String?>> writes;
  final effects = <Json>[];
  final _timers = <({int at, void Function() callback})>[];
  late Completer<String> token;
  late SocketListener socket;
  late PutListener put;
  bool isDiskFull = false;

  @override
  int wallMs;
  @override
  int get elapsedMs => wallMs;

  Future<ParleyClient> start(
    String user, {
    double random = 0.5,
    bool inBackground = false,
    int prefetchChats = 0,
    String? directory,
    CacheLimits limits = (chats: 100, messages: 200),
  }) => ParleyClient.start(
    url: 'http://parley.test',
    user: user,
    storage: _LoggingStorage(this),
    cacheLimits: limits,
    clock: this,
    prefetchChats: prefetchChats,
    directory: directory,
    uploader: _upload,
    inBackground: inBackground,
    random: () => random,
    token: () {
      effects.add({'is': 'token'});
      return (token = Completer()).future;
    },
    transport: (_, listener) {
      effects.add({'is': 'open'});
      socket = listener;
      return this;
    },
  );

  void Function() _upload(FilePut file, PutListener listener) {
    final text = File(file.path).readAsStringSync();
    effects.add({
      'is': 'put',
      'url': '${file.url}',
      'content_type': file.contentType,
      'write_once': file.writeOnce,
      'text': text,
    });
    put = listener;
    return () => effects.add({'is': 'abort'});
  }

  /// Advances the time, and returns when the client is idle.
  Future<void> run([int ms = 0]) async {
    final end = wallMs + ms;
    while (true) {
      await Future<void>.delayed(Duration.zero);
      final due = _timers.where((timer) => timer.at <= end);
      if (due.isEmpty) break;
      final next = due.reduce((a, b) => a.at <= b.at ? a : b);
      _timers.remove(next);
      wallMs = next.at;
      next.callback();
    }
    wallMs = end;
  }

  /// Runs the client until [call] has ended, which may need real I/O.
  Future<T> complete<T>(Future<T> call) async {
    var hasEnded = false;
    call.whenComplete(() => hasEnded = true).ignore();
    while (!hasEnded) {
      await run();
    }
    return call;
  }

  @override
  void Function() schedule(int delayMs, void Function() callback) {
    final timer = (at: wallMs + delayMs, callback: callback);
    _timers.add(timer);
    return () => _timers.remove(timer);
  }

  @override
  void send(String text) => effects.add({'is': 'send', 'text': text});

  @override
  void close() => effects.add({'is': 'close'});
}

class _LoggingStorage extends MemoryStorage {
  _LoggingStorage(this._world) {
    _world.writes.forEach(super.write);
  }

  final World _world;

  @override
  Future<void> write(Map<String, String?> rows) async {
    final idle = Completer<void>();
    _world.schedule(0, idle.complete);
    await idle.future;
    if (_world.isDiskFull) throw Exception('the disk is full');
    _world.writes.add(rows);
    _world.effects.add({'is': 'write'});
  }
}
