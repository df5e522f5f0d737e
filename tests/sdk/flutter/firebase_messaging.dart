// The parts of firebase_messaging that the Flutter example uses.
abstract class FirebaseMessaging {
  external static FirebaseMessaging get instance;
  external static Stream<RemoteMessage> get onMessageOpenedApp;
  external static void onBackgroundMessage(Future<void> Function(RemoteMessage message) handler);
  Stream<String> get onTokenRefresh;
  Future<RemoteMessage?> getInitialMessage();
  Future<Object> requestPermission();
  Future<String?> getToken();
  Future<void> deleteToken();
}

abstract class RemoteMessage {
  Map<String, dynamic> get data;
}
