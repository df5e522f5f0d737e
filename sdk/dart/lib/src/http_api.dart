import 'dart:async';
import 'dart:convert';
import 'dart:io';

import 'engine/requests.dart';
import 'engine/tenant.dart';
import 'errors.dart';
import 'model.dart';
import 'models.g.dart';

const _timeout = Duration(seconds: 10);

/// Sends a user's requests without a session. It calls the token callback at most once.
class HttpApi {
  HttpApi(this._http, this._server, this._user, this._tenant, this._fetchToken);

  final HttpClient _http;
  final Uri _server;
  final String _user;
  final TenantRecord _tenant;
  final FutureOr<String> Function() _fetchToken;
  String? _token;

  Future<R> request<R>(Request<R> request) async => request.readResponse(await send(request.type, request.json));

  Future<Json> send(String type, Json fields) async {
    final token = await _checkedToken();
    final Json frame;
    try {
      // With `as`, the server rejects the token of another user.
      final post = postFrame(_http, _server.resolve('v1/$type'), {...fields, 'as': _user}, token: token);
      (_, frame) = await post.timeout(_timeout);
    } catch (error) {
      throw ClientException(ErrorKind.offline, '$error');
    }
    return frame['type'] == 'error' ? throw ServerException(ErrorFrame.fromJson(frame)) : frame;
  }

  Future<String> _checkedToken() async {
    try {
      _token ??= await Future.sync(_fetchToken).timeout(_timeout);
    } catch (error) {
      throw ClientException(ErrorKind.noToken, '$error');
    }
    if (_tenant.trusts(_token)) return _token!;
    throw _tenant.refusalOfToken(_token) ??
        const ClientException(ErrorKind.noToken, 'the client must first confirm the tenant of this token');
  }
}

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
