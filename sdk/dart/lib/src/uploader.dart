import 'dart:async';
import 'dart:io';

import 'models.g.dart';

const transferSilence = Duration(seconds: 60); // a transfer without progress fails after this time

/// An HTTP PUT of the file at `path`. With `writeOnce`, it needs the header `If-None-Match: *`.
typedef FilePut = ({Uri url, String path, int size, String contentType, bool writeOnce});

/// `progress` receives the number of bytes sent so far. `done` receives the HTTP status, or 0 without a response.
typedef PutListener = ({void Function(int bytes) progress, void Function(int status) done});

/// Starts one attempt to upload a file of the outbox. Returns a function that aborts it.
typedef Uploader = void Function() Function(FilePut put, PutListener listener);

/// The default [Uploader], on `dart:io`.
void Function() ioUpload(FilePut put, PutListener listener) {
  final http = HttpClient();
  var sent = 0;
  final bytes = File(put.path).openRead().map((chunk) {
    listener.progress(sent += chunk.length);
    return chunk;
  });
  final status = putBytes(http, put.url, bytes, size: put.size, contentType: put.contentType, writeOnce: put.writeOnce);
  status.onError((_, _) => 0).then(listener.done);
  return () => http.close(force: true);
}

/// Returns the status of the response, and closes [http].
Future<int> putBytes(
  HttpClient http,
  Uri url,
  Stream<List<int>> bytes, {
  required int size,
  required String contentType,
  required bool writeOnce,
}) async {
  Timer? watchdog;
  T progress<T>(T value) {
    watchdog?.cancel();
    watchdog = Timer(transferSilence, () => http.close(force: true));
    return value;
  }

  try {
    final put = await progress(http.putUrl(url));
    put.done.ignore(); // the calls below report the same error
    put.contentLength = size;
    put.headers.set(HttpHeaders.contentTypeHeader, contentType);
    if (writeOnce) put.headers.set(HttpHeaders.ifNoneMatchHeader, '*');
    await put.addStream(bytes.map(progress));
    return (await put.close()).statusCode;
  } finally {
    watchdog?.cancel();
    http.close(force: true);
  }
}

/// A relative link keeps the path prefix of a reverse proxy.
Uri resolveLink(Uri server, FileLink link) => server.resolve(link.url.startsWith('/') ? '.${link.url}' : link.url);
