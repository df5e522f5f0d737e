// Logs out, also offline.
import 'dart:io';

import 'package:firebase_core/firebase_core.dart';
import 'package:firebase_messaging/firebase_messaging.dart';
import 'package:parley/parley.dart';

import 'account.dart' as account;
import 'main.dart';
import 'push.dart';

Future<void> logOut(ParleyClient client) async {
  running = null;
  await client.logout();
  await account.logOut();
  if (Platform.isAndroid) await notifications.cancelAll();
  await showFirstScreen(); // schedules the task
}

Future<bool> finishLogout() async {
  final result = await ParleyClient.finishLogout(await chatStorage());
  if (result == LogoutResult.deletePushToken) {
    await Firebase.initializeApp();
    await FirebaseMessaging.instance.deleteToken();
  }
  return result != LogoutResult.pending;
}
