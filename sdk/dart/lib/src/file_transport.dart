import 'dart:async';
import 'dart:io';

import 'models.g.dart';

const _silence = Duration(seconds: 60); // a transfer without progress fails after this time

/// The bytes of the file at `path` from `start` up to, but without, `end`. `progress` receives how many are sent.
typedef TransferBody = ({String path, int start, int end, void Function(int bytes) progress});

/// A GET, HEAD, PATCH or PUT for an attachment. A request with a body needs the header `Content-Length`.
typedef TransferRequest = ({String method, Uri url, Map<String, String> headers, TransferBody? body});

/// The names of `headers` are in lower case. `body` fails if the response ends early.
typedef TransferResponse = ({int status, Map<String, String> headers, Stream<List<int>> body});

/// `response` and its body fail if the connection fails or stalls. The client calls `close` to abort the request, and
/// also after it has read all that it needs.
typedef TransferCall = ({Future<TransferResponse> response, void Function() close});

/// Starts one HTTP request of an upload or download. The client does the retries.
typedef FileTransport = TransferCall Function(TransferRequest request);

/// The default [FileTransport], on `dart:io`.
TransferCall ioFileTransport(TransferRequest request) {
  final (:method, :url, :headers, :body) = request;
  if (body == null) return startHttp(method, url, headers);
  var sent = 0;
  final bytes = File(body.path).openRead(body.start, body.end).map((chunk) {
    body.progress(sent += chunk.length);
    return chunk;
  });
  return startHttp(method, url, headers, body: bytes, size: body.end - body.start);
}

TransferCall startHttp(String method, Uri url, Map<String, String> headers, {Stream<List<int>>? body, int size = 0}) {
  final http = HttpClient();
  Timer? watchdog;
  void close() => http.close(force: true);
  T progress<T>(T value) {
    watchdog?.cancel();
    watchdog = Timer(_silence, close);
    return value;
  }

  Future<TransferResponse> run() async {
    final request = await progress(http.openUrl(method, url));
    request.done.ignore(); // the calls below report the same error
    request.headers.set(HttpHeaders.acceptEncodingHeader, 'identity'); // a range counts the bytes of the file
    headers.forEach(request.headers.set);
    if (body != null) await (request..contentLength = size).addStream(body.map(progress));
    final response = await request.close();
    final received = <String, String>{};
    response.headers.forEach((name, values) => received[name] = values.join(', '));
    return (status: response.statusCode, headers: received, body: response.timeout(_silence));
  }

  return (response: run().whenComplete(() => watchdog?.cancel()), close: close);
}

/// A relative link keeps the path prefix of a reverse proxy.
Uri resolveLink(Uri server, FileLink link) => server.resolve(link.url.startsWith('/') ? '.${link.url}' : link.url);
