import 'dart:async';
import 'dart:convert';
import 'dart:io';

import 'engine/requests.dart';
import 'engine/tenant.dart';
import 'errors.dart';
import 'model.dart';
import 'models.g.dart';

const _timeout = Duration(seconds: 10);

/// Sends a user's requests without a session. It keeps its first token, unless the server rejects that.
class HttpApi {
  HttpApi(this._http, this._server, this._user, this._tenant, this._fetchToken, [this._freshToken]);

  final HttpClient _http;
  final Uri _server;
  final String _user;
  final TenantRecord _tenant;
  final FutureOr<String> Function() _fetchToken;
  final FutureOr<String> Function()? _freshToken;
  String? _token;

  Future<R> request<R>(Request<R> request) async => request.readResponse(await send(request.type, request.json));

  Future<Json> send(String type, Json fields) async {
    var frame = await _post(type, fields, await _checkedToken(_fetchToken));
    if (_freshToken case final fresh? when frame['retry'] == 'reauth') {
      _token = null;
      frame = await _post(type, fields, await _checkedToken(fresh));
    }
    return frame['type'] == 'error' ? throw ServerException(ErrorFrame.fromJson(frame)) : frame;
  }

  Future<Json> _post(String type, Json fields, String token) async {
    try {
      // With `as`, the server rejects the token of another user.
      final post = postFrame(_http, _server.resolve('v1/$type'), {...fields, 'as': _user}, token: token);
      final (_, frame) = await post.timeout(_timeout);
      return frame;
    } catch (error) {
      throw ClientException(ErrorKind.offline, '$error');
    }
  }

  Future<String> _checkedToken(FutureOr<String> Function() fetch) async {
    try {
      _token ??= await Future.sync(fetch).timeout(_timeout);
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
