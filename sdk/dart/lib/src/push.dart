import 'dart:convert';

import 'client.dart';
import 'models.g.dart';
import 'sha256.dart';
import 'views.dart';

/// The chat of a notification. `seq` is the message's, if the payload has it.
typedef PushTarget = ({String chat, int? seq});

extension Push on ParleyClient {
  /// Registers this device with its FCM or APNs token. Call it at each start, and when the token changes.
  /// APNs also needs the bundle ID as [app], and [sandbox] for a development build.
  Future<void> registerPush(PushPlatform platform, String token, {String? app, bool? sandbox}) =>
      enqueue(DevicePushRequest(platform: platform, token: token, app: app, sandbox: sandbox));

  Future<void> unregisterPush() => enqueue(DevicePushRequest());

  /// Finds the chat of a notification, given FCM's `data` or APNs' `userInfo`. Returns null if there is none.
  ///
  /// A hashed chat ID that is not in the cache belongs to a new chat. This waits up to [timeout] for it to arrive.
  Future<PushTarget?> resolvePush(
    Map<Object?, Object?> payload, {
    Duration timeout = const Duration(seconds: 10),
  }) async {
    if (connection.value.status == ConnectionStatus.offline) connect(); // a push shows that the network is back
    final seq = int.tryParse('${payload['seq']}');
    if (payload['chat_id'] case final String chat when chat.isNotEmpty) return (chat: chat, seq: seq);
    final hash = payload['chat'];
    if (hash is! String || hash.isEmpty) return null;
    final checked = <String>{};
    bool matches(String id) => checked.add(id) && pushHash(device, id) == hash;
    final found = chats.expand((all) => all.map((chat) => chat.id)).where(matches);
    final first = await found.timeout(timeout, onTimeout: (sink) => sink.close()).take(1).toList();
    return first.isEmpty ? null : (chat: first.single, seq: seq);
  }
}

String pushHash(String device, String chat) => sha256Hex(utf8.encode('$device\x00$chat')).substring(0, 32);
