part of 'client.dart';

/// The chat of a notification. `seq` is the message's, if the payload has it.
typedef PushTarget = ({String chat, int? seq});

extension Push on ParleyClient {
  /// Registers this device with its FCM or APNs token. Call it at each start, and when the token changes.
  /// APNs also needs the bundle ID as [app], and [sandbox] for a development build.
  Future<void> registerPush(PushPlatform platform, String token, {String? app, bool? sandbox}) =>
      enqueue(DevicePushRequest(platform: platform, token: token, app: app, sandbox: sandbox));

  Future<void> unregisterPush() => enqueue(DevicePushRequest());

  /// With the option `threads`, returns the seq of the root if a notification is about a reply in a followed thread.
  int? threadOfPush(Map<Object?, Object?> payload) =>
      PushSubject(payload, hasThreads: _engine.context.hasThreads).thread;

  /// Finds the chat of a notification, given FCM's `data` or APNs' `userInfo`. Returns null if there is none.
  ///
  /// A hashed chat ID that is not in the cache belongs to a new chat. This waits up to [timeout] for it to arrive.
  Future<PushTarget?> resolvePush(
    Map<Object?, Object?> payload, {
    Duration timeout = const Duration(seconds: 10),
  }) async {
    _shell.run(_engine.session.hurry); // a push shows that the network is back
    _keeper?.poll();
    final subject = PushSubject(payload, hasThreads: false);
    final PushSubject(:hash, :seq) = subject;
    if (_refusal != null || _engine.session.tenant.record.refusalOfName(subject.tenant) != null) return null;
    if (subject.chat case final chat?) return (chat: chat, seq: seq);
    if (hash == null) return null;
    final checked = <String>{};
    bool matches(String id) => checked.add(id) && pushHash(device, id) == hash;
    final found = Completer<String?>();
    void end([String? chat]) => found.isCompleted ? null : found.complete(chat);
    final search = chats.expand((_) => _engine.chats.sorted.map((chat) => chat.id)).where(matches);
    final (listener, cancelTimer) = (
      search.listen(end, onDone: end),
      _shell.clock.schedule(timeout.inMilliseconds, end),
    );
    final chat = await found.future;
    listener.cancel().ignore();
    cancelTimer();
    return chat == null ? null : (chat: chat, seq: seq);
  }
}
