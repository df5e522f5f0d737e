// A logout leaves a row `logout/DEVICE` until the server has deleted the device's push registration.
import 'dart:async';
import 'dart:convert';
import 'dart:io';
import 'dart:math';

import 'clock.dart';
import 'engine/registration.dart';
import 'engine/tenant.dart';
import 'http_api.dart';
import 'model.dart';
import 'models.g.dart';
import 'transport.dart';

const _timeoutMs = 5000;

/// Whether a logout has ended the device's push notifications. The user's data is deleted in each case.
enum LogoutResult {
  done,

  /// The server was unreachable. Call `ParleyClient.finishLogout` later.
  pending,

  /// The registration has no secret, and the client no valid token. Delete the app's push token at the push service.
  deletePushToken,
}

/// One storage can serve several servers and tenants in turn. Both URLs are already normalized.
bool _isSameUser(Json row, Json current) =>
    row['user'] == current['user'] &&
    row['url'] == current['url'] &&
    _tenantOf(row).trusts(current['token'] as String?);

TenantRecord _tenantOf(Json row) => readModel(row['owner'], TenantRecord.new) ?? TenantRecord.ofRegistration(row);

final class Logouts {
  Logouts(Json stored, this._transport, this._clock)
    : rows = {for (final key in stored.keys.where((key) => key.startsWith('logout/'))) key: stored[key] as Json};

  final Map<String, Json> rows;
  final Transport _transport;
  final ParleyClock _clock;

  /// The logouts whose result was `deletePushToken`. A new registration ends them, because it has either taken over
  /// their push token or has a new one.
  List<String> get stuck => [...rows.keys.where((key) => rows[key]!['stuck'] == true)];

  /// Tries each logout once, and returns the worst result. [save] stores or deletes a row. The token of a [current]
  /// session also serves its user's earlier logins on the same server.
  Future<LogoutResult> finish(FutureOr<void> Function(String key, Json? row) save, {Json? current}) async {
    final old = {...rows};
    final results = await Future.wait([
      for (final row in old.values)
        _unregister({...row, if (current != null && _isSameUser(row, current)) 'token': current['token']}),
    ]);
    for (final (i, MapEntry(:key, value: row)) in old.entries.indexed) {
      if (results[i] == LogoutResult.pending) continue;
      if (results[i] == LogoutResult.done || (row['secret'] == null && row['covered'] == true)) {
        await save(key, null);
        rows.remove(key);
      } else if (rows.containsKey(key) && row['stuck'] != true) {
        await save(key, rows[key] = {...row, 'token': '', 'stuck': true});
      }
    }
    return results.fold<LogoutResult>(LogoutResult.done, (worst, one) => one.index > worst.index ? one : worst);
  }

  /// Removes the registration of the login whose rows are [stored], and keeps its data. [url] is the socket's.
  Future<LogoutResult> endRegistration(Json stored, Uri url, Future<void> Function(String key, Json row) save) async {
    if (stored['device'] == null) return LogoutResult.done;
    final push = stored['push'] as Json? ?? {};
    final isCovered = push['covered'] == true && !isFromEarlierRelease(stored);
    if (push['secret'] == null) return isCovered ? LogoutResult.done : LogoutResult.deletePushToken;
    final result = await _removeBySecret({...push, 'url': '$url', 'user': stored['user'], 'device': stored['device']});
    if (result == LogoutResult.pending) return LogoutResult.pending;
    if (result == null || !isCovered) return LogoutResult.deletePushToken;
    await save('push', {...push}..remove('secret')); // the server would reject the next registration with it
    return LogoutResult.done;
  }

  Future<LogoutResult> _unregister(Json row) async {
    final result = row['secret'] == null ? null : await _removeBySecret(row);
    if (result == LogoutResult.done && row['covered'] == true) return LogoutResult.done;
    if (result != LogoutResult.pending) return _removeByToken(row);
    // An app's own transport may be its only way to the server, for example with a private certificate authority.
    final isRemoved = _transport != IoSocket.new && await _removeByToken(row) == LogoutResult.done;
    return isRemoved ? LogoutResult.done : LogoutResult.pending;
  }

  /// Returns null if the server cannot use the secret.
  Future<LogoutResult?> _removeBySecret(Json row) async {
    final socket = Uri.parse(row['url'] as String);
    final url = socket.resolve('push.remove').replace(scheme: socket.isScheme('wss') ? 'https' : 'http');
    final fields = {
      for (final key in const ['tenant', 'user', 'device', 'secret']) key: ?row[key],
    };
    final http = HttpClient();
    try {
      final (status, frame) = await postFrame(http, url, fields).timeout(const Duration(milliseconds: _timeoutMs));
      if (frame['type'] == 'done') return LogoutResult.done;
      return const {400, 401, 404}.contains(status) || frame['name'] == 'unsupported' ? null : LogoutResult.pending;
    } on Exception {
      return LogoutResult.pending;
    } finally {
      http.close(force: true);
    }
  }

  /// Opens a short session, because `device.push` needs one.
  Future<LogoutResult> _removeByToken(Json row) async {
    final HelloRequest(:token, :device, :attempt) = HelloRequest.fromJson(row);
    if (token.isEmpty) return LogoutResult.deletePushToken;
    final next = max(_clock.wallMs, attempt + 1);
    final hello = HelloRequest(token: token, device: device, attempt: next, state: UserActivity.inactive);
    final result = Completer<LogoutResult>();
    void end(LogoutResult value) => result.isCompleted ? null : result.complete(value);
    late final ParleySocket socket;
    void send(Request<Object?> request, int id) =>
        scheduleMicrotask(() => socket.send(jsonEncode({...request.frame, 'id': id})));
    bool isOwn(Json welcome) =>
        welcome['user'] == row['user'] && _tenantOf(row).refusalOfWelcome(welcome, token) == null;
    void handle(String line) => switch (tryDecode(line)) {
      {'type': 'welcome'} && final Json frame when isOwn(frame) => send(DevicePushRequest(), 2),
      {'type': 'done', 'id': 2} || {'name': 'unsupported', 'id': 2} => end(LogoutResult.done),
      {'type': 'welcome'} => end(LogoutResult.deletePushToken),
      _ => null,
    };
    socket = _transport(Uri.parse(row['url'] as String), (
      opened: () => send(hello, 1),
      received: (text) => text.split('\n').forEach(handle),
      closed: (code, _) => end(code ~/ 100 == 43 ? LogoutResult.deletePushToken : LogoutResult.pending),
    ));
    final cancel = _clock.schedule(_timeoutMs, () => end(LogoutResult.pending));
    return result.future.whenComplete(cancel).whenComplete(socket.close);
  }
}
