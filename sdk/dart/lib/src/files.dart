import 'dart:async';
import 'dart:io';

import 'client.dart';
import 'errors.dart';
import 'models.g.dart';
import 'uploader.dart';

/// Attachments. These calls need a connection.
extension Files on ParleyClient {
  /// Uploads [size] bytes for a message to [chat] or [to]. Pass the result to [send] within 24 hours.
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
    try {
      final target = resolveLink(url, link);
      _checkStatus(
        await putBytes(HttpClient(), target, bytes, size: size, contentType: contentType, writeOnce: link.writeOnce),
      );
    } on Exception catch (error) {
      throw _failure(error);
    }
    return Attachment(ref: link.ref, name: name, contentType: contentType, size: size, width: width, height: height);
  }

  /// Returns a URL for the attachment [ref] of the message [seq]. It needs no token, and lasts at least 15 minutes.
  Future<Uri> fileUrl(String chat, int seq, String ref) async =>
      resolveLink(url, await request(DownloadRequest(chat: chat, seq: seq, ref: ref)));

  Stream<List<int>> download(String chat, int seq, String ref) async* {
    final source = await fileUrl(chat, seq, ref);
    final http = HttpClient();
    try {
      final response = await http.getUrl(source).then((get) => get.close()).timeout(transferSilence);
      _checkStatus(response.statusCode);
      await for (final chunk in response.timeout(transferSilence)) {
        yield chunk;
      }
    } on Exception catch (error) {
      throw _failure(error);
    } finally {
      http.close(force: true);
    }
  }
}

void _checkStatus(int status) {
  if (status ~/ 100 != 2) throw HttpException('the server responded with status $status');
}

/// Omits the URL of an [HttpException], because a signed URL is a credential.
ParleyException _failure(Exception error) =>
    ClientException(ErrorKind.transfer, error is HttpException ? error.message : '$error');
