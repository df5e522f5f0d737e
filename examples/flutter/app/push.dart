// Registers for push notifications, shows them, and handles their actions. The entry points run in other isolates.
import 'dart:async';
import 'dart:convert';
import 'dart:io';

import 'package:firebase_messaging/firebase_messaging.dart';
import 'package:flutter_local_notifications/flutter_local_notifications.dart' hide Message;
import 'package:parley/parley.dart';

import 'account.dart' as account;
import 'chat_list_screen.dart';
import 'main.dart';
import 'tasks.dart';

final notifications = FlutterLocalNotificationsPlugin();

List<StreamSubscription<Object>> setUpPush(ParleyClient client) {
  Future<void> open(Map<Object?, Object?>? payload) async {
    if (payload == null) return;
    if (await client.resolvePush(payload) case final target?) showChat(client, chat: target.chat);
  }

  void register(String? token) => token == null ? null : client.registerPush(PushPlatform.fcm, token).ignore();

  final messaging = FirebaseMessaging.instance;
  // If this fails offline, onTokenRefresh reports the token later.
  messaging.requestPermission().then((_) => messaging.getToken()).then(register).ignore();
  messaging.getInitialMessage().then((push) => open(push?.data));
  if (Platform.isAndroid) {
    notifications.initialize(
      settings: const InitializationSettings(android: AndroidInitializationSettings('@mipmap/ic_launcher')),
      onDidReceiveNotificationResponse: (response) => open(payloadOf(response)),
      onDidReceiveBackgroundNotificationResponse: onAction,
    );
    notifications.getNotificationAppLaunchDetails().then((launch) => open(payloadOf(launch?.notificationResponse)));
  }
  return [
    messaging.onTokenRefresh.listen(register),
    FirebaseMessaging.onMessageOpenedApp.listen((push) => open(push.data)),
  ];
}

Json? payloadOf(NotificationResponse? response) => jsonDecode(response?.payload ?? 'null') as Json?;

@pragma('vm:entry-point')
Future<void> onPush(RemoteMessage push) async {
  if (!Platform.isAndroid) return; // iOS displays the alert itself
  if (push.data.containsKey('read')) return notifications.cancelAll();
  const actions = [
    AndroidNotificationAction('reply', 'Reply', inputs: [AndroidNotificationActionInput()]),
    AndroidNotificationAction('read', 'Mark as read'),
  ];
  await notifications.show(
    id: 0,
    title: push.data['title'] as String?,
    body: push.data['body'] as String?,
    payload: jsonEncode({...push.data, 'received_ms': DateTime.now().millisecondsSinceEpoch}),
    notificationDetails: NotificationDetails(
      android: AndroidNotificationDetails('messages', 'Messages', tag: push.data['tag'] as String?, actions: actions),
    ),
  );
}

@pragma('vm:entry-point')
Future<void> onAction(NotificationResponse response) async {
  final background = ParleyBackground(await chatFolder(), account.fetchChatToken);
  final payload = payloadOf(response)!;
  final action = response.actionId == 'reply'
      ? background.replyToPush(payload, response.input ?? '')
      : background.markPushRead(payload, receivedMs: payload['received_ms'] as int?);
  action.ignore(); // the client shows a rejected reply in `pending`
  await scheduleTask(); // in case there is no network, or the system stops this isolate
}
