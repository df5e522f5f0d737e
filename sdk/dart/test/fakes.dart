import 'dart:async';
import 'dart:convert';
import 'dart:io';

import 'package:parley/parley.dart';

import 'encryption.dart';

/// The surroundings of one client: virtual time, a fake socket, and a storage that logs its writes.
class World implements ParleyClock, ParleySocket {
  World({this.wallMs = 1800000000000, Iterable<Map<String, String?>> writes = const []}) : writes = [...writes];

  final List<Map<String, String?>> writes;
  final effects = <Json>[];
  final _timers = <({int at, void Function() callback})>[];
  late Completer<String> token;
  late SocketListener socket;
  late PutListener put;
  late final http = FakeHttp(effects.add);
  late final crypto = FakeCrypto(effects.add);
  bool isDiskFull = false;

  /// How often the time has advanced for a timer.
  int wakeups = 0;
  int _sleptMs = 0;

  @override
  int wallMs;
  @override
  int get elapsedMs => wallMs - _sleptMs;

  /// Advances only the wall clock, as a sleeping phone does.
  void suspend(int ms) {
    wallMs += ms;
    _sleptMs += ms;
  }

  Future<ParleyClient> start(
    String user, {
    double random = 0.5,
    bool inBackground = false,
    int prefetchChats = 0,
    String? directory,
    String? tenant,
    bool pendingInList = false,
    bool threads = false,
    bool resumes = false,
    int fileCacheBytes = 256 << 20,
    CacheLimits limits = (chats: 100, messages: 200),
    EncryptionOptions? encryption,
  }) => ParleyClient.start(
    url: 'http://parley.test',
    user: user,
    tenant: tenant,
    storage: _LoggingStorage(this),
    cacheLimits: limits,
    encryption: encryption,
    clock: this,
    prefetchChats: prefetchChats,
    directory: directory,
    pendingInList: pendingInList,
    threads: threads,
    uploader: resumes ? null : _upload,
    fileTransport: http.start,
    fileCacheBytes: fileCacheBytes,
    inBackground: inBackground,
    random: () => random,
    token: () => _fetchToken(rejected: false),
    freshToken: () => _fetchToken(rejected: true),
    transport: (_, listener) {
      effects.add({'is': 'open'});
      socket = listener;
      return this;
    },
  );

  Future<String> _fetchToken({required bool rejected}) {
    effects.add({'is': 'token', 'rejected': rejected});
    return (token = Completer()).future;
  }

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
    final end = elapsedMs + ms;
    while (true) {
      await Future<void>.delayed(Duration.zero);
      final due = _timers.where((timer) => timer.at <= end);
      if (due.isEmpty) break;
      final next = due.reduce((a, b) => a.at <= b.at ? a : b);
      _timers.remove(next);
      if (next.at > elapsedMs) wakeups++;
      wallMs = next.at + _sleptMs;
      next.callback();
    }
    wallMs = end + _sleptMs;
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
    final timer = (at: elapsedMs + delayMs, callback: callback);
    _timers.add(timer);
    return () => _timers.remove(timer);
  }

  @override
  void send(String text) => effects.add({'is': 'send', 'text': text});

  @override
  void close() => effects.add({'is': 'close'});
}

/// Reports each request as an effect, and takes its response from the commands `http`.
class FakeHttp {
  FakeHttp(this._report);

  final void Function(Json effect) _report;
  final _running = <int, void Function(Json command)>{};
  int _requests = 0;

  void receive(Json command) =>
      (command['end'] == null ? _running[command['id']] : _running.remove(command['id']))?.call(command);

  TransferCall start(TransferRequest request) {
    final (:method, :url, :headers, :body) = request;
    final (id, response, received) = (++_requests, Completer<TransferResponse>(), StreamController<List<int>>());
    final bytes = body == null ? <int>[] : File(body.path).readAsBytesSync().sublist(body.start, body.end);
    _report({
      'is': 'http',
      'id': id,
      'method': method,
      'url': '$url',
      'headers': headers,
      'base64': base64.encode(bytes),
    });
    _running[id] = (command) {
      if (command case {'sent': final int sent}) body?.progress(sent);
      if (command case {'status': final int status}) {
        final headers = (command['headers'] as Json? ?? {}).cast<String, String>();
        response.complete((status: status, headers: headers, body: received.stream));
      }
      if (command case {'base64': final String text}) received.add(base64.decode(text));
      const failure = SocketException('the connection failed');
      if (command['end'] == 'failed')
        response.isCompleted ? received.addError(failure) : response.completeError(failure);
      if (command['end'] != null) received.close();
    };
    void close() {
      if (_running.containsKey(id)) _report({'is': 'http_abort', 'id': id});
      receive({'id': id, 'end': 'failed'});
    }

    return (response: response.future, close: close);
  }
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
    final size = rows.values.nonNulls.fold(0, (sum, row) => sum + row.length);
    _world.effects.add({'is': 'write', 'size': size});
  }
}
