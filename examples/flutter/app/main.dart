// Starts the app and its client. account.dart is your own login code.
import 'package:firebase_core/firebase_core.dart';
import 'package:firebase_messaging/firebase_messaging.dart';
import 'package:flutter/material.dart';
import 'package:parley/parley.dart';
import 'package:path_provider/path_provider.dart';
import 'package:workmanager/workmanager.dart';

import 'account.dart' as account;
import 'chat_list_screen.dart';
import 'push.dart';
import 'tasks.dart';

final navigator = GlobalKey<NavigatorState>();
ParleyClient? running;

Future<String> chatFolder() async => '${(await getApplicationSupportDirectory()).path}/parley';
Future<ParleyStorage> chatStorage() async => SqliteStorage('${await chatFolder()}.db');

Future<ParleyClient> startClient(String user) async => ParleyClient.start(
  url: 'https://chat.example.com',
  user: user,
  token: account.fetchChatToken,
  storage: await chatStorage(),
  directory: await chatFolder(), // shared with push handlers
  inBackground: true, // until a screen is visible
  pendingInList: true,
);

Future<void> main() async {
  WidgetsFlutterBinding.ensureInitialized();
  answerTasks();
  await Workmanager().initialize(runTasks);
  await Firebase.initializeApp();
  FirebaseMessaging.onBackgroundMessage(onPush);
  runApp(MaterialApp(navigatorKey: navigator, home: await firstScreen()));
}

Future<Widget> firstScreen() async {
  if (await account.user() case final user?) return ChatListScreen(running = await startClient(user));
  await scheduleTask(); // finishes a logout
  return account.LoginScreen(onLogin: showFirstScreen);
}

Future<void> showFirstScreen() async {
  final screen = await firstScreen();
  navigator.currentState?.pushAndRemoveUntil(MaterialPageRoute<void>(builder: (_) => screen), (_) => false);
}

bool get isVisible => WidgetsBinding.instance.lifecycleState == AppLifecycleState.resumed;
