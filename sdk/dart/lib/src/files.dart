part of 'client.dart';

/// Attachments. Only [download] works offline.
extension Files on ParleyClient {
  /// Uploads [size] bytes for a message to [chat] or [to]. Pass the result to [send] within 24 hours.
  /// It makes one attempt. The `files` of [send] resume after a failure.
  ///
  /// For an encrypted chat, it encrypts the file. Set [encrypt] to false for the chat's picture, which cannot have a key.
  /// It waits up to 30 s for a pending conversion of the chat, and fails with `encryption_required` if that fails.
  Future<Attachment> upload(
    Stream<List<int>> bytes, {
    required int size,
    String? chat,
    String? to,
    String contentType = 'application/octet-stream',
    String? name,
    int? width,
    int? height,
    bool encrypt = true,
  }) async {
    Future<Attachment> put(Stream<List<int>> body, int size, String type, Origin origin) async {
      final request = UploadRequest(chat: chat, to: to, contentType: type, size: size);
      final link = FileLink.fromJson(await _request(request, queryTimeoutMs, origin));
      await _put(link, body, size, type);
      return Attachment(ref: link.ref, name: name, contentType: contentType, size: size, width: width, height: height);
    }

    await _shell.inOrder(() async {}); // a conversion may still be on its way into the outbox
    try {
      return await put(bytes, size, contentType, encrypt ? Origin.plain : Origin.sealed);
    } on ClientException catch (error) {
      if (error != plaintextRefused || !encryption.enabled) rethrow;
      final target = UploadRequest(chat: chat, to: to).frame;
      await _shell.call<void>((reply) => _engine.conversionWaits.add(target, reply));
      if (!_engine.cache.isEncrypted(target)) rethrow;
      Future<Attachment> send(File file) => put(file.openRead(), file.lengthSync(), ciphertextType, Origin.sealed);
      return _shell.encryptedFiles!.withCiphertext(bytes, send);
    }
  }

  /// Returns a URL for the attachment [ref] of the message [seq]. It needs no token, and lasts at least 15 minutes.
  Future<Uri> fileUrl(String chat, int seq, String ref) async =>
      resolveLink(url, await request(DownloadRequest(chat: chat, seq: seq, ref: ref)));

  /// Reads an attachment from the file cache, or downloads it and resumes after failures. An uncached file fails with
  /// `offline` unless the client is connected, or connects within 30 s. An encrypted file starts once it is complete.
  Stream<List<int>> download(String chat, int seq, String ref) async* {
    final source = DownloadRequest(chat: chat, seq: seq, ref: ref);
    final key = await _keyOf(source);
    yield* key.isEmpty ? _downloads.read(source) : (_shell.encryptedFiles ?? (throw cannotEncrypt)).read(source, key);
  }

  /// Deletes the cached files, except those of pending messages and running downloads.
  Future<void> clearFileCache() => _shell.call(hurries: false, (reply) => reply.done(_engine.files.clear()));

  Future<void> _put(FileLink link, Stream<List<int>> body, int size, String type) async {
    final put = startHttp(
      'PUT',
      resolveLink(url, link),
      putHeaders(type, writeOnce: link.writeOnce),
      body: body,
      size: size,
    );
    try {
      final status = (await put.response).status;
      if (status ~/ 100 != 2) throw statusError(status);
    } on Exception catch (error) {
      throw transferError(error);
    } finally {
      put.close();
    }
  }

  /// Empty unless the file is encrypted. Only the readable message has the key.
  Future<String> _keyOf(DownloadRequest source) async {
    final DownloadRequest(:chat, :seq, :ref) = source;
    Attachment? fileIn(Message? message) => message?.attachments.where((file) => file.ref == ref).firstOrNull;
    bool isEncrypted() => _engine.cache.isEncrypted({'chat': chat});
    if (_engine.cache.encrypted.fileKey(chat, seq, ref) case final key?) return key;
    final mayHaveKey = encryption.enabled && (isEncrypted() || _engine.cache[chat]?.listed != true);
    if (!mayHaveKey || _engine.files.isPicture(source)) return fileIn(_engine.files.messageOf(chat, seq))?.key ?? '';
    final file = fileIn(await _shell.call<Message?>((reply) => _engine.history.find(chat, seq, reply)));
    if (file != null || !isEncrypted() || _engine.files.isPicture(source)) return file?.key ?? '';
    throw const ClientException(ErrorKind.notFound, 'the message has no readable file with this ref');
  }
}
