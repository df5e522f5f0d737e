// The parts of flutter_local_notifications 22 that the Flutter example uses.

/// It has the name of a class of the SDK.
class Message {}

class FlutterLocalNotificationsPlugin {
  external Future<bool?> initialize({
    required InitializationSettings settings,
    void Function(NotificationResponse details)? onDidReceiveNotificationResponse,
    void Function(NotificationResponse details)? onDidReceiveBackgroundNotificationResponse,
  });
  external Future<NotificationAppLaunchDetails?> getNotificationAppLaunchDetails();
  external Future<void> show({
    required int id,
    String? title,
    String? body,
    NotificationDetails? notificationDetails,
    String? payload,
  });
  external Future<void> cancelAll();
}

class InitializationSettings {
  external const InitializationSettings({AndroidInitializationSettings? android});
}

class AndroidInitializationSettings {
  external const AndroidInitializationSettings(String defaultIcon);
}

class NotificationDetails {
  external const NotificationDetails({AndroidNotificationDetails? android});
}

class AndroidNotificationDetails {
  external const AndroidNotificationDetails(
    String channelId,
    String channelName, {
    String? tag,
    List<AndroidNotificationAction>? actions,
  });
}

class AndroidNotificationAction {
  external const AndroidNotificationAction(
    String id,
    String title, {
    List<AndroidNotificationActionInput> inputs = const [],
  });
}

class AndroidNotificationActionInput {
  external const AndroidNotificationActionInput();
}

abstract class NotificationResponse {
  String? get actionId;
  String? get input;
  String? get payload;
}

abstract class NotificationAppLaunchDetails {
  NotificationResponse? get notificationResponse;
}
