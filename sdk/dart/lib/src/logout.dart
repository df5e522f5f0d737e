// A logout leaves a row `logout/DEVICE` until the server has deleted the device's push registration.
import 'dart:async';
import 'dart:convert';
import 'dart:math';

import 'clock.dart';
import 'model.dart';
import 'models.g.dart';
import 'rows.dart';
import 'transport.dart';

const _timeoutMs = 5000;

/// Whether a logout has ended the device's push notifications. The user's data is deleted in each case.
enum LogoutResult {
  done,

  /// The server was unreachable. Call `ParleyClient.finishLogout` later.
  pending,

  /// The client has no valid token. Delete the app's push token at the push service instead.
  deletePushToken,
}

final class Logouts {
  Logouts(Json stored, this._transport, this._clock)
    : rows = {for (final key in stored.keys.where((key) => key.startsWith('logout/'))) key: stored[key] as Json};

  final Map<String, Json> rows;
  final Transport _transport;
  final ParleyClock _clock;

  /// Tries each logout once, and returns the worst result.
  Future<LogoutResult> finish(Rows storage) async {
    var worst = LogoutResult.done;
    for (final MapEntry(:key, :value) in rows.entries) {
      final result = await unregister(value);
      if (result != LogoutResult.pending) await storage.write({key: null});
      if (result.index > worst.index) worst = result;
    }
    return worst;
  }

  /// Opens a short session, because `device.push` needs one.
  Future<LogoutResult> unregister(Json row) async {
    final HelloRequest(:token, :device, :attempt) = HelloRequest.fromJson(row);
    if (token.isEmpty) return LogoutResult.deletePushToken;
    final next = max(_clock.wallMs, attempt + 1);
    final hello = HelloRequest(token: token, device: device, attempt: next, state: UserActivity.inactive);
    final result = Completer<LogoutResult>();
    void end(LogoutResult value) => result.isCompleted ? null : result.complete(value);
    late final ParleySocket socket;
    void send(Request<Object?> request, int id) =>
        scheduleMicrotask(() => socket.send(jsonEncode({...request.frame, 'id': id})));
    void handle(String line) => switch (tryDecode(line)) {
      {'type': 'welcome', 'user': final user} when user == row['user'] => send(DevicePushRequest(), 2),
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
