part of 'client.dart';

/// Attachments. Only [download] works offline.
extension Files on ParleyClient {
  /// Uploads [size] bytes for a message to [chat] or [to]. Pass the result to [send] within 24 hours.
  /// It makes one attempt. The `files` of [send] resume after a failure.
  Future<Attachment> upload(
    Stream<List<int>> bytes, {
    required int size,
    String? chat,
    String? to,
    String contentType = 'application/octet-stream',
    String? name,
    int? width,
    int? height,
  }) async {
    final link = await request(UploadRequest(chat: chat, to: to, contentType: contentType, size: size));
    final headers = putHeaders(contentType, writeOnce: link.writeOnce);
    final put = startHttp('PUT', resolveLink(url, link), headers, body: bytes, size: size);
    try {
      final status = (await put.response).status;
      if (status ~/ 100 != 2) throw statusError(status);
    } on Exception catch (error) {
      throw transferError(error);
    } finally {
      put.close();
    }
    return Attachment(ref: link.ref, name: name, contentType: contentType, size: size, width: width, height: height);
  }

  /// Returns a URL for the attachment [ref] of the message [seq]. It needs no token, and lasts at least 15 minutes.
  Future<Uri> fileUrl(String chat, int seq, String ref) async =>
      resolveLink(url, await request(DownloadRequest(chat: chat, seq: seq, ref: ref)));

  /// Reads an attachment from the file cache, or downloads it and resumes after failures. An uncached file fails with
  /// `offline` unless the client is connected, or connects within 5 s.
  Stream<List<int>> download(String chat, int seq, String ref) =>
      _downloads.read(DownloadRequest(chat: chat, seq: seq, ref: ref));

  /// Deletes the cached files, except those of pending messages and running downloads.
  Future<void> clearFileCache() => _shell.call(hurries: false, (reply) => reply.done(_engine.files.clear()));
}
