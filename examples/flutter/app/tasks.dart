// Sends the outbox or finishes a logout while the app is hidden.
import 'dart:isolate';
import 'dart:ui' as ui;

import 'package:parley/parley.dart';
import 'package:workmanager/workmanager.dart';

import 'account.dart' as account;
import 'logout.dart';
import 'main.dart';

Future<void> scheduleTask() => Workmanager().registerOneOffTask(
  'parley',
  'parley',
  constraints: Constraints(networkType: NetworkType.connected),
  existingWorkPolicy: ExistingWorkPolicy.replace,
);

@pragma('vm:entry-point')
void runTasks() => Workmanager().executeTask((_, _) async {
  final user = await account.user();
  return (user == null ? finishLogout() : sendOutbox(user)).onError<Exception>((_, _) => false);
});

Future<bool> sendOutbox(String user) async {
  ParleyClient? own;
  try {
    for (final time = Stopwatch()..start(); time.elapsed.inSeconds < 25;) {
      final answer = await askApp();
      if (answer != null && own != null) return false; // the app is waiting for the storage
      if (answer ?? await hasSentAll(own ??= await startClient(user))) return true;
      await Future<void>.delayed(const Duration(seconds: 1));
    }
    return false;
  } finally {
    await own?.close();
  }
}

Future<bool> hasSentAll(ParleyClient client) =>
    client.flush().timeout(const Duration(milliseconds: 500)).then((_) => true, onError: (_) => false);

/// Returns whether the app has sent everything, or null if it is not running.
Future<bool?> askApp() async {
  final answers = ReceivePort();
  ui.IsolateNameServer.lookupPortByName('parley')?.send(answers.sendPort);
  return await answers.first.timeout(const Duration(seconds: 2), onTimeout: () => null).whenComplete(answers.close)
      as bool?;
}

void answerTasks() {
  final questions = ReceivePort();
  ui.IsolateNameServer.removePortNameMapping('parley'); // Android can keep the process of an earlier run
  ui.IsolateNameServer.registerPortWithName(questions.sendPort, 'parley');
  questions.cast<SendPort>().listen((task) async => task.send(running != null && await hasSentAll(running!)));
}
