import 'dart:async';
import 'dart:io';
import 'dart:typed_data';

import 'download.dart';
import 'engine/engine.dart';
import 'engine/file_cache.dart';
import 'engine/requests.dart';
import 'errors.dart';
import 'file_transport.dart';
import 'models.g.dart';
import 'shell.dart';

const _chunkBytes = 65536;
const _gone = ClientException(ErrorKind.notFound, 'the message no longer has this file');
const _lostCopy = FileSystemException('the file has left the cache');

/// Serves attachments from the file cache, and downloads what it lacks. The readers of a file share one download, and
/// follow the cached file as it grows.
final class Downloads {
  Downloads(this._shell, this._server, this._transport);

  final Shell _shell;
  final Uri _server;
  final FileTransport _transport;
  final _filling = <CachedFile, _Filling>{};
  final _direct = <Download, DownloadRequest>{};

  Engine get _engine => _shell.engine;

  Stream<List<int>> read(DownloadRequest source) async* {
    _check(source);
    final file = _use(source);
    final copy = file == null ? null : _shell.files.open(file.id);
    if (copy != null) {
      yield* _readCached(source, file!, copy);
    } else {
      if (file != null) _drop(file);
      yield* _engine.files.isPicture(source) ? _readPicture(source) : _readDirectly(source);
    }
  }

  /// Call it after each step. It ends the downloads that the step has made pointless.
  void update() {
    for (final MapEntry(key: file, value: filling) in _filling.entries) {
      if (_shell.stopReason != null || !_engine.files.has(file)) filling.download.abort(_shell.stopReason ?? _lostCopy);
    }
    for (final MapEntry(key: download, value: source) in _direct.entries) {
      if (_problemOf(source) case final problem?) download.abort(problem);
    }
  }

  CachedFile? _use(DownloadRequest source, {int? size}) {
    CachedFile? file;
    _shell.run(() => file = _engine.files.use(source, size: size));
    return file;
  }

  void _drop(CachedFile file) => _shell.run(() => _engine.files.drop(file));

  /// Returns false if the file cannot stay in the cache.
  bool _reserve(CachedFile file) {
    if (!file.hasRoom) _shell.run(() => _engine.files.reserve(file));
    return file.hasRoom && _engine.files.has(file);
  }

  ParleyException? _problemOf(DownloadRequest source) =>
      _shell.obstacle ?? (_engine.files.messageOf(source.chat, source.seq)?.deleted == true ? _gone : null);

  void _check(DownloadRequest source) {
    if (_problemOf(source) case final problem?) throw problem;
  }

  Download _download(DownloadRequest source, int offset) =>
      Download(_transport, _shell.clock, () => _newUrl(source), _engine.files.sizeOf(source), offset);

  Future<Uri> _newUrl(DownloadRequest source) async {
    final link = await _shell.call<FileLink>(
      (reply) => _engine.session.requests.ask(source, reply.done, reply.fail, timeoutMs: queryTimeoutMs),
    );
    return resolveLink(_server, link);
  }

  Stream<List<int>> _readDirectly(DownloadRequest source, [int offset = 0]) async* {
    _check(source);
    final download = _download(source, offset);
    _direct[download] = source;
    try {
      yield* download.run();
    } finally {
      _direct.remove(download);
    }
  }

  /// A chat's summary does not give the size of its picture, so the cache can take that file only at the end.
  Stream<List<int>> _readPicture(DownloadRequest source) async* {
    final all = BytesBuilder(copy: false);
    var size = 0;
    await for (final chunk in _readDirectly(source)) {
      if (_engine.files.fits(size += chunk.length)) all.add(chunk);
      yield chunk;
    }
    if (_engine.files.sizeOf(source) != null) return; // another call has been faster
    if (_use(source, size: size) case final file? when _reserve(file)) _shell.files.store(file.id, all.takeBytes());
  }

  Stream<List<int>> _readCached(DownloadRequest source, CachedFile file, RandomAccessFile copy) async* {
    var offset = 0;
    _Filling? filling;
    try {
      if (!_engine.files.has(file)) throw _lostCopy;
      if (copy.lengthSync() < file.size) (filling = _filling[file] ?? _fill(source, file)).readers++;
      while (offset < file.size) {
        _check(source);
        final chunk = (copy..setPositionSync(offset)).readSync(_chunkBytes);
        offset += chunk.length;
        if (chunk.isNotEmpty) {
          yield chunk;
        } else {
          await (filling ?? (throw _lostCopy)).grown();
        }
      }
    } on FileSystemException catch (error) {
      // A full disk costs only the copy. After a loss of access, the server rejects the new download.
      if (error != _lostCopy) _shell.log('file_cache_failed', '$error');
      _drop(file);
      yield* _readDirectly(source, offset);
    } finally {
      copy.closeSync();
      if (filling != null && --filling.readers == 0) _stop(file, filling);
    }
  }

  _Filling _fill(DownloadRequest source, CachedFile file) {
    final copy = File(_shell.files.pathOf(file.id)).openSync(mode: FileMode.writeOnlyAppend);
    final filling = _filling[file] = _Filling(_download(source, copy.lengthSync()));
    file.isFilling = true;
    Future<void> run() async {
      try {
        await for (final chunk in filling.download.run()) {
          if (_filling[file] != filling) return; // the next download appends to the file
          if (!_reserve(file)) throw _lostCopy;
          copy.writeFromSync(chunk);
          filling.wake();
        }
      } catch (error) {
        if ((filling.download.isOtherFile || error is ServerException) && _filling[file] == filling) _drop(file);
        filling.error = error;
      } finally {
        filling.error ??= _lostCopy; // for a reader that still lacks bytes
        copy.closeSync();
        _stop(file, filling);
      }
    }

    run();
    return filling;
  }

  void _stop(CachedFile file, _Filling filling) {
    filling.download.abort(const ClientException(ErrorKind.cancelled, 'the download has no reader'));
    filling.wake();
    if (_filling[file] != filling) return;
    _filling.remove(file);
    file.isFilling = false;
    if (!file.hasRoom) _drop(file);
  }
}

/// A download into the cache.
final class _Filling {
  _Filling(this.download);

  final Download download;
  int readers = 0;
  Object? error;
  var _change = Completer<void>();

  /// Waits for more bytes.
  Future<void> grown() => error == null ? _change.future : Future.error(error!);

  void wake() {
    _change.complete();
    _change = Completer();
  }
}
