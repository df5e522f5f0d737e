import 'dart:io';

import 'engine/context.dart';
import 'engine/outbox_item.dart';
import 'errors.dart';
import 'file_system.dart';
import 'model.dart';
import 'models.g.dart';
import 'uploader.dart';

/// A file for `ParleyClient.send`. [preview] marks a thumbnail of the preceding file.
final class OutgoingFile {
  OutgoingFile(List<int> this._bytes, {required this.contentType, this.name, this.width, this.height, this.preview})
    : _path = null;

  /// The file at this path must remain until the message is in `pending`.
  OutgoingFile.at(String this._path, {required this.contentType, this.name, this.width, this.height, this.preview})
    : _bytes = null;

  final List<int>? _bytes;
  final String? _path;
  final String contentType;
  final String? name;
  final int? width, height;
  final bool? preview;
}

/// Keeps the copies of the pending messages' files, and runs their PUTs.
final class OutboxFiles {
  OutboxFiles(String? folder, this._server, this._uploader) : _folder = folder == null ? null : Directory(folder);

  final Directory? _folder;
  final Uri _server;
  final Uploader _uploader;
  final _aborts = <StartPut, void Function()?>{};

  String pathOf(String id) => '${_folder?.path}/$id';

  /// Copies all of [files] or none.
  Future<List<StoredFile>> copy(List<OutgoingFile> files) async {
    if (_folder == null) throw const ClientException(ErrorKind.invalid, 'to send files, pass a directory to start');
    final ids = [for (final _ in files) newId()];
    try {
      await _folder.create(recursive: true);
      return [for (final (i, file) in files.indexed) await _copy(file, ids[i])];
    } on FileSystemException catch (error) {
      ids.forEach(delete);
      throw storageError(error);
    }
  }

  void delete(String id) {
    try {
      File(pathOf(id)).deleteSync();
    } on FileSystemException {
      // The next start tries again.
    }
  }

  /// Deletes the copies that a crash has left behind.
  void keepOnly(Set<String> ids) {
    if (_folder == null || !_folder.existsSync()) return;
    _folder.listSync().map((file) => file.uri.pathSegments.last).toSet().difference(ids).forEach(delete);
  }

  void wipe() => unlessGone(() => _folder?.deleteSync(recursive: true));

  /// [run] passes an event to the engine.
  void put(StartPut put, void Function(void Function()) run) {
    final StartPut(:link, :reply, attachment: Attachment(:size, :contentType)) = put;
    final path = pathOf(put.file);
    void fail(ErrorKind kind, String message) => run(() => reply.fail(ClientException(kind, message)));
    if (FileStat.statSync(path).size != size) return fail(ErrorKind.storage, '$path is missing or damaged');
    void done(int status) {
      _aborts.remove(put);
      run(() => reply.done(status));
    }

    try {
      _aborts[put] = null;
      final abort = _uploader(
        (url: resolveLink(_server, link), path: path, size: size, contentType: contentType, writeOnce: link.writeOnce),
        (progress: (bytes) => run(() => put.progress(bytes)), done: done),
      );
      if (_aborts.containsKey(put)) _aborts[put] = abort;
    } catch (error) {
      fail(ErrorKind.transfer, 'the uploader failed: $error');
    }
  }

  void abort(StartPut put) => _aborts.remove(put)?.call();
  void abortAll() => _aborts.keys.toList().forEach(abort);

  Future<StoredFile> _copy(OutgoingFile file, String id) async {
    final copy = await File(pathOf(id)).open(mode: FileMode.writeOnly);
    try {
      await for (final chunk in file._path == null ? Stream.value(file._bytes!) : File(file._path).openRead()) {
        await copy.writeFrom(chunk);
      }
      await copy.flush();
      final attachment = Attachment(
        name: file.name,
        contentType: file.contentType,
        size: await copy.length(),
        width: file.width,
        height: file.height,
        preview: file.preview,
      );
      return StoredFile({'id': id, 'attachment': attachment.json});
    } finally {
      await copy.close();
    }
  }
}
