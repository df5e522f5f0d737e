// A device that has no push token.
class FirebaseMessaging {
  static final instance = FirebaseMessaging();
  static const onMessageOpenedApp = Stream<RemoteMessage>.empty();
  static void onBackgroundMessage(Future<void> Function(RemoteMessage message) handler) {}

  final onTokenRefresh = const Stream<String>.empty();
  Future<RemoteMessage?> getInitialMessage() async => null;
  Future<Object> requestPermission() async => true;
  Future<String?> getToken() async => null;
  Future<void> deleteToken() async {}
}

class RemoteMessage {
  final data = <String, dynamic>{};
}
