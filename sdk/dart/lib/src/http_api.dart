import 'dart:convert';
import 'dart:io';

import 'engine/requests.dart';
import 'model.dart';

/// Sends one request to the HTTP API. Returns the status and the frame, which may be an `error`.
Future<(int, Json)> postFrame(HttpClient http, Uri url, Json fields, {String? token}) async {
  final body = utf8.encode(encodeFrame(fields));
  final post = await http.postUrl(url);
  if (token != null) post.headers.set(HttpHeaders.authorizationHeader, 'Bearer $token');
  post.headers.contentType = ContentType.json;
  post.contentLength = body.length;
  post.add(body);
  final response = await post.close();
  final (status, frame) = (response.statusCode, tryDecode(await utf8.decodeStream(response)));
  // A proxy's error can be JSON too, and must not count as a success.
  if (frame is Json && (status == 200 ? frame['type'] != null : frame['type'] == 'error')) return (status, frame);
  throw HttpException('the response with status $status is not a frame');
}
